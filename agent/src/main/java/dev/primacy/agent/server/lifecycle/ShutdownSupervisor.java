package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.server.lifecycle.ShutdownWait.Child;
import dev.primacy.agent.server.lifecycle.ShutdownWait.Stage;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.monitor.ObservedDuration;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.process.ShutdownLimits;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings one shutdown to its end, also one begun by hand. Until then nobody can connect, so the
 * node can neither serve, nor take over, nor follow another primary.
 *
 * <p>A shutdown that makes progress is left alone. Otherwise the agent first ends the clients in
 * its way, which keeps the stop clean, and then the server. {@link ShutdownLimits} says when.
 */
public final class ShutdownSupervisor {

  private static final Logger LOGGER = LoggerFactory.getLogger(ShutdownSupervisor.class);
  // An ordinary shutdown is over before its processes are first listed.
  private static final Duration INTERVAL = Duration.ofMillis(200);
  // After a longer gap between two observations, the whole host may have stalled.
  private static final Duration MAX_OBSERVATION_GAP = Duration.ofSeconds(1);

  private final LocalInstance instance;
  private final Postmaster postmaster;
  private final List<Integer> goneStandbys;
  private final List<Integer> resumable;
  private final long beganAt = System.nanoTime();
  private final SortedMap<Stage, String> heldUpBy = new TreeMap<>();
  private long observedAt = beganAt;
  private ShutdownWait last = new ShutdownWait(Stage.SESSIONS, List.of(), List.of());
  private Duration inStage = Duration.ZERO;
  private Duration idle = Duration.ZERO;
  private boolean isFast;
  private boolean hasFailed;

  /**
   * @param isFast false if it may be a smart shutdown, which waits until all clients leave
   * @param goneStandbys the walsenders whose standbys were silent or far behind before it began
   * @param resumable the logical walsenders whose consumers get the rest from the next primary
   */
  public ShutdownSupervisor(
      LocalInstance instance,
      Postmaster postmaster,
      boolean isFast,
      List<Integer> goneStandbys,
      List<Integer> resumable) {
    this.instance = instance;
    this.postmaster = postmaster;
    this.isFast = isFast;
    this.goneStandbys = goneStandbys;
    this.resumable = resumable;
  }

  public long incarnation() {
    return postmaster.incarnation();
  }

  /** Takes the step that is due, and adds the shutdown to the facts of this observation. */
  public LocalFacts advance(LocalFacts facts) {
    boolean runs = facts.incarnation() == incarnation();
    if (runs && System.nanoTime() - observedAt >= INTERVAL.toNanos()) {
      try {
        measure(ShutdownWait.of(instance, postmaster));
        unblockShutdown();
      } catch (IOException | SQLException e) {
        hasFailed = true;
        LOGGER.warn("cannot complete the shutdown of PostgreSQL: {}", FailureText.describe(e));
      }
    }
    String description = String.join("; ", heldUpBy.values());
    int seconds = (int) Duration.ofNanos(observedAt - beganAt).toSeconds();
    LocalFacts updated =
        facts.withShutdown(
            new LocalFacts.Shutdown(runs && !hasFailed, seconds, description, false));
    return runs && !description.isEmpty()
        ? updated.withTrouble("its shutdown is held up by " + description)
        : updated;
  }

  private void measure(ShutdownWait wait) {
    long now = System.nanoTime();
    Duration step = ObservedDuration.countObservedTime(observedAt, now, MAX_OBSERVATION_GAP);
    observedAt = now;
    boolean sameStage = wait.stage() == last.stage();
    inStage = sameStage ? inStage.plus(step) : Duration.ZERO;
    boolean overdue =
        wait.stage() != Stage.CHECKPOINT && inStage.compareTo(ShutdownLimits.FOR_STAGE) >= 0;
    idle =
        sameStage && (overdue || wait.progress().equals(last.progress()))
            ? idle.plus(step)
            : Duration.ZERO;
    last = wait;
  }

  private void unblockShutdown() throws IOException, SQLException {
    boolean isLong = inStage.compareTo(ShutdownLimits.FOR_CLIENTS) >= 0;
    if (isLong) {
      heldUpBy.putIfAbsent(last.stage(), last.describeProcesses());
    }
    if (isLong && !isFast && last.stage() == Stage.SESSIONS) {
      LOGGER.info("PostgreSQL is still stopping: terminating the sessions for which it may wait");
      isFast = true;
      idle = Duration.ZERO;
      postmaster.signal(Libc.SIGINT);
    } else if (idle.compareTo(ShutdownLimits.FOR_SERVER) >= 0) {
      stopImmediately();
    } else if (idle.compareTo(ShutdownLimits.FOR_CLIENTS) >= 0) {
      signalBlockers();
    } else {
      String ofNode = "walsender " + instance.config().replication().user();
      signal(c -> c.isOfKind(ofNode) && goneStandbys.contains(c.process().pid()), Libc.SIGTERM);
      terminateLogicalWalsenders();
    }
  }

  /**
   * PostgreSQL would wait until each logical consumer has confirmed all WAL, and so would writes.
   * Progress says nothing here: on PostgreSQL 18, the walsender of a silent consumer reads its last
   * page again and again.
   */
  private void terminateLogicalWalsenders() {
    signal(c -> c.isOfKind("walsender") && resumable.contains(c.process().pid()), Libc.SIGTERM);
    if (inStage.compareTo(ShutdownLimits.FOR_CONSUMERS) >= 0
        && signal(Child::sendsLogicalChanges, Libc.SIGTERM)) {
      recordStep("the agent terminated the logical consumer's connection");
    }
  }

  /**
   * Is repeated with each observation: a process whose client reads nothing needs a second signal.
   */
  private void signalBlockers() {
    if (last.stage() == Stage.FROZEN) {
      signal(_ -> true, Libc.SIGCONT);
      recordStep("frozen, so the agent sent SIGCONT");
    } else if (signal(c -> c.isSession() || c.isOfKind("walsender"), Libc.SIGTERM)) {
      recordStep("the agent terminated the connection");
    }
  }

  private void stopImmediately() throws IOException, SQLException {
    boolean archives = last.processes().stream().anyMatch(c -> c.isOfKind("archiver"));
    recordStep(
        "the agent stopped PostgreSQL immediately"
            + (archives ? "; the next primary archives the WAL that still waits" : ""));
    idle = Duration.ZERO;
    hasFailed =
        new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()))
            instanceof EffectOutcome.Failed;
  }

  private boolean signal(Predicate<Child> which, int signal) {
    List<Child> found = last.processes().stream().filter(which).toList();
    found.forEach(child -> Libc.kill(child.process().pid(), signal));
    return !found.isEmpty();
  }

  private void recordStep(String step) {
    String description = last.describeProcesses() + ": " + step;
    if (!description.equals(heldUpBy.put(last.stage(), description))) {
      LOGGER.warn("the shutdown of PostgreSQL was held up by {}", description);
    }
  }
}
