package dev.primacy.cli.output;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.PoolerStatus;
import java.util.List;
import java.util.Optional;

/** What {@code status} and {@code check} say about the poolers of a cluster. */
final class PoolersText {

  private PoolersText() {}

  /** Names the poolers without a problem; empty if there is none. */
  static Optional<String> summary(ClusterStatus cluster) {
    List<String> names =
        cluster.getPoolersList().stream()
            .filter(pooler -> pooler.getProblem().isEmpty())
            .map(PoolerStatus::getName)
            .toList();
    return names.isEmpty()
        ? Optional.empty()
        : Optional.of("an adapter runs for " + String.join(", ", names));
  }

  /** Says which host holds each virtual IP address. */
  static List<String> virtualIps(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> !node.getState().equals("silent"))
        .flatMap(node ->
            node.getDetails().getVirtualIpsList().stream()
                .map(address ->
                    "%s holds the virtual IP address %s".formatted(node.getName(), address)))
        .toList();
  }

  static List<String> problems(ClusterStatus cluster) {
    return cluster.getPoolersList().stream()
        .filter(pooler -> !pooler.getProblem().isEmpty())
        .map(pooler -> pooler.getName() + " may not follow the primary: " + pooler.getProblem())
        .toList();
  }
}
