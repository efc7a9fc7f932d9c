package dev.primacy.manager.control;

import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.decision.LeaderPlacement;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the Raft leadership away from hosts that run a primary or shut down.
 *
 * <p>While this manager leads, it asks {@link LeaderPlacement} every few seconds. If a transfer
 * fails, a later check repeats it.
 */
public final class LeadershipMover implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(LeadershipMover.class);

  private static final long EVERY_SECONDS = 5;

  /** A follower that has been silent for longer may itself be failing. */
  private static final long SILENT_MILLIS = 1_000;

  private final ManagerId self;
  private final ReplicatedLog<?, ?, ?> log;
  private final Supplier<SortedMap<ClusterId, Snapshot>> snapshots;
  private final Supplier<MonoTime> now;
  private final BackgroundTask task = BackgroundTask.create("lead-placement");

  // Only the clock's thread uses these.
  private long term = -1;
  private MonoTime since;

  public LeadershipMover(
      ManagerId self,
      ReplicatedLog<?, ?, ?> log,
      Supplier<SortedMap<ClusterId, Snapshot>> snapshots,
      Supplier<MonoTime> now) {
    this.self = self;
    this.log = log;
    this.snapshots = snapshots;
    this.now = now;
    since = now.get();
  }

  /**
   * Starts the regular checks.
   *
   * @param fatal ends the process, with the reason
   */
  public void start(Consumer<String> fatal) {
    task.repeat(
        Duration.ofSeconds(EVERY_SECONDS), Duration.ofSeconds(EVERY_SECONDS), () -> tick(fatal));
  }

  private void tick(Consumer<String> fatal) {
    try {
      transferLeadershipIfNeeded();
    } catch (RuntimeException e) {
      fatal.accept("a bug in the placement of the Raft leader: " + e);
      throw e;
    }
  }

  /** Checks once, and transfers the leadership if another manager should lead. */
  void transferLeadershipIfNeeded() {
    LogStatus status = log.status();
    if (status.role() != Role.LEADER) {
      return;
    }
    if (status.term() != term) {
      term = status.term();
      since = now.get();
    }
    List<ClusterView> views = snapshots.get().values().stream().map(Snapshot::view).toList();
    new LeaderPlacement(self, since, mapManagersToHosts(status), listEligibleManagers(status))
        .findBetterLeader(views, now.get())
        .ifPresent(to -> {
          since = now.get();
          LOGGER.info(
              "the Raft leadership moves to {}, because the host of {} runs a primary or is degraded",
              to,
              self);
          var _ =
              log.transferLeadership(to).thenAccept(handover -> logTransferResult(to, handover));
        });
  }

  /**
   * Lets another manager lead, because this one is about to end. Returns when the transfer has
   * ended, which the log limits to a few seconds.
   */
  public void handOverLeadership() {
    LogStatus status = log.status();
    if (status.role() != Role.LEADER) {
      return;
    }
    for (ManagerId to : listEligibleManagers(status)) {
      LOGGER.info("the Raft leadership moves to {}, because the host of {} shuts down", to, self);
      if (log.transferLeadership(to).toCompletableFuture().join() instanceof GroupChangeResult.Done
          || log.status().role() != Role.LEADER) {
        return;
      }
    }
  }

  private static SortedMap<ManagerId, String> mapManagersToHosts(LogStatus status) {
    SortedMap<ManagerId, String> hosts = new TreeMap<>();
    for (LogStatus.Member member : status.members()) {
      Address.parse(member.address()).ifPresent(a -> hosts.put(member.id(), a.host()));
    }
    return hosts;
  }

  /**
   * Returns the managers that the leader has heard from recently. The leadership transfer itself
   * checks whether the target's log is recent enough.
   */
  private static SortedSet<ManagerId> listEligibleManagers(LogStatus status) {
    SortedSet<ManagerId> eligible = new TreeSet<>();
    status.members().stream()
        .filter(m -> m.silentMillis().orElse(Long.MAX_VALUE) < SILENT_MILLIS)
        .forEach(m -> eligible.add(m.id()));
    return eligible;
  }

  private static void logTransferResult(ManagerId to, GroupChangeResult handover) {
    switch (handover) {
      case GroupChangeResult.Done() -> LOGGER.debug("{} is the Raft leader now", to);
      case GroupChangeResult.Failed(String reason) -> {
        LOGGER.info(
            "the Raft leadership has not moved to {} yet; if needed, it is tried again", to);
        LOGGER.debug("the transfer has failed: {}", reason);
      }
    }
  }

  @Override
  public void close() {
    task.cancel();
  }
}
