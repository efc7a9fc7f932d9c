/** PostgreSQL's configuration files and parameters. */
@NullMarked
package dev.primacy.postgres.config;

import org.jspecify.annotations.NullMarked;
