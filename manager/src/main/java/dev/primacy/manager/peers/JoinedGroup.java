package dev.primacy.manager.peers;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import java.util.List;
import java.util.UUID;

/**
 * This manager's membership in a Raft group.
 *
 * @param log this manager's part of the group's log
 * @param group the ID of the group; each newly formed group gets another one
 * @param founders the process instances that formed the group; empty if this process was not one of
 *     them. Managers that have not seen all founders yet learn them from this list
 */
public record JoinedGroup(
    ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
    Member self,
    UUID group,
    List<Long> founders) {

  public JoinedGroup {
    founders = List.copyOf(founders);
  }

  /**
   * Whether the group has recorded a configuration without this manager since the last request to
   * join. If so, the manager was removed, or its addition has failed.
   *
   * @param askedAt the log index of that request. It is above the incarnation if the request was
   *     repeated. Each election in between has also written a configuration
   */
  public boolean isLeftOut(long askedAt) {
    LogStatus status = log.status();
    return status.alive()
        && !status.members().isEmpty()
        && !status.isMember(self.id(), self.incarnation())
        && status.membersIndex() >= askedAt;
  }

  /**
   * Whether the group counts this manager as a member, and this manager has applied everything that
   * the group had committed.
   */
  public boolean isComplete() {
    LogStatus status = log.status();
    return status.isMember(self.id(), self.incarnation())
        && status.leader().isPresent()
        && status.applied() >= status.committed();
  }
}
