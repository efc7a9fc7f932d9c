package dev.primacy.cli.cluster;

import static dev.primacy.manager.diagnostics.DiagnosticCode.SETTINGS_DIFFER;

import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.api.v1.WalSinceCheckpoint;
import dev.primacy.cli.command.Poller;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.WriteGapDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Requests a switchover, and waits while its obstacles may end by themselves. Soon after another
 * switchover, or on slow hosts, a standby often needs some seconds to stream and to catch up.
 */
public final class SwitchoverRequests {

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Duration CHECKPOINT_MARGIN = Duration.ofMinutes(1);
  // Limits the prewarming of a target that is already warm. After a complete pass, another pass
  // gains little beyond the most used pages, which it reads first.
  private static final Duration REFRESH_TIMEOUT = Duration.ofSeconds(5);

  // A "cost" is a warning about a loss that cannot be undone. Other warnings come and go on a busy
  // cluster.
  private static final Set<String> COSTS =
      Set.of(
          "backup_running",
          "long_transactions",
          "unlogged_data",
          "slots_missing",
          "logical_slot_at_risk",
          "unarchived_wal_not_kept");

  // The managers choose how the primary stops only when the switchover begins.
  private static final Diagnostic SHUTDOWN_CHECKPOINT =
      Diagnostic.newBuilder()
          .setCode("shutdown_checkpoint")
          .setMessage(
              "writes would also wait for a shutdown checkpoint, because another standby has fallen behind")
          .build();

  private final Set<String> watchedCosts = new HashSet<>();
  private final ManagerClient managers;
  private final SwitchoverRequest request;
  private SwitchoverResponse last = SwitchoverResponse.getDefaultInstance();
  private Optional<CommandFailure> unanswered = Optional.empty();

  /**
   * @param from the primary to move. The request names it, so a repeated request cannot move
   *     another primary
   * @param to the target; empty for the best standby
   */
  public SwitchoverRequests(ManagerClient managers, String cluster, String from, String to) {
    this(managers, cluster, from, to, false);
  }

  SwitchoverRequests(
      ManagerClient managers, String cluster, String from, String to, boolean loseSlots) {
    this.managers = managers;
    this.request =
        SwitchoverRequest.newBuilder()
            .setCluster(cluster)
            .setFrom(from)
            .setTo(to)
            .setLoseSlots(loseSlots)
            .setRequestedBy(System.getProperty("user.name", "unknown"))
            .build();
  }

  static List<SwitchoverFinding> listObstacles(SwitchoverResponse answer) {
    return answer.getFindingsList().stream().filter(f -> !f.getPassed()).toList();
  }

  static boolean isWorthWaiting(SwitchoverResponse answer) {
    List<SwitchoverFinding> obstacles = listObstacles(answer);
    return !obstacles.isEmpty()
        && obstacles.stream()
            .noneMatch(f ->
                f.getNeedsOperator()
                    || f.getCheck() == SwitchoverCheck.SWITCHOVER_CHECK_NOTHING_ELSE_UNDER_WAY);
  }

  SwitchoverResponse sendDryRun() {
    return managers.query(o -> o.switchover(request.toBuilder().setDryRun(true).build()));
  }

  /** Like {@link #send}, but begins nothing. */
  SwitchoverResponse sendDryRun(Duration limit) {
    return new Poller(managers.progress(), "the switchover to become possible", limit, INTERVAL)
        .pollUntil(() -> Optional.of(sendDryRun()).filter(a -> !isWorthWaiting(a)))
        .orElseGet(this::sendDryRun);
  }

  /**
   * Like {@link #send}, but the target prewarms first.
   *
   * @param budget for the whole preparation. Its last minute, or its second half, is kept for the
   *     checkpoints
   * @param limit for each wait for obstacles
   */
  public SwitchoverResponse prewarmAndSend(
      Duration budget, Duration limit, Consumer<String> progress) {
    Deadline end = Deadline.after(budget);
    Deadline prewarming =
        Deadline.after(
            Collections.max(List.of(budget.minus(CHECKPOINT_MARGIN), budget.dividedBy(2))));
    ClusterStatus before = managers.fetchStatus(request.getCluster()).getClusters(0);
    SwitchoverResponse first = send(request.toBuilder().setPrewarm(true).build(), limit);
    if (first.getPrewarmRequest() == 0) {
      return first;
    }
    new PrewarmProgressPrinter(managers, request.getCluster(), first, progress)
        .await(limitIfWarm(prewarming, before, first.getTo()));
    requireNoNewCost(first.getTo());
    // Name the prewarmed standby as the target. Otherwise the managers might now choose another
    // standby.
    SwitchoverResponse answer =
        send(request.toBuilder().setTo(first.getTo()).build(), end.limitTo(limit).remaining());
    if (!request.getTo().isEmpty() || listObstacles(answer).isEmpty()) {
      return answer;
    }
    progress.accept(
        "%s cannot take over now (%s); trying any standby, without prewarming"
            .formatted(first.getTo(), listObstacles(answer).getFirst().getFound()));
    requireNoNewCost("");
    return send(end.limitTo(limit).remaining());
  }

  static Deadline limitIfWarm(Deadline prewarming, ClusterStatus before, String target) {
    return before.getNodesList().stream()
            .anyMatch(node -> node.getName().equals(target) && isWarm(node.getDetails().getCache()))
        ? prewarming.limitTo(REFRESH_TIMEOUT)
        : prewarming;
  }

  private static boolean isWarm(CacheStatus cache) {
    return !cache.getWarming() && cache.getProblem().isEmpty() && cache.getTotalBytes() > 0;
  }

  /**
   * From now on, a warning about a cost stops the switchover, unless the plan already contains the
   * warning or its code is in {@code accepted}.
   */
  void stopAtNewCosts(SwitchoverResponse plan, List<String> accepted) {
    watchedCosts.addAll(COSTS);
    if (plan.hasWriteGap()) {
      watchedCosts.add(SHUTDOWN_CHECKPOINT.getCode());
    }
    listWarnings(plan).forEach(shown -> watchedCosts.remove(shown.getCode()));
    accepted.forEach(watchedCosts::remove);
  }

  private static Stream<Diagnostic> listWarnings(SwitchoverResponse plan) {
    return Stream.concat(
        plan.getWarningsList().stream(),
        plan.getWriteGap().getShutdownCheckpoint() ? Stream.of(SHUTDOWN_CHECKPOINT) : Stream.of());
  }

  static void announceEffects(SwitchoverResponse plan, Consumer<String> progress) {
    if (plan.hasWriteGap()) {
      progress.accept(
          "writes will stop for " + WriteGapDiagnostics.formatDuration(plan.getWriteGap()));
      progress.accept(describeRejoin(plan));
    }
  }

  /**
   * Describes how the old primary rejoins. The speed of its replay is not known beforehand. The
   * estimate is the time in which the WAL was written, because the standbys have kept up with it.
   */
  static String describeRejoin(SwitchoverResponse plan) {
    WalSinceCheckpoint wal = plan.getReplayAfterwards();
    return "afterwards %s %s%s"
        .formatted(
            plan.getFrom(),
            plan.hasReplayAfterwards()
                ? "replays %s of WAL, which usually takes less than the %s in which it was written"
                    .formatted(
                        Amounts.formatBytes(wal.getBytes()),
                        Amounts.formatMillis(wal.getWrittenInMillis()))
                : "restarts as a standby, which takes some seconds",
            plan.getNoFailoverAfterwards() ? "; no failover is possible until then" : "");
  }

  /** Shows the present costs. From now on, any new cost stops the switchover. */
  void showCostsAndStopAtNewOnes(Consumer<String> progress) {
    SwitchoverResponse plan = sendDryRun();
    plan.getWarningsList().stream()
        .filter(warning -> COSTS.contains(warning.getCode()) || SETTINGS_DIFFER.matches(warning))
        .forEach(warning -> progress.accept("warning: " + Diagnostics.describe(warning)));
    announceEffects(plan, progress);
    stopAtNewCosts(plan, List.of());
  }

  /**
   * Waits for the end of the switchover, and cancels it if a new cost arises during the checkpoint.
   */
  OperationRecord awaitOutcome(SwitchoverResponse begun, int seconds, Consumer<String> progress) {
    return new RequestedOperation(managers, request.getCluster(), begun.getOperation())
        .awaitOutcome(seconds, progress, () -> cancelAtNewCost(begun, progress));
  }

  private void cancelAtNewCost(SwitchoverResponse begun, Consumer<String> progress) {
    try {
      Optional<String> cost = findNewCost(begun.getTo());
      if (cost.isPresent()) {
        progress.accept("cancelling the switchover because of " + cost.get());
        var _ =
            managers.sendChange(
                o -> o.switchover(request.toBuilder().setCancel(begun.getOperation()).build()));
      }
    } catch (CommandFailure e) {
      // The managers may be electing a leader. The next check repeats both requests.
    }
  }

  private void requireNoNewCost(String target) {
    Optional<String> cost = findNewCost(target);
    if (cost.isPresent()) {
      throw new CommandFailure(
          Exit.FAILED, "%s stays primary because of %s".formatted(request.getFrom(), cost.get()));
    }
  }

  private Optional<String> findNewCost(String target) {
    if (watchedCosts.isEmpty()) {
      return Optional.empty();
    }
    SwitchoverRequest dryRun = request.toBuilder().setTo(target).setDryRun(true).build();
    return listWarnings(managers.query(o -> o.switchover(dryRun)))
        .filter(warning -> watchedCosts.contains(warning.getCode()))
        .findFirst()
        .map(this::describeNewCost);
  }

  private String describeNewCost(Diagnostic cost) {
    return "a new warning: %s; try again later, or go on despite the warning with: primacy switchover %s --accept %s"
        .formatted(cost.getMessage(), request.getCluster(), cost.getCode());
  }

  /** Returns the last answer. Its operation is 0 if no switchover was begun within the limit. */
  SwitchoverResponse send(Duration limit) {
    return send(request, limit);
  }

  private SwitchoverResponse send(SwitchoverRequest wanted, Duration limit) {
    last = SwitchoverResponse.getDefaultInstance();
    var _ =
        new Poller(managers.progress(), "the switchover to become possible", limit, INTERVAL)
            .pollUntil(() -> sendOnce(wanted).filter(a -> !isWorthWaiting(a)));
    if (last.getOperation() == 0 && last.getPrewarmRequest() == 0 && unanswered.isPresent()) {
      // The unanswered request may have begun a switchover.
      throw unanswered.get();
    }
    return last;
  }

  private Optional<SwitchoverResponse> sendOnce(SwitchoverRequest wanted) {
    try {
      last = managers.sendChange(o -> o.switchover(wanted));
      return Optional.of(last);
    } catch (CommandFailure e) {
      if (e.exit() != Exit.STILL_RUNNING) {
        throw unanswered.orElse(e);
      }
      unanswered = Optional.of(e);
      return Optional.empty();
    }
  }
}
