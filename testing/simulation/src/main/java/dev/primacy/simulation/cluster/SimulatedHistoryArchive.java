package dev.primacy.simulation.cluster;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.ARCHIVE_SKIPPED_TIMELINES;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.SKIPPED_HISTORY_IS_EXACT;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The history files in a WAL archive that is often down, with the invariant I18. Every server that
 * runs as a primary archives, also one that was replaced. In half of the runs the agents can read
 * the archive, and restored copies write timelines of their own into it.
 */
public final class SimulatedHistoryArchive implements Invariant {
  private static final long INTERVAL = 20_000; // microseconds

  private final World world;
  private final SeededRandom random;
  private final boolean readable;
  // By number. A neutral file is empty.
  private final TreeMap<Integer, Optional<OrderedTimeline>> files = new TreeMap<>();
  // The timelines that the present managers have ordered. They cannot know the bytes of any other.
  private final SortedSet<Timeline> ordered = new TreeSet<>();
  private final SortedMap<NodeId, Integer> foundBeforeEpoch = new TreeMap<>();
  private int mayBeTaken = 1;
  private boolean down;

  public SimulatedHistoryArchive(World world) {
    this.world = world;
    this.random = new SeededRandom(~world.scenario().seed());
    this.readable = random.chance(0.5);
  }

  public void start() {
    world.alsoCheck(this);
    step();
  }

  private void step() {
    down ^= random.chance(0.02);
    for (SimulatedAgent agent : world.agents().values()) {
      if (!down && agent.host().answers() && random.chance(0.5)) {
        archive(agent.host());
        lookAbove(agent.host());
      }
    }
    if (readable && !down && random.chance(0.005)) {
      Timeline ofCopy = new Timeline(newestFrom(1) + 1, Long.MAX_VALUE);
      files.put(
          ofCopy.number(),
          Optional.of(new OrderedTimeline(ofCopy, new Position(Timeline.FIRST, Lsn.ZERO))));
      mayBeTaken = Math.max(mayBeTaken, ofCopy.number());
    }
    world.clock().after(INTERVAL, this::step);
  }

  /** PostgreSQL counts upwards until a file is missing. */
  private int newestFrom(int number) {
    return files.containsKey(number + 1) ? newestFrom(number + 1) : number;
  }

  private void lookAbove(SimulatedHost host) {
    int own = host.wal().orElseThrow().timeline().number();
    if (readable && newestFrom(own) > own) {
      host.foundInArchive(newestFrom(own));
    }
  }

  private void archive(SimulatedHost host) {
    if (!host.isPrimary()) {
      return;
    }
    Lineage lineage = host.wal().orElseThrow().lineage();
    Timeline timeline = lineage.current();
    for (Position fork : lineage.branches().reversed()) {
      offer(host, timeline.number(), Optional.of(new OrderedTimeline(timeline, fork)));
      for (int number = fork.timeline().number() + 1; number < timeline.number(); number++) {
        offerSkipped(host, number);
      }
      timeline = fork.timeline();
    }
  }

  private void offerSkipped(SimulatedHost host, int number) {
    var safeguards = world.scenario().safeguards();
    if (safeguards.isOn(ARCHIVE_SKIPPED_TIMELINES) && !(readable && files.containsKey(number))) {
      offer(
          host,
          number,
          host.historyFile(number).filter(_ -> safeguards.isOn(SKIPPED_HISTORY_IS_EXACT)));
    }
  }

  private void offer(SimulatedHost host, int number, Optional<OrderedTimeline> content) {
    Optional<OrderedTimeline> there = files.computeIfAbsent(number, _ -> content);
    if (!there.equals(content) && isByOrder(there) && isByOrder(content)) {
      throw new InvariantViolation(
          "OneContentPerName",
          "%s archives %s as history %d, which is %s".formatted(host, content, number, there));
    }
  }

  private boolean isByOrder(Optional<OrderedTimeline> content) {
    return content.map(file -> ordered.contains(file.timeline())).orElse(true);
  }

  @Override
  public void opened(SimulatedWalRecord wal) {
    mayBeTaken = Math.max(mayBeTaken, wal.timeline().number());
  }

  @Override
  public void recovered(ClusterState state) {
    mayBeTaken = Math.max(mayBeTaken, state.timelines().last());
    ordered.removeIf(timeline ->
        timeline.id()
            > state.primaryEpochs().stream().mapToLong(PrimaryEpoch::decision).max().orElse(0));
    foundBeforeEpoch.clear();
  }

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (command instanceof ReplicatedCommand.Adopted) {
      // The simulated restore begins no timeline, so it needs an empty archive.
      files.clear();
    }
    if (before.epoch().isBefore(after.epoch())) {
      world
          .agents()
          .forEach((node, agent) -> foundBeforeEpoch.put(node, agent.host().archivedTimeline()));
    }
    if (command instanceof ReplicatedCommand.Choose c
        && c.choice().origin() == PrimaryEpoch.Origin.PROMOTED) {
      Timeline timeline = after.primaryEpochs().getLast().timeline();
      if (timeline.number() > mayBeTaken + 1) {
        throw new InvariantViolation(
            "NoNeedlessSkip", "timeline %s follows %d".formatted(timeline, mayBeTaken));
      }
      if (timeline.number() <= foundBeforeEpoch.getOrDefault(c.choice().candidate(), 0)) {
        throw new InvariantViolation(
            "OneContentPerName", "timeline %s was known to be in the archive".formatted(timeline));
      }
      ordered.add(timeline);
      mayBeTaken = Math.max(mayBeTaken, timeline.number());
    }
  }

  /** Only a timeline that the managers have not ordered may lead a restore astray. */
  @Override
  public void ended(World world) {
    PrimaryEpoch current = world.raft().state().primaryEpochs().getLast();
    archive(world.host(current.primary()));
    int reached = newestFrom(1);
    boolean astray =
        files
            .getOrDefault(reached, Optional.empty())
            .map(OrderedTimeline::timeline)
            .filter(timeline -> ordered.contains(timeline) && !timeline.equals(current.timeline()))
            .isPresent();
    if (reached < current.timeline().number() || astray) {
      throw new InvariantViolation(
          "RestoreReachesCurrentTimeline",
          "a restore follows timeline %d instead of %s".formatted(reached, current.timeline()));
    }
  }
}
