package dev.primacy.simulation.cluster;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.COMMAND_BOUND_TO_TERM;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Entry.Change;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.id.ClusterId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The simulated Raft log that all simulated managers share, and the election of its leader. A
 * deposed leader may not know yet that it was deposed. Its proposals are lost or committed late.
 */
public final class SimulatedRaftLog {

  public static final ClusterId CLUSTER = new ClusterId("orders");

  private record Proof(SimulatedManager manager, long incarnation, long ticket) {}

  private final World world;
  private final List<AllClusters> states = new ArrayList<>();
  private final Map<Integer, Proof> proofs = new HashMap<>();
  private Optional<SimulatedManager> leader = Optional.empty();
  private long leaderIncarnation;
  private long term;
  private long leaderlessSince;
  private boolean lost;

  /**
   * @param first the entry that creates or recovers the cluster's record
   */
  SimulatedRaftLog(World world, Change first) {
    this.world = world;
    states.add(AllClusters.NONE);
    append(first);
  }

  /** Marks the log as lost on every manager. Entries under way are dropped. */
  public void lose() {
    lost = true;
  }

  public boolean isLost() {
    return lost;
  }

  /** The state after the newest entry. */
  public ClusterState state() {
    return stateAt(lastIndex());
  }

  ClusterState stateAt(int index) {
    return states.get(index).find(CLUSTER).orElseThrow();
  }

  int lastIndex() {
    return states.size() - 1;
  }

  public Optional<SimulatedManager> leader() {
    return leader;
  }

  /** Elects a leader if there is none, or if the present one has lost its majority. */
  public void watch() {
    if (lost) {
      return;
    }
    boolean stands =
        leader.filter(m -> m.isIncarnation(leaderIncarnation) && hasMajority(m)).isPresent();
    if (stands) {
      leaderlessSince = world.clock().micros();
    } else if (world.clock().micros() - leaderlessSince > world.scenario().election()) {
      List<SimulatedManager> able = world.managers().stream().filter(this::hasMajority).toList();
      if (!able.isEmpty()) {
        elect(world.random().oneOf(able));
      }
    }
    world.clock().after(world.scenario().election() / 2, this::watch);
  }

  public void elect(SimulatedManager next) {
    if (!hasMajority(next)) {
      return;
    }
    Optional<SimulatedManager> before = leader;
    before.filter(m -> m != next).ifPresent(m -> m.willLearnOfLostLeadership(term));
    leader = Optional.of(next);
    leaderlessSince = world.clock().micros();
    long mine = ++term;
    world.trace().say(() -> "%s leads in term %d".formatted(next, mine));
    long incarnation = next.incarnation();
    leaderIncarnation = incarnation;
    world
        .clock()
        .after(
            world.network().latency() * 2,
            () -> {
              if (term == mine && next.isIncarnation(incarnation)) {
                int index = append(null);
                next.leadsFrom(index, mine);
              }
            });
  }

  /**
   * Proposes a change. If a leader has appended it to its log, it may be committed even after the
   * leader's term; otherwise it is lost.
   */
  void propose(SimulatedManager by, long ofTerm, InCluster change, Runnable ended) {
    boolean entered = isLeader(by, ofTerm);
    world
        .clock()
        .after(
            world.network().latency() * 2,
            () -> {
              if (mayCommit(by, ofTerm)) {
                append(change);
              } else if (world.random().chance(world.scenario().lateProposals())) {
                world
                    .clock()
                    .after(world.random().between(1, 2_000_000), () -> appendLate(change, entered));
              }
              world.clock().after(world.network().latency(), ended);
            });
  }

  /**
   * Appends a change late. It enters the log in a later term than it was decided in only through a
   * leader that was elected again. It is void then: a leader in between may have renewed a lease,
   * which the revision does not show.
   */
  private void appendLate(InCluster change, boolean inItsTerm) {
    if (!lost && (inItsTerm || world.scenario().safeguards().isOff(COMMAND_BOUND_TO_TERM))) {
      append(change);
    }
  }

  /**
   * Appends a command that no simulated manager decided: an operator's order, or a failover because
   * of a false suspicion.
   */
  public void inject(InCluster change) {
    if (!lost) {
      append(change);
    }
  }

  void prove(SimulatedManager by, long ofTerm, long ticket) {
    long incarnation = by.incarnation();
    world
        .clock()
        .after(
            world.network().latency() * 2,
            () -> {
              if (mayCommit(by, ofTerm)) {
                proofs.put(append(null), new Proof(by, incarnation, ticket));
              } else {
                long timeout = world.scenario().election();
                world.clock().after(timeout, () -> by.unproven(incarnation, ticket));
              }
            });
  }

  /**
   * Returns the manager's leadership confirmations among the entries that it applies up to {@code
   * to}.
   */
  List<Long> provenBetween(SimulatedManager manager, int from, int to) {
    List<Long> tickets = new ArrayList<>();
    for (int i = from + 1; i <= to; i++) {
      Proof proof = proofs.get(i);
      if (proof != null && proof.manager == manager && manager.isIncarnation(proof.incarnation)) {
        tickets.add(proof.ticket);
      }
    }
    return tickets;
  }

  private boolean mayCommit(SimulatedManager by, long ofTerm) {
    return isLeader(by, ofTerm) && hasMajority(by);
  }

  private boolean isLeader(SimulatedManager by, long ofTerm) {
    return ofTerm == term
        && leader.filter(by::equals).isPresent()
        && by.isIncarnation(leaderIncarnation);
  }

  /** Whether a manager belongs to a majority with a leader. */
  boolean knowsLeader(SimulatedManager manager) {
    return leader
        .filter(l -> l.isIncarnation(leaderIncarnation) && hasMajority(l))
        .filter(l -> l == manager || world.network().isOpenBothWays(l.name(), manager.name()))
        .isPresent();
  }

  private boolean hasMajority(SimulatedManager manager) {
    long reached =
        world.managers().stream()
            .filter(m -> m.runs())
            .filter(m -> m == manager || world.network().isOpenBothWays(m.name(), manager.name()))
            .count();
    return manager.runs() && reached * 2 > world.managers().size();
  }

  private int append(@Nullable Change change) {
    AllClusters before = states.getLast();
    int index = states.size();
    AllClusters after =
        change == null
            ? before
            : before
                .apply(
                    new Entry(change, world.clock().micros() / 1000),
                    index,
                    world.scenario().safeguards())
                .states();
    states.add(after);
    if (change instanceof InCluster in) {
      world.appended(before.find(CLUSTER).orElseThrow(), in, state());
    }
    world.managers().forEach(m -> m.applySoon(index));
    return index;
  }
}
