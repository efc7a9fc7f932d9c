package dev.primacy.simulation.invariant;

import dev.primacy.core.availability.WriteEvidence;
import dev.primacy.core.view.ClusterView;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.World;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/** I25: once no commit could be acknowledged for 5 s, no manager says that writes work. */
public final class WritesWorkOnlyWithCommits implements Invariant {

  // WriteEvidence.MAX_AGE, and the time for an observation and its report. The longest time between
  // two commits of the clients is added.
  private static final long BOUND_MICROS = 5_000_000;
  // A view at every tick would slow long outages down. A wrong answer lasts for seconds.
  private static final long INTERVAL_MICROS = 250_000;

  private final Predicate<ClusterView> saysWritesWork;
  private final Map<String, Long> askedAt = new HashMap<>();
  private long acknowledged = -1;
  private long mayHaveCommittedAt;
  private long openServers;

  WritesWorkOnlyWithCommits() {
    this(WritesWorkOnlyWithCommits::dependsOnlyOnClientProbe);
  }

  /** Checks another rule than the product's, for a canary. */
  public WritesWorkOnlyWithCommits(Predicate<ClusterView> saysWritesWork) {
    this.saysWritesWork = saysWritesWork;
  }

  /**
   * Assumes the worst of the client probe: that it still shows a success. Most simulated agents
   * have none, and a real one needs up to 15 s to notice a commit that hangs.
   */
  private static boolean dependsOnlyOnClientProbe(ClusterView view) {
    return switch (new WriteEvidence(view, view.now()).judge()) {
      case COMMITS, NO_CLIENT -> true;
      case NO_PRIMARY, NO_REPORT, NO_ANSWER, COMMIT_WAITS -> false;
    };
  }

  @Override
  public void ticked(World world, SimulatedManager manager) {
    long now = world.clock().micros();
    long open = world.agents().values().stream().filter(a -> a.host().takesWrites()).count();
    // A server that has just opened may be able to commit before any client has tried it.
    boolean mayHaveCommitted = world.clients().acknowledged() != acknowledged || open > openServers;
    acknowledged = world.clients().acknowledged();
    openServers = open;
    if (mayHaveCommitted) {
      mayHaveCommittedAt = now;
    } else if (now - mayHaveCommittedAt > BOUND_MICROS + 2 * world.scenario().commitEvery()
        && isDue(manager, now)
        && saysWritesWork.test(manager.controller().buildView(manager.now()))) {
      throw new InvariantViolation(
          getClass(),
          "%s says that writes work, %d ms after the last commit: %s"
              .formatted(manager, (now - mayHaveCommittedAt) / 1000, world.describe()));
    }
  }

  private boolean isDue(SimulatedManager manager, long now) {
    boolean isDue = now - askedAt.getOrDefault(manager.name(), 0L) >= INTERVAL_MICROS;
    if (isDue) {
      askedAt.put(manager.name(), now);
    }
    return isDue;
  }
}
