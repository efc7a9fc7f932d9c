/** The settings and the version of a manager. */
@NullMarked
package dev.primacy.manager.config;

import org.jspecify.annotations.NullMarked;
