package dev.primacy.agent.loop;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.fencing.LeaseTimer;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares a node for the shutdown of its host: another node becomes primary, and PostgreSQL stops
 * cleanly. Otherwise writes would pause until the managers miss the primary.
 */
public final class HostShutdown {

  private static final Duration SYSTEMD_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration INTERVAL = Duration.ofMillis(100);

  // The timeouts together must be shorter than TimeoutStopSec of the systemd unit.
  private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RULE_CHANGE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  /** How long a standby may take to become ready. Its host may have restarted just before. */
  private static final Duration STANDBY_READY_TIMEOUT = Duration.ofSeconds(10);

  private static final Logger LOGGER = LoggerFactory.getLogger(HostShutdown.class);

  private HostShutdown() {}

  /** Returns whether systemd shuts this host down. Without systemd, nobody knows. */
  public static boolean isUnderWay() {
    List<String> question = List.of("systemctl", "is-system-running");
    // Its exit code says only whether all units work.
    return ProgramRunner.run(question, "", SYSTEMD_TIMEOUT)
        .output()
        .lines()
        .anyMatch("stopping"::equals);
  }

  /**
   * Waits until the node is a standby, and asks the managers for a switchover as long as it is not.
   * Stops waiting if they cannot find another primary.
   *
   * @param report the agent's last report
   * @param managers asks them once, and returns what prevents the switchover; empty without an
   *     answer
   */
  public static void handOverPrimaryRole(
      Supplier<Optional<AgentReport>> report,
      Supplier<Optional<List<String>>> managers,
      LongSupplier nanoTime) {
    long end = nanoTime.getAsLong() + HANDOVER_TIMEOUT.toNanos();
    long refusedSince = nanoTime.getAsLong();
    while (report.get().filter(HostShutdown::isNeeded).isPresent()) {
      Optional<List<String>> answer = managers.get();
      List<String> blockers = answer.orElse(List.of());
      long now = nanoTime.getAsLong();
      // A missing answer is no refusal. The managers may be slow, or their leader may have been
      // on this host.
      if (blockers.isEmpty()) {
        refusedSince = now;
      } else if (now - refusedSince >= STANDBY_READY_TIMEOUT.toNanos()) {
        LOGGER.warn("no other node can become primary: {}", String.join("; ", blockers));
        return;
      }
      if (now - end >= 0) {
        LOGGER.warn(
            "no other node has become primary: {}",
            answer.isEmpty() ? "no manager answers" : "the switchover takes too long");
        return;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /**
   * Waits a moment until commits no longer count on a standby that has announced its stop. If it is
   * the only one, they would otherwise hang until the managers have changed the durability rule.
   *
   * @param managers asks them once; empty without an answer
   */
  public static void awaitRuleWithout(NodeId node, Supplier<Optional<ClusterStatus>> managers)
      throws Exception {
    boolean _ =
        Deadline.after(RULE_CHANGE_TIMEOUT)
            .await(
                INTERVAL,
                () ->
                    managers
                        .get()
                        .filter(
                            now -> !now.getDurability().getSyncStandbysList().contains(node.name()))
                        .isPresent());
  }

  /** Whether the cluster still needs this node: as the primary, or to choose the next one. */
  private static boolean isNeeded(AgentReport report) {
    return switch (report.memory().goal()) {
      case Goal.BePrimary _,
          Goal.PrepareSwitchover _,
          Goal.StopPrimary _,
          Goal.PromiseOnly _,
          Goal.CatchUp _,
          Goal.Detached _ ->
          report.memory().enrolled();
      case Goal.BeStandby _,
          Goal.FollowSource _,
          Goal.FollowStandbyLeader _,
          Goal.Drill _,
          Goal.Enrol _,
          Goal.Bootstrap _,
          Goal.Stopped _,
          Goal.Paused _,
          Goal.Observe _,
          Goal.Adopt _,
          Goal.Rebuild _ ->
          false;
    };
  }

  /**
   * Stops PostgreSQL cleanly.
   *
   * @param extendTimeout asks systemd to wait so much longer
   */
  public static void stop(LocalServer server, LeaseTimer leases, Consumer<Duration> extendTimeout)
      throws Exception {
    boolean begun = server.perform(new LocalEffect.StopCleanly());
    if (begun) {
      // A fast shutdown ends all sessions first. Nobody renews the lease any more, and its end
      // would turn the shutdown checkpoint into a crash.
      leases.setLease(Optional.empty());
    }
    boolean ended = begun && awaitEnd(server::observeAndMaintain, extendTimeout, System::nanoTime);
    LOGGER.info("PostgreSQL {}", ended ? "has stopped" : "still runs; systemd will terminate it");
  }

  /**
   * Waits until PostgreSQL has stopped. The shutdown checkpoint may take any time. So the timeout
   * does not run while the agent supervises the shutdown: that supervision itself ends a shutdown
   * that makes no progress.
   */
  static boolean awaitEnd(
      Supplier<LocalFacts> observer, Consumer<Duration> extendTimeout, LongSupplier nanoTime) {
    long supervisedAt = nanoTime.getAsLong();
    for (LocalFacts facts = observer.get(); !hasEnded(facts.server()); facts = observer.get()) {
      if (facts.stop().shutdown().filter(LocalFacts.Shutdown::underWay).isPresent()) {
        supervisedAt = nanoTime.getAsLong();
        extendTimeout.accept(STOP_TIMEOUT.multipliedBy(2));
      } else if (nanoTime.getAsLong() - supervisedAt >= STOP_TIMEOUT.toNanos()) {
        return false;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
    return true;
  }

  private static boolean hasEnded(ObservedServer server) {
    return switch (server) {
      case ObservedServer.Down(boolean attached, var _) -> !attached;
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> true;
      case ObservedServer.Primary _, ObservedServer.Standby _, ObservedServer.Unresponsive _ ->
          false;
    };
  }
}
