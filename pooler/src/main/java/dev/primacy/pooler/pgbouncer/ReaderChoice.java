package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.core.id.Address;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the server of PgBouncer's readers. Each move costs a reload, so they keep their standby
 * while it qualifies, and through a short stall or peak of lag.
 */
final class ReaderChoice {

  private final ReaderSettings settings;
  private long qualifiedAtNanos;

  ReaderChoice(ReaderSettings settings, long nowNanos) {
    this.settings = settings;
    qualifiedAtNanos = nowNanos;
  }

  /**
   * Returns the server; empty if there is none.
   *
   * @param isCurrent whether the readers' lines have this address now
   */
  Optional<Address> choose(Topology topology, Predicate<Address> isCurrent, long nowNanos) {
    List<TopologyNode> allowed =
        topology.getNodesList().stream()
            .filter(node -> settings.fallsBack() || isStandby(node))
            .filter(node -> Address.parse(node.getAddress()).isPresent())
            .toList();
    Optional<TopologyNode> current =
        allowed.stream().filter(node -> isCurrent.test(toAddress(node))).findFirst();
    if (current.filter(node -> !qualifies(node)).isPresent()
        && nowNanos - qualifiedAtNanos < settings.gracePeriod().toNanos()) {
      return current.map(ReaderChoice::toAddress);
    }
    Optional<TopologyNode> best =
        allowed.stream()
            .filter(this::qualifies)
            .min(
                Comparator.comparing((TopologyNode node) -> !isStandby(node))
                    .thenComparing(node -> !current.equals(Optional.of(node)))
                    .thenComparing(node -> !node.hasLagBytes())
                    .thenComparingLong(TopologyNode::getLagBytes)
                    .thenComparing(TopologyNode::getName));
    // Until the readers have moved, their former server must not get a new grace period.
    if (best.isPresent() && best.equals(current)) {
      qualifiedAtNanos = nowNanos;
    }
    return best.map(ReaderChoice::toAddress);
  }

  /** An unknown lag counts as none, so that reads continue while there is no primary. */
  private boolean qualifies(TopologyNode node) {
    return node.getMayServeReads() && node.getLagBytes() <= settings.maxLagBytes();
  }

  /** A node loses this role when it is chosen as primary, which is before its promotion. */
  private static boolean isStandby(TopologyNode node) {
    return node.getRole() == Role.ROLE_STANDBY;
  }

  private static Address toAddress(TopologyNode node) {
    return Address.parse(node.getAddress()).orElseThrow();
  }
}
