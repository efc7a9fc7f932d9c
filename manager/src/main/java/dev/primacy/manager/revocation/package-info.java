/** Revokes certificates, and keeps this manager's list of revoked ones. */
@NullMarked
package dev.primacy.manager.revocation;

import org.jspecify.annotations.NullMarked;
