package dev.primacy.core.reconciliation;

import dev.primacy.core.time.MonoTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the plans and checks that are due, in the order in which they were added. It keeps their
 * timers, and passes each change of a plan through the gate. Only the agent's loop may call it.
 */
public final class ReconciliationRunner {
  /**
   * Work without a plan, which the simulator does not run. It must not change the server. {@code
   * ArchitectureTest} lists the exceptions, which ask the gate themselves.
   */
  @FunctionalInterface
  public interface Check {
    void run(Turn turn) throws Exception;
  }

  private final Gate gate;
  private final List<Job> jobs = new ArrayList<>();
  private long failures;

  public ReconciliationRunner(Gate gate) {
    this.gate = gate;
  }

  /** Adds a plan that runs in the thread of the agent's loop, so the loop waits for each round. */
  public <F, C extends Change> void add(Plan<F, C> plan, Resource<F, C> resource) {
    add(_ -> plan, resource);
  }

  /** Adds a plan that runs in the worker's thread, so the agent's loop does not wait for it. */
  public <F, C extends Change> void add(Plan<F, C> plan, Resource<F, C> resource, Worker worker) {
    add(_ -> plan, resource, worker);
  }

  /** Adds a plan that depends on the agent's memory, and so is built again for each use. */
  public <F, C extends Change> void add(Function<Turn, Plan<F, C>> plans, Resource<F, C> resource) {
    addCheck(
        turn -> plans.apply(turn).schedule(turn),
        turn -> runRound(plans.apply(turn), resource, turn));
  }

  /**
   * Adds a plan that is built again for each use, and runs in the worker's thread. That thread also
   * builds it.
   */
  public <F, C extends Change> void add(
      Function<Turn, Plan<F, C>> plans, Resource<F, C> resource, Worker worker) {
    addCheck(
        turn -> plans.apply(turn).schedule(turn),
        turn -> runRound(plans.apply(turn), resource, turn),
        worker);
  }

  /**
   * Adds a plan that runs in the thread of the agent's loop, but only while the condition holds.
   */
  public <F, C extends Change> void addIf(
      Predicate<Turn> condition, Plan<F, C> plan, Resource<F, C> resource) {
    addCheck(
        turn -> plan.schedule(turn).onlyIf(condition.test(turn)),
        turn -> runRound(plan, resource, turn));
  }

  /** Adds a check that is cheap enough for each turn. */
  public void addCheck(Check check) {
    addCheck(_ -> Schedule.EACH_TURN, check);
  }

  /** Adds a check that runs in the thread of the agent's loop, so the loop waits for each round. */
  public void addCheck(Function<Turn, Schedule> schedule, Check check) {
    jobs.add(new Job(schedule, check, null));
  }

  /** Adds a check that runs in the worker's thread, so the agent's loop does not wait for it. */
  public void addCheck(Function<Turn, Schedule> schedule, Check check, Worker worker) {
    jobs.add(new Job(schedule, check, worker));
  }

  /**
   * Runs or begins what is due. A checked exception ends the turn, and its message is returned: on
   * a server that hangs, each further round would delay the agent's report by another timeout. In
   * the next turn, that job comes last, so that a lasting failure holds up no other.
   */
  public Optional<String> run(Turn turn) {
    for (Job job : jobs.stream().sorted(Comparator.comparingLong(one -> one.failure)).toList()) {
      try {
        job.advance(turn);
        job.failure = 0;
      } catch (RuntimeException bug) {
        throw bug;
      } catch (Exception e) {
        job.failure = ++failures;
        return Optional.of(String.valueOf(e.getMessage()));
      }
    }
    return Optional.empty();
  }

  /** Reads, decides and acts once. It uses no timer, so any thread may call it. */
  public <F, C extends Change> void runRound(Plan<F, C> plan, Resource<F, C> resource, Turn turn)
      throws Exception {
    for (C change : plan.decide(resource.read(turn), turn)) {
      gate.run(change.kind(), () -> resource.apply(change));
    }
  }

  /** A plan or check with its timer. */
  private static final class Job {
    private final Function<Turn, Schedule> schedules;
    private final Check check;
    private final @Nullable Worker worker;
    private @Nullable Object situation;
    private long failure; // the number of the failure in its last turn, or 0
    private boolean hasRun; // since the schedule's situation last changed
    // When the last round began. Before the first round, when the situation began.
    private MonoTime since = new MonoTime(0);

    Job(Function<Turn, Schedule> schedules, Check check, @Nullable Worker worker) {
      this.schedules = schedules;
      this.check = check;
      this.worker = worker;
    }

    void advance(Turn turn) throws Exception {
      Schedule schedule = schedules.apply(turn);
      if (!schedule.situation().equals(situation)) {
        situation = schedule.situation();
        hasRun = false;
        since = turn.now();
      }
      MonoTime due = since.plus(hasRun ? schedule.interval() : schedule.delay());
      if (!schedule.wanted() || turn.now().isBefore(due)) {
        return;
      }
      if (worker != null && !worker.tryStart(schedule.interval(), () -> check.run(turn))) {
        return;
      }
      // A round that fails counts as run too.
      hasRun = true;
      since = turn.now();
      if (worker == null) {
        check.run(turn);
      }
    }
  }
}
