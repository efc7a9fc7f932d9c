package dev.primacy.core.decision;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.Adopting;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.Operation.Observing;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.Fitness;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Chooses the manager that should be the Raft leader while all clusters are healthy: preferably one
 * whose host is not degraded and runs no primary.
 *
 * <p>If the leader fails together with a primary, the failover must first wait for a Raft election.
 * A leadership transfer stops all decisions for a tenth of a second. So it is made rarely, and
 * never during an operation, unless the leader's host loses large packets.
 *
 * @param leader the current leader, which makes the choice
 * @param since when it became the leader, or last tried to transfer leadership
 * @param hosts the configured host of each manager
 * @param eligible the other managers whose logs are recent enough to take over
 */
public record LeaderPlacement(
    ManagerId leader,
    MonoTime since,
    SortedMap<ManagerId, String> hosts,
    SortedSet<ManagerId> eligible) {

  /**
   * How long everything must have been quiet before a transfer. This is long compared with a
   * failover and the rejoin after it, and short compared with the time until the next fault.
   */
  public static final Duration MIN_QUIET_TIME = Duration.ofSeconds(30);

  // Even an urgent transfer waits this long. If all hosts lose large packets, each leader sees only
  // its own fault, and would pass the leadership on at once.
  private static final Duration MIN_TIME_AS_LEADER = Duration.ofSeconds(10);

  public LeaderPlacement {
    hosts = Collections.unmodifiableSortedMap(new TreeMap<>(hosts));
    eligible = Collections.unmodifiableSortedSet(new TreeSet<>(eligible));
  }

  /**
   * Returns the manager that should lead instead; empty if the leader should stay.
   *
   * @param clusters the current state of every cluster that these managers serve
   */
  public Optional<ManagerId> findBetterLeader(Collection<ClusterView> clusters, MonoTime now) {
    // A transfer is urgent if the leader's host loses large packets. The leader's small heartbeats
    // would prevent an election, while its orders reach no other host.
    boolean isUrgent =
        now.since(since).compareTo(MIN_TIME_AS_LEADER) >= 0
            && hasNodeThat(leader, clusters, Fitness::losesLargePackets);
    if (!isUrgent
        && (now.since(since).compareTo(MIN_QUIET_TIME) < 0
            || !clusters.stream().allMatch(LeaderPlacement::isQuiet))) {
      return Optional.empty();
    }
    long here = countPrimariesAt(leader, clusters);
    return eligible.stream()
        .filter(manager -> hosts.containsKey(manager) && !isDegraded(manager, clusters))
        .min(Comparator.comparingLong(manager -> countPrimariesAt(manager, clusters)))
        // A transfer must at least halve the primaries on the leader's host. With many clusters, a
        // single failover must not move the leadership.
        .filter(best ->
            isDegraded(leader, clusters)
                || (here > 0 && countPrimariesAt(best, clusters) * 2 <= here));
  }

  /**
   * Whether a node on the manager's host is degraded. The manager's Raft log may then lie on the
   * same slow disk, and its messages use the same slow network.
   */
  private boolean isDegraded(ManagerId manager, Collection<ClusterView> clusters) {
    return hasNodeThat(
        manager,
        clusters,
        (fitness, node) -> fitness.speedOf(node).isDegraded() || fitness.losesLargePackets(node));
  }

  private boolean hasNodeThat(
      ManagerId manager, Collection<ClusterView> clusters, BiPredicate<Fitness, NodeId> condition) {
    String host = hosts.getOrDefault(manager, "");
    return clusters.stream()
        .anyMatch(view ->
            view.state().nodes().byId().entrySet().stream()
                .filter(node -> condition.test(view.fitness(), node.getKey()))
                .flatMap(node -> listAddresses(node.getValue().settings()))
                .anyMatch(address -> isAt(address, host)));
  }

  private static boolean isQuiet(ClusterView view) {
    return switch (view.state().operation()) {
      case Created _, Following _ -> true;
      case Observing _ -> view.hasOperationLasted(MIN_QUIET_TIME);
      case Steady _ -> view.hasVerdict(Verdict.HEALTHY) && view.hasOperationLasted(MIN_QUIET_TIME);
      case Bootstrapping _,
          Adopting _,
          PreparingSwitchover _,
          StoppingPrimary _,
          ChoosingPrimary _,
          Promoting _ ->
          false;
    };
  }

  private long countPrimariesAt(ManagerId manager, Collection<ClusterView> clusters) {
    return Optional.ofNullable(hosts.get(manager)).stream()
        .mapToLong(host -> clusters.stream().filter(v -> isPrimaryAt(v.state(), host)).count())
        .sum();
  }

  private static boolean isPrimaryAt(ClusterState state, String host) {
    return state
        .primary()
        .flatMap(state.nodes()::find)
        .map(node -> listAddresses(node.settings()).anyMatch(address -> isAt(address, host)))
        .orElse(false);
  }

  /** A node can have one address for clients and another one for its standbys. */
  private static Stream<String> listAddresses(NodeSettings settings) {
    return Stream.of(settings.address(), settings.replicationAddress());
  }

  private static boolean isAt(String address, String host) {
    return Address.parse(address)
        .filter(a -> a.host().toLowerCase(Locale.ROOT).equals(host.toLowerCase(Locale.ROOT)))
        .isPresent();
  }
}
