/** Certificates: who a process is, and which peers it accepts. Applications need them too. */
@NullMarked
package dev.primacy.tls;

import org.jspecify.annotations.NullMarked;
