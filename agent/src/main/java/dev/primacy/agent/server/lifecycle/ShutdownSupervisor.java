package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.replication.logical.LogicalSlotWatch;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.shutdown.ShutdownPlan;
import dev.primacy.core.reconciliation.shutdown.ShutdownProgress;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Child;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.LocalFactsCollector;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices a shutdown of the real server, and carries out the steps of the {@link ShutdownPlan}. */
public final class ShutdownSupervisor implements Resource<ShutdownPlan.Facts, ShutdownPlan.Step> {

  private static final Logger LOGGER = LoggerFactory.getLogger(ShutdownSupervisor.class);

  private record Noticed(Postmaster postmaster, ShutdownProgress progress) {}

  private final LocalInstance instance;
  private final LocalFactsCollector collector;
  private final LogicalSlotWatch logicalSlots;
  private Optional<Noticed> noticed = Optional.empty();
  private volatile long askedToStop;

  public ShutdownSupervisor(
      LocalInstance instance, LocalFactsCollector collector, LogicalSlotWatch logicalSlots) {
    this.instance = instance;
    this.collector = collector;
    this.logicalSlots = logicalSlots;
  }

  /** Notes that the agent has requested a fast shutdown. May be called from any thread. */
  public void recordRequest(long incarnation) {
    askedToStop = incarnation;
  }

  /** Whether the agent has asked this start of the server to stop. */
  public boolean wasRequested(long incarnation) {
    return askedToStop == incarnation;
  }

  /**
   * Adds a shutdown to the facts, until the next start. A shutdown during a pause is left to the
   * operator.
   */
  public LocalFacts addShutdown(LocalFacts facts, MonoTime now) {
    if (!instance.gate().allows(ChangeKind.ROLE)) {
      return facts;
    }
    noticed = noticed.filter(last -> last.progress().belongsTo(facts));
    if (noticed.isEmpty() && facts.incarnation() != 0) {
      try {
        noticed = findShutdown(facts.incarnation(), now);
      } catch (IOException e) {
        return facts.withTrouble(
            Trouble.Kind.CHECK_FAILED, "cannot read postmaster.pid: " + e.getMessage());
      }
    }
    return noticed.map(shutdown -> shutdown.progress().addTo(facts)).orElse(facts);
  }

  private Optional<Noticed> findShutdown(long incarnation, MonoTime now) throws IOException {
    // The agent's own request counts too, because a frozen postmaster would not report "stopping".
    boolean asked = wasRequested(incarnation);
    return instance
        .recentPostmaster()
        .filter(p -> asked || p.status().equals("stopping"))
        .map(p ->
            new Noticed(
                p,
                new ShutdownProgress(p.incarnation(), asked, findDispensable(incarnation), now)));
  }

  /** Finds the standbys that were silent or far behind, and the consumers of failover slots. */
  private Predicate<Child> findDispensable(long incarnation) {
    String ofNode = "walsender " + instance.config().replication().user();
    List<Integer> gone = collector.listLostWalsenderPids();
    List<Integer> resumable = logicalSlots.listResumableSenders(incarnation);
    return c ->
        (c.isOfKind(ofNode) && gone.contains(c.pid()))
            || (c.isOfKind("walsender") && resumable.contains(c.pid()));
  }

  @Override
  public ShutdownPlan.Facts read(Turn turn) throws IOException {
    Noticed shutdown = noticed.orElseThrow();
    try {
      return shutdown
          .progress()
          .measure(ShutdownWaitReader.read(instance, shutdown.postmaster()), turn.now());
    } catch (IOException e) {
      shutdown.progress().setFailed(true);
      throw e;
    }
  }

  @Override
  public void apply(ShutdownPlan.Step step) throws IOException, SQLException {
    ShutdownProgress progress = noticed.orElseThrow().progress();
    progress
        .recordStep(step)
        .ifPresent(cause -> LOGGER.warn("the shutdown of PostgreSQL was held up by {}", cause));
    switch (step.action()) {
      case MAKE_FAST -> {
        LOGGER.info("PostgreSQL is still stopping: terminating the sessions for which it may wait");
        noticed.orElseThrow().postmaster().signal(Libc.SIGINT);
      }
      case TERMINATE -> step.processes().forEach(child -> Postmaster.terminateChild(child.pid()));
      case RESUME -> step.processes().forEach(child -> Libc.kill(child.pid(), Libc.SIGCONT));
      case STOP_IMMEDIATELY -> {
        progress.setFailed(true); // in case of an exception
        Deadline deadline = Deadline.after(instance.config().times().effect());
        progress.setFailed(
            new ServerStopper(instance).stop(deadline) instanceof EffectOutcome.Failed);
      }
    }
  }
}
