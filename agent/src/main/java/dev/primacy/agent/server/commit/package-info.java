/**
 * Keeps a cancel request from turning a commit that no standby has into a success, and reports the
 * commits for which that has happened all the same (decision 0067).
 */
@NullMarked
package dev.primacy.agent.server.commit;

import org.jspecify.annotations.NullMarked;
