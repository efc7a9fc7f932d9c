/** Certificates: who a process is, which peers it accepts, and a private CA to issue them. */
@NullMarked
package dev.primacy.tls;

import org.jspecify.annotations.NullMarked;
