package dev.primacy.cli.output;

import dev.primacy.api.v1.ClusterStatus;
import java.util.Optional;

/** Says that a bug has interrupted a manager's work for one cluster. */
final class ControllerFaultText {

  private ControllerFaultText() {}

  static Optional<String> of(ClusterStatus cluster) {
    return Optional.of(cluster.getControllerFault())
        .filter(fault -> !fault.isEmpty())
        .map(fault ->
            "a bug has interrupted the manager's work for this cluster in the last 5 minutes ("
                + fault
                + "); the data are safe, but a failover may not work while it repeats; on that"
                + " manager's host, see: journalctl -u primacy-manager");
  }
}
