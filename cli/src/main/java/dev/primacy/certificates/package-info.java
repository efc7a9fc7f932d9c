/** Issues certificates, for operators without a PKI and for the playground. */
@NullMarked
package dev.primacy.certificates;

import org.jspecify.annotations.NullMarked;
