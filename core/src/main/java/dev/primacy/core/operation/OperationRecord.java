package dev.primacy.core.operation;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * The record of one past or present operation, for {@code explain} and {@code history}.
 *
 * @param id the log index at which it began, by which operators refer to it
 * @param epoch the epoch that it began, or would have begun
 * @param planned the request, if it was a switchover
 * @param begunAtMillis the proposer's wall clock when it began, for display
 * @param confirmedAtMillis the proposer's wall clock when it ended; 0 until then
 * @param problem what went wrong, such as the reason for which a switchover was aborted
 * @param forced the operator's statements that replaced missing evidence
 * @param losses the commits that may be lost, for each old primary
 */
public record OperationRecord(
    long id,
    Epoch epoch,
    EpochCause cause,
    Optional<Switchover> planned,
    long begunAtMillis,
    Optional<PrimaryChoice> choice,
    Outcome outcome,
    long confirmedAtMillis,
    List<PhaseTime> phaseTimes,
    Optional<OperationProblem> problem,
    Optional<ForcedFailover> forced,
    List<Loss> losses) {

  /** How the operation ended (I11). */
  public enum Outcome {
    UNDER_WAY,
    CONFIRMED,
    /** Its candidate failed, or another failure came first; a later epoch took over. */
    SUPERSEDED,
    /** The switchover did not take place: the old primary is still primary. */
    ABORTED
  }

  public OperationRecord {
    phaseTimes = List.copyOf(phaseTimes);
    losses = List.copyOf(losses);
  }

  public static OperationRecord forFailover(
      long id, Epoch epoch, EpochCause cause, Optional<ForcedFailover> forced, long at) {
    return new OperationRecord(
        id,
        epoch,
        cause,
        Optional.empty(),
        at,
        Optional.empty(),
        Outcome.UNDER_WAY,
        0,
        List.of(),
        Optional.empty(),
        forced,
        List.of());
  }

  public static OperationRecord forSwitchover(long id, Epoch epoch, Switchover request, long at) {
    EpochCause cause =
        request
            .fault()
            .orElse(new EpochCause(request.from(), Verdict.REPLACED_ON_REQUEST, List.of()));
    return new OperationRecord(
        id,
        epoch,
        cause,
        Optional.of(request),
        at,
        Optional.empty(),
        Outcome.UNDER_WAY,
        0,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  /** Records the epoch of a switchover, which is known only when the switchover begins. */
  public OperationRecord withEpoch(Epoch begun) {
    return new OperationRecord(
        id,
        begun,
        cause,
        planned,
        begunAtMillis,
        choice,
        outcome,
        confirmedAtMillis,
        phaseTimes,
        problem,
        forced,
        losses);
  }

  public OperationRecord withChoice(PrimaryChoice chosen, List<Loss> left) {
    return with(Optional.of(chosen), outcome, 0, phaseTimes, problem).withLosses(left);
  }

  public OperationRecord withMeasuredLoss(NodeId primary, long bytes) {
    return withLosses(
        losses.stream()
            .map(l -> l.primary().equals(primary) ? l.withMeasurement(bytes) : l)
            .toList());
  }

  public OperationRecord withProblem(Optional<OperationProblem> found) {
    return with(choice, outcome, 0, phaseTimes, found);
  }

  /**
   * Ends the operation, and decides its outcome. A switchover succeeded if its target is confirmed,
   * and was aborted if the old primary is confirmed. A restart was aborted if the primary never
   * stopped. A move to another site was aborted if any node of this site was chosen.
   */
  public OperationRecord confirm(long at, List<PhaseTime> all) {
    boolean succeeded =
        planned.isEmpty()
            || (planned.get().isRestart()
                && planned.get().successor().isEmpty()
                && choice.filter(c -> c.origin() == PrimaryEpoch.Origin.PROMOTED).isPresent())
            || choice
                .filter(c ->
                    c.candidate().equals(planned.get().from())
                        || planned.get().successor().isPresent())
                .isEmpty();
    return with(choice, succeeded ? Outcome.CONFIRMED : Outcome.ABORTED, at, all, problem);
  }

  /** Whether this is a switchover that an operator or a host's shutdown has asked for. */
  public boolean isRequestedSwitchover() {
    return planned.filter(request -> !request.isForFault()).isPresent();
  }

  /** Whether this is a switchover that the managers requested because the primary had a fault. */
  public boolean isSwitchoverForFault() {
    return planned.filter(Switchover::isForFault).isPresent();
  }

  /** Whether it has ended, and writes stopped for it. */
  public boolean hasStoppedWrites() {
    return switch (outcome) {
      case CONFIRMED -> choice.isPresent() || planned.isPresent();
      case ABORTED -> choice.isPresent();
      case UNDER_WAY, SUPERSEDED -> false;
    };
  }

  public boolean hasProblem(OperationProblem.Kind kind) {
    return problem.filter(found -> found.kind() == kind).isPresent();
  }

  public OperationRecord abort(long at, OperationProblem found) {
    return with(choice, Outcome.ABORTED, at, phaseTimes, Optional.of(found));
  }

  public OperationRecord supersede() {
    return outcome == Outcome.UNDER_WAY
        ? with(choice, Outcome.SUPERSEDED, 0, phaseTimes, problem)
        : this;
  }

  private OperationRecord with(
      Optional<PrimaryChoice> chosen,
      Outcome now,
      long endedAt,
      List<PhaseTime> all,
      Optional<OperationProblem> found) {
    return new OperationRecord(
        id, epoch, cause, planned, begunAtMillis, chosen, now, endedAt, all, found, forced, losses);
  }

  private OperationRecord withLosses(List<Loss> left) {
    return new OperationRecord(
        id,
        epoch,
        cause,
        planned,
        begunAtMillis,
        choice,
        outcome,
        confirmedAtMillis,
        phaseTimes,
        problem,
        forced,
        left);
  }
}
