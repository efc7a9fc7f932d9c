package dev.primacy.core.decision;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationProblem.Kind;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.StopMethod;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.SwitchoverTarget;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides the next step of a switchover. First the primary prepares. Then it is stopped, as {@link
 * StopMethod} chooses, and the target must have received all of its WAL. Finally, a new primary is
 * chosen as in a failover (protocol: Switchover).
 *
 * <p>Each step has a deadline. Before the old primary is stopped, a missed deadline costs nothing.
 * Afterwards, the old primary is preferred in the choice. The time that its shutdown takes does not
 * count.
 *
 * <p>A switchover for a fault has short deadlines, and a missed one turns it into a failover.
 */
public final class SwitchoverSteps {

  private SwitchoverSteps() {}

  /**
   * Waits until the checks pass and the checkpoint is written. If that takes too long, the
   * switchover is cancelled, and no client has been interrupted.
   */
  static Decision prepare(ClusterView view, PreparingSwitchover switchover) {
    if (switchover.request().isForFault()) {
      return awaitPoolersBriefly(view, switchover);
    }
    NodeId target = switchover.request().to();
    boolean runs =
        view.findReportEvenIfLate(target)
            .filter(r -> ClusterView.isRunning(r.server()))
            .isPresent();
    StopMethod method = new StopMethod(view, switchover.request());
    boolean skipsPreparation = !method.needsPreparation();
    if (runs
        && !skipsPreparation
        && !isLateBy(view, Duration.ZERO)
        && isWritingCheckpoint(view, switchover.request().from())) {
      return new Hold(NoActionReason.WRITING_CHECKPOINT);
    }
    Optional<OperationProblem> firstProblem =
        SwitchoverPreflight.findFirstProblem(view, target)
            .or(() -> findProblemOfSuccessor(view, switchover))
            .or(() -> findProblemOfSlots(view, switchover.request()));
    if (firstProblem.isPresent()) {
      // Clients notice nothing of this wait, so a target that runs gets the same long timeout as
      // the checkpoint.
      return (runs
              ? isLateBy(view, Duration.ZERO)
              : view.hasOperationLasted(view.times().progressTimeout()))
          ? new Commit(new ReplicatedCommand.CancelSwitchover(firstProblem.get()))
          : new Hold(NoActionReason.WAITING_FOR_TARGET);
    }
    long checkpoint = method.computeCheckpointNumber(switchover.index());
    boolean written = view.runningPrimary().filter(p -> p.checkpointed() >= checkpoint).isPresent();
    if (written || skipsPreparation) {
      return awaitPoolers(view, switchover);
    }
    return isLateBy(view, Duration.ZERO)
        ? new Commit(
            new ReplicatedCommand.CancelSwitchover(OperationProblem.of(Kind.CHECKPOINT_TOO_SLOW)))
        : new Hold(NoActionReason.WAITING_FOR_CHECKPOINT);
  }

  private static boolean isWritingCheckpoint(ClusterView view, NodeId primary) {
    return view.findReportEvenIfLate(primary)
        .filter(r -> r.facts().stop().checkpoint() == LocalFacts.CheckpointStage.WRITING)
        .isPresent();
  }

  /** A slot may have been created since the request, or its copy may have been lost. */
  private static Optional<OperationProblem> findProblemOfSlots(
      ClusterView view, Switchover request) {
    if (!request.keepsSlots() || request.isForShutdown()) {
      return Optional.empty();
    }

    return SwitchoverPreflight.checkLogicalSlots(view, request.to())
        .map(_ -> OperationProblem.of(Kind.TARGET_LACKS_SLOTS));
  }

  /** After the handover, no site takes writes until the other one has replayed all WAL. */
  private static Optional<OperationProblem> findProblemOfSuccessor(
      ClusterView view, PreparingSwitchover switchover) {
    if (!switchover.request().isToOtherSite()) {
      return Optional.empty();
    }
    Optional<Long> behind =
        view.runningPrimary().flatMap(ObservedServer.Primary::findReplayLagOfOtherSite);
    return behind.isEmpty()
        ? Optional.of(OperationProblem.of(Kind.TARGET_NOT_STREAMING))
        : behind.filter(bytes -> !view.isUsualLag(bytes)).map(OperationProblem::forLaggingTarget);
  }

  /**
   * The timeout counts from the checkpoint's last progress. On a degraded primary it counts from
   * the start, because a checkpoint could creep on for hours there.
   */
  private static boolean isLateBy(ClusterView view, Duration more) {
    Duration limit = view.times().busyTimeout().multipliedBy(2).plus(more);
    return view.hasOperationLasted(limit)
        && (view.operationProgress()
                .checkpointProgressAt()
                .filter(at -> view.now().since(at).compareTo(limit) < 0)
                .isEmpty()
            || DegradedPrimary.find(view).isPresent());
  }

  /** The poolers pause last, so that their clients do not wait for the checkpoint. */
  public static Decision awaitPoolers(ClusterView view, PreparingSwitchover switchover) {
    boolean failed = view.poolers().anyFailedFor() == switchover.index();
    boolean late = isLateBy(view, view.times().progressTimeout());
    // If the primary's host shuts down, its own pooler stops too, and cannot pause. That does not
    // cancel the switchover, but the other poolers must still pause first.
    boolean ignoresFailure = failed && switchover.request().isForShutdown();
    if (view.poolers().allHeldFor() >= switchover.index()
        || (ignoresFailure && (late || view.poolers().allAnsweredFor() >= switchover.index()))) {
      return new Commit(new ReplicatedCommand.StopPrimary(view.nextEpoch()));
    }
    return (failed && !ignoresFailure) || late
        ? new Commit(
            new ReplicatedCommand.CancelSwitchover(OperationProblem.of(Kind.POOLER_NOT_PAUSED)))
        : new Hold(NoActionReason.WAITING_FOR_POOLERS);
  }

  /** Clients already fail, so the switchover does not wait for a pooler that cannot pause. */
  private static Decision awaitPoolersBriefly(ClusterView view, PreparingSwitchover switchover) {
    return view.poolers().allAnsweredFor() >= switchover.index()
            || view.hasOperationLasted(view.times().responseTimeout())
        ? new Commit(new ReplicatedCommand.StopPrimary(view.nextEpoch()))
        : new Hold(NoActionReason.WAITING_FOR_POOLERS);
  }

  static Decision awaitStop(ClusterView view, StoppingPrimary switchover) {
    Decision next = followStop(view, switchover);
    NodeId to = switchover.request().to();
    if (!switchover.request().isForFault()) {
      return next;
    }
    if (next instanceof Commit(ReplicatedCommand.BeginSwitchoverEpoch begin)) {
      return new Commit(new ReplicatedCommand.BeginSwitchoverEpoch(to, begin.problem()));
    }
    return view.hasOperationLasted(view.times().faultStopTimeout())
            || DegradedPrimary.isWalCutOff(view, switchover.request().from())
        ? beginEpochPreferring(to, Kind.PRIMARY_NOT_STOPPED, "")
        : next;
  }

  private static Decision followStop(ClusterView view, StoppingPrimary switchover) {
    NodeId from = switchover.request().from();
    NodeId to = switchover.request().to();
    Optional<AgentReport> old =
        view.findFreshReport(from).filter(r -> r.obeys(view.state().epoch(), switchover.index()));
    // The last report counts even if it is not fresh: the agent of a slow host is often late.
    Optional<LocalFacts> facts = view.observations(from).report().map(h -> h.report().facts());
    Duration limit = view.times().progressTimeout();
    Optional<Position> drained = old.flatMap(r -> r.facts().stop().drainedWalEnd());
    if (drained.isPresent()) { // its processes may take seconds to exit, but cannot commit
      return decideAfterStop(view, switchover, drained, view.hasOperationLasted(limit), "");
    }
    // The shutdown would wait for the lost target's reply.
    if (SwitchoverTarget.isLostIn(view)
        && facts
            .filter(f -> f.stop().checkpoint() == LocalFacts.CheckpointStage.WRITTEN)
            .isPresent()) {
      return beginEpochPreferring(from, Kind.TARGET_AGENT_SILENT, "");
    }
    if (facts.filter(LocalFacts::isStopping).isPresent() && !isGone(view, from)) {
      return new Hold(NoActionReason.WAITING_FOR_PRIMARY_TO_STOP); // its agent ends a hanging stop
    }
    int took = facts.flatMap(f -> f.stop().shutdown()).map(LocalFacts.Shutdown::seconds).orElse(0);
    boolean late = view.hasOperationLasted(limit.plusSeconds(took));
    String heldUpBy = facts.map(LocalFacts::stopHeldUpBy).orElse("");
    if (old.isPresent()
        && old.get().server() instanceof ObservedServer.Down(boolean attached, var end)
        && !attached) {
      return decideAfterStop(view, switchover, end, late, heldUpBy);
    }
    if (isGone(view, from)) {
      return beginEpochPreferring(to, Kind.PRIMARY_AGENT_SILENT, heldUpBy);
    }
    if (isGone(view, to)) {
      return beginEpochPreferring(from, Kind.TARGET_AGENT_SILENT, heldUpBy);
    }
    return late
        ? beginEpochPreferring(from, Kind.PRIMARY_NOT_STOPPED, heldUpBy)
        : new Hold(NoActionReason.WAITING_FOR_PRIMARY_TO_STOP);
  }

  private static Decision decideAfterStop(
      ClusterView view,
      StoppingPrimary switchover,
      Optional<Position> end,
      boolean late,
      String heldUpBy) {
    NodeId to = switchover.request().to();
    if (end.isEmpty()) {
      return beginEpochPreferring(to, Kind.PRIMARY_NOT_STOPPED_CLEANLY, heldUpBy);
    }
    if (switchover.request().successor().isPresent() && isFinalEnd(view, end.get())) {
      return new Commit(new ReplicatedCommand.HandOver(end.get().lsn()));
    }
    if (switchover.request().isRestart() || hasFlushed(view, to, end.get())) {
      return heldUpBy.isEmpty()
          ? new Commit(new ReplicatedCommand.BeginSwitchoverEpoch(to, Optional.empty()))
          : beginEpochPreferring(to, Kind.PRIMARY_STOPPED_SLOWLY, heldUpBy);
    }

    return findReasonNotToWait(view, to, late)
        .map(reason -> beginEpochPreferring(switchover.request().from(), reason, heldUpBy))
        .orElse(new Hold(NoActionReason.WAITING_FOR_TARGET));
  }

  /** Says why a target that lacks the stopped primary's last WAL is no longer waited for. */
  private static Optional<Kind> findReasonNotToWait(ClusterView view, NodeId to, boolean late) {
    if (SwitchoverTarget.isLostIn(view) || isGone(view, to)) {
      return Optional.of(Kind.TARGET_AGENT_SILENT);
    }

    // A target that has crashed may need minutes to start, and writes have stopped already.
    if (view.findFreshReport(to).filter(r -> !ClusterView.isRunning(r.server())).isPresent()) {
      return Optional.of(Kind.TARGET_NOT_RUNNING);
    }

    // A stream that has ended, as on a full disk, cannot begin again without the primary.
    if (view.runningStandby(to).filter(s -> !s.receiving() && s.settled()).isPresent()
        && view.hasOperationLasted(view.times().maxReportAge())) {
      return Optional.of(Kind.TARGET_NOT_STREAMING);
    }

    return late ? Optional.of(Kind.TARGET_LACKS_WAL) : Optional.empty();
  }

  /** Whether the stopped server still has the data with which it was primary. */
  private static boolean isFinalEnd(ClusterView view, Position end) {
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    return end.timeline().equals(last.timeline())
        && view.findFreshReport(last.primary())
            .filter(r -> r.memory().isEvidenceFor(last.grant()))
            .isPresent();
  }

  private static boolean hasFlushed(ClusterView view, NodeId target, Position end) {
    PrimaryEpoch primaryEpoch = view.state().primaryEpochs().getLast();
    return view.findFreshReport(target)
        .filter(r ->
            r.server() instanceof ObservedServer.Standby s
                && s.end().timeline().equals(primaryEpoch.timeline())
                && s.lineage().holds(s.end(), end))
        .isPresent();
  }

  private static boolean isGone(ClusterView view, NodeId node) {
    return view.findReportEvenIfLate(node).isEmpty()
        && view.observations(node).isSilentFor(view.now(), view.times().responseTimeout())
        && view.hasOperationLasted(view.times().responseTimeout());
  }

  private static Decision beginEpochPreferring(NodeId preferred, Kind problem, String heldUpBy) {
    return new Commit(
        new ReplicatedCommand.BeginSwitchoverEpoch(
            preferred, Optional.of(OperationProblem.ofStop(problem, heldUpBy))));
  }
}
