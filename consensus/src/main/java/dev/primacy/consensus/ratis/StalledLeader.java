package dev.primacy.consensus.ratis;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.id.ManagerId;
import java.io.IOException;
import java.util.Comparator;
import java.util.Optional;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership to another member when the leader's disk has stalled. Ratis commits
 * nothing that its leader has not written, but the leader's heartbeats continue. Without this rule,
 * the group would have a leader and decide nothing for as long as the disk hangs.
 *
 * <p>The checks write no file and need a thread of their own: all that writes to the disk hangs.
 */
final class StalledLeader {

  private static final Logger LOGGER = LoggerFactory.getLogger(StalledLeader.class);

  /** A follower that has been silent for longer may itself be failing. */
  private static final long SILENT_MILLIS = 1_000;

  private final StalledDisk disk = new StalledDisk();
  private final RaftServer server;
  private final RaftGroup group;
  private final RaftGroupAdmin admin;

  StalledLeader(RaftServer server, RaftGroup group, RaftGroupAdmin admin) {
    this.server = server;
    this.group = group;
    this.admin = admin;
  }

  /** Checks once. Called every {@link StalledDisk#EVERY_MILLIS}. */
  void check() {
    try {
      RaftLog log = server.getDivision(group.getGroupId()).getRaftLog();
      TermIndex last = log.getLastEntryTermIndex();
      if (last != null && disk.detectStall(last.getIndex(), log.getFlushIndex())) {
        chooseSuccessor(RatisStatusReader.read(server, group, () -> true))
            .ifPresent(this::transferLeadership);
      }
    } catch (IOException | RuntimeException e) {
      LOGGER.debug("the log is closing", e); // RatisLog reports a division that closed by itself
    }
  }

  /** The follower that holds most of the leader's log; empty if this member does not lead. */
  static Optional<ManagerId> chooseSuccessor(LogStatus status) {
    return status.role() != Role.LEADER
        ? Optional.empty()
        : status.members().stream()
            .filter(member -> member.silentMillis().orElse(Long.MAX_VALUE) < SILENT_MILLIS)
            .max(Comparator.comparingLong(member -> member.matched().orElse(-1)))
            .map(LogStatus.Member::id);
  }

  private void transferLeadership(ManagerId to) {
    LOGGER.warn(
        "the disk of this manager's data directory takes no more writes, so it cannot lead:"
            + " the Raft leadership moves to {}",
        to);
    // The result is ignored, because with a stalled disk this member cannot record the new leader.
    // If this member is still the leader, a later check repeats the transfer.
    var _ = admin.transferLeadership(to);
  }
}
