package dev.primacy.core.reconciliation.shutdown;

import dev.primacy.core.reconciliation.Change;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Plan;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Child;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Stage;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Brings a shutdown to its end, also one begun by hand. Until then nobody can connect, so the node
 * can neither serve, nor take over, nor follow another primary.
 *
 * <p>A shutdown that makes progress is left alone. Otherwise the agent first ends the clients in
 * its way, which keeps the stop clean, and then the server. {@code docs/reference/detection.md}
 * lists the steps.
 */
public record ShutdownPlan(Safeguards safeguards)
    implements Plan<ShutdownPlan.Facts, ShutdownPlan.Step> {

  // The interval is long enough that an ordinary shutdown is over before its processes are first
  // listed.
  private static final Duration INTERVAL = Duration.ofMillis(200);

  /**
   * How long a consumer may still read the last changes, if its logical slot will not be on the
   * next primary.
   */
  private static final Duration CONSUMER_GRACE_PERIOD = Duration.ofMillis(400);

  /** After so long without progress, the sessions and walsenders in the way are ended. */
  static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(3);

  /** After so long without progress, the server is stopped immediately. */
  private static final Duration SERVER_TIMEOUT = Duration.ofSeconds(10);

  /** After so long in one stage, progress no longer counts, except that of the checkpoint. */
  static final Duration STAGE_TIMEOUT = Duration.ofSeconds(60);

  /**
   * How far a shutdown has come.
   *
   * @param idle how long it has made no progress that counts
   * @param isFast false if it may be a smart shutdown, which waits until all clients leave
   * @param dispensable the walsenders whose clients get the rest from the next primary
   */
  public record Facts(
      ShutdownWait waitsFor,
      Duration inStage,
      Duration idle,
      boolean isFast,
      List<Child> dispensable) {}

  /** What the agent can do to a server that stops, or to some of its processes. */
  public enum Action {
    MAKE_FAST,
    TERMINATE,
    RESUME,
    STOP_IMMEDIATELY
  }

  /**
   * One step towards the end.
   *
   * @param note tells the operator what was done; empty for a usual step
   */
  public record Step(Action action, List<Child> processes, String note) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.ROLE;
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    long stopping = turn.facts().stop().shutdown().isPresent() ? turn.facts().incarnation() : 0;
    return Schedule.every(INTERVAL).rerunOnChange(stopping, INTERVAL).onlyIf(stopping != 0);
  }

  /**
   * The rounds repeat their signals, because a process whose client reads nothing ends only after a
   * second signal.
   */
  @Override
  public List<Step> decide(Facts facts, Turn turn) {
    ShutdownWait wait = facts.waitsFor();
    if (!facts.isFast()
        && wait.stage() == Stage.SESSIONS
        && facts.inStage().compareTo(CLIENT_TIMEOUT) >= 0) {
      return List.of(new Step(Action.MAKE_FAST, List.of(), ""));
    }
    // The agent must stop a hung server itself. No manager replaces a primary that is stopping, so
    // nothing else would end this outage.
    if (facts.idle().compareTo(SERVER_TIMEOUT) >= 0
        && safeguards.isOn(Safeguard.HUNG_SHUTDOWN_IS_ENDED)) {
      boolean archives = wait.processes().stream().anyMatch(c -> c.isOfKind("archiver"));
      String note =
          "the agent stopped PostgreSQL immediately"
              + (archives ? "; the next primary archives the WAL that still waits" : "");
      return List.of(new Step(Action.STOP_IMMEDIATELY, List.of(), note));
    }
    if (facts.idle().compareTo(CLIENT_TIMEOUT) >= 0) {
      return wait.stage() == Stage.FROZEN
          ? List.of(new Step(Action.RESUME, wait.processes(), "frozen, so the agent sent SIGCONT"))
          : terminate(wait, Child::isSessionOrWalsender, "the agent terminated the connection");
    }
    List<Step> steps = new ArrayList<>(terminate(wait, facts.dispensable()::contains, ""));
    // PostgreSQL would wait until each logical consumer has confirmed all WAL, and so would
    // writes. Progress says nothing here: on PostgreSQL 18, the walsender of a silent consumer
    // reads its last page again and again.
    if (facts.inStage().compareTo(CONSUMER_GRACE_PERIOD) >= 0) {
      steps.addAll(
          terminate(
              wait,
              Child::sendsLogicalChanges,
              "the agent terminated the logical consumer's connection"));
    }
    return List.copyOf(steps);
  }

  private static List<Step> terminate(ShutdownWait wait, Predicate<Child> which, String note) {
    List<Child> found = wait.processes().stream().filter(which).toList();
    return found.isEmpty() ? List.of() : List.of(new Step(Action.TERMINATE, found, note));
  }
}
