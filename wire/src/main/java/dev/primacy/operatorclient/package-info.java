/**
 * What every command for operators needs: it sends requests to the managers, and ends with a
 * documented exit code.
 */
@NullMarked
package dev.primacy.operatorclient;

import org.jspecify.annotations.NullMarked;
