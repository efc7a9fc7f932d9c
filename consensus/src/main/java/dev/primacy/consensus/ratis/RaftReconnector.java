package dev.primacy.consensus.ratis;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.leadership.PortProbeResult;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Replaces Ratis' connections to members that do not answer. Ratis never gives a connection up, and
 * TCP retries ever more rarely.
 *
 * <p>It replaces them only while a new connection works. So it acts as soon as the network returns,
 * and never discards an address that a dead name server could not give again.
 */
final class RaftReconnector {

  static final Duration INTERVAL = Duration.ofMillis(250);

  private static final Duration OPEN_PORT_INTERVAL = Duration.ofSeconds(1);
  private static final long NO_LEADER_TIMEOUT_MILLIS = 3_000;
  private static final long FOLLOWER_TIMEOUT_MILLIS = 10_000;
  private static final int MAX_DOUBLINGS = 3;

  private final RaftServer server;
  private final RaftLog log;
  private final Supplier<LogStatus> status;
  private final ElectionTimeout timeout;
  private final Duration noLeaderTimeout;
  private final Map<Member, Peer> silentPeers = new HashMap<>();
  private final StuckFollowers stuckFollowers = new StuckFollowers();
  private Deadline leaderExpected;

  RaftReconnector(
      RaftServer server, RaftLog log, Supplier<LogStatus> status, ElectionTimeout timeout) {
    this.server = server;
    this.log = log;
    this.status = status;
    this.timeout = timeout;
    noLeaderTimeout = Duration.ofMillis(timeout.scaleUpOnly(NO_LEADER_TIMEOUT_MILLIS));
    leaderExpected = Deadline.after(noLeaderTimeout);
  }

  void check() {
    LogStatus now = status.get();
    if (now.leader().isPresent()) {
      leaderExpected = Deadline.after(noLeaderTimeout);
    }
    List<Member> silent = listSilentMembers(now);
    silentPeers.forEach((member, peer) -> peer.isSilent = silent.contains(member));
    silentPeers.values().removeIf(peer -> !peer.isSilent);
    for (Member member : silent) {
      Peer peer = silentPeers.computeIfAbsent(member, Peer::new);
      peer.task.start(INTERVAL, peer::reconnectIfReachable);
    }
  }

  /**
   * Returns the members that do not answer, or get no entries. Only a leader knows which members
   * are silent. If no leader has been known for a while, all other members count as silent.
   */
  private List<Member> listSilentMembers(LogStatus now) {
    long limit = timeout.scaleUpOnly(FOLLOWER_TIMEOUT_MILLIS);
    Set<ManagerId> stuck =
        stuckFollowers.find(now, readLastIndex(now), Duration.ofMillis(limit), System.nanoTime());
    return now.members().stream()
        .filter(member ->
            leaderExpected.hasPassed()
                || member.silentMillis().orElse(0) > limit
                || stuck.contains(member.id()))
        .map(member -> new Member(member.id(), member.incarnation(), member.address(), ""))
        .filter(member -> !member.peerId().equals(server.getId().toString()))
        .toList();
  }

  private long readLastIndex(LogStatus now) {
    try {
      return log.getNextIndex() - 1;
    } catch (IllegalStateException e) {
      return now.committed(); // Ratis has closed the log, so this member is about to stop
    }
  }

  /**
   * A silent member. Each has its own background task, because Ratis may need 10 s to close the old
   * connections.
   */
  private final class Peer {
    private final Member member;
    private final BackgroundTask task = BackgroundTask.create("raft-reconnect");
    private volatile boolean isSilent = true;
    private Deadline next = Deadline.after(Duration.ZERO);
    private int doublings;

    Peer(Member member) {
      this.member = member;
    }

    void reconnectIfReachable() {
      if (!PortProbeResult.isOpen(member, timeout.value())) {
        next = Deadline.after(Duration.ZERO);
        doublings = 0;
        return;
      }
      task.postpone(OPEN_PORT_INTERVAL);
      if (isSilent && next.hasPassed()) {
        // The delay between two reconnects doubles, so that a slow handshake can finish.
        next = Deadline.after(noLeaderTimeout.multipliedBy(1L << doublings));
        doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
        server
            .getServerRpc()
            .handleException(
                member.toRaftPeer().getId(), new TimeoutException(), /* reconnect= */ true);
      }
    }
  }
}
