package dev.primacy.core.reconciliation.shutdown;

import dev.primacy.core.reconciliation.shutdown.ShutdownPlan.Action;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Child;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Stage;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Remembers the course of one shutdown, for the {@link ShutdownPlan} and for the agent's reports.
 */
public final class ShutdownProgress {

  // At most this much of the time between two observations counts. During a longer gap, the whole
  // host may have stalled.
  private static final Duration MAX_OBSERVATION_GAP = Duration.ofSeconds(1);

  private final long incarnation;
  private final Predicate<Child> isDispensable;
  private final MonoTime beganAt;
  private final SortedMap<Stage, String> heldUpBy = new TreeMap<>();
  private MonoTime observedAt;
  private ShutdownWait last = new ShutdownWait(Stage.SESSIONS, List.of(), List.of());
  private Duration inStage = Duration.ZERO;
  private Duration idle = Duration.ZERO;
  private boolean isFast;
  private boolean hasFailed;

  /**
   * Begins with a shutdown that was just noticed. {@link ShutdownPlan.Facts} explains the values.
   */
  public ShutdownProgress(
      long incarnation, boolean isFast, Predicate<Child> isDispensable, MonoTime now) {
    this.incarnation = incarnation;
    this.isFast = isFast;
    this.isDispensable = isDispensable;
    this.beganAt = now;
    this.observedAt = now;
  }

  /** Whether these facts show the same start of the server, or no later one. */
  public boolean belongsTo(LocalFacts facts) {
    return facts.incarnation() == 0 || facts.incarnation() == incarnation;
  }

  /** Compares what the shutdown waits for with the last observation. */
  public ShutdownPlan.Facts measure(ShutdownWait wait, MonoTime now) {
    Duration step = Collections.min(List.of(now.since(observedAt), MAX_OBSERVATION_GAP));
    observedAt = now;
    boolean sameStage = wait.stage() == last.stage();
    inStage = sameStage ? inStage.plus(step) : Duration.ZERO;
    boolean overdue =
        wait.stage() != Stage.CHECKPOINT && inStage.compareTo(ShutdownPlan.STAGE_TIMEOUT) >= 0;
    boolean stalls = sameStage && (overdue || wait.progress().equals(last.progress()));
    idle = stalls ? idle.plus(step) : Duration.ZERO;
    last = wait;
    if (inStage.compareTo(ShutdownPlan.CLIENT_TIMEOUT) >= 0) {
      heldUpBy.putIfAbsent(wait.stage(), wait.describeProcesses());
    }
    return new ShutdownPlan.Facts(
        wait, inStage, idle, isFast, wait.processes().stream().filter(isDispensable).toList());
  }

  /** Records a step that is being taken. Returns what held the shutdown up, if that is news. */
  public Optional<String> recordStep(ShutdownPlan.Step step) {
    isFast |= step.action() == Action.MAKE_FAST;
    if (step.action() == Action.MAKE_FAST || step.action() == Action.STOP_IMMEDIATELY) {
      idle = Duration.ZERO;
    }
    String text = last.describeProcesses() + ": " + step.note();
    return step.note().isEmpty() || text.equals(heldUpBy.put(last.stage(), text))
        ? Optional.empty()
        : Optional.of(text);
  }

  /**
   * Records whether the agent has failed to end the shutdown. The managers then no longer wait for
   * it.
   */
  public void setFailed(boolean failed) {
    hasFailed = failed;
  }

  /** Adds the shutdown to the facts of an observation. */
  public LocalFacts addTo(LocalFacts facts) {
    boolean runs = facts.incarnation() == incarnation;
    String description = String.join("; ", heldUpBy.values());
    int seconds = (int) observedAt.since(beganAt).toSeconds();
    LocalFacts updated =
        facts
            .withShutdown(new LocalFacts.Shutdown(runs && !hasFailed, seconds, description, false))
            .withCheckpoint(
                runs && last.stage() == Stage.STANDBYS_AND_ARCHIVER
                    ? LocalFacts.CheckpointStage.WRITTEN
                    : LocalFacts.CheckpointStage.NONE);
    return runs && !description.isEmpty()
        ? updated.withTrouble(
            Trouble.Kind.SHUTDOWN_HELD_UP, "its shutdown is held up by " + description)
        : updated;
  }
}
