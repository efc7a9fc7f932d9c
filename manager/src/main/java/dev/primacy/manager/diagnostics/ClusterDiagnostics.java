package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.CONTROLLER_FAILED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NODE_ERROR;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NOT_RESTARTED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLERS_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_CERTIFICATE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_DRAINED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_ERROR;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_PASSWORD;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_SERVES;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ZONE_LOSS_HARMLESS;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.api.v1.StatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Collects the diagnostics of one cluster, in the order in which an operator should read them. */
final class ClusterDiagnostics {
  private ClusterDiagnostics() {}

  static List<Diagnostic> find(ClusterStatus cluster, StatusResponse status, long nowMillis) {
    List<Diagnostic> found = new ArrayList<>();
    boolean hasLeader = !ManagerDiagnostics.lacksLeader(status);
    if (!cluster.getControllerFault().isEmpty()) {
      found.add(
          CONTROLLER_FAILED.create(
              "a bug has interrupted the manager's work for this cluster in the last 5 minutes (%s); the data are safe, but a failover may not work while it repeats"
                  .formatted(cluster.getControllerFault()),
              "on that manager's host, see: journalctl -u primacy-manager"));
    }
    PauseDiagnostics.addTo(found, cluster, nowMillis);
    if (ObservedClusterDiagnostics.isObserved(cluster)) {
      ObservedClusterDiagnostics.addTo(found, cluster);
    } else if (cluster.getPhase() != Phase.PHASE_FOLLOWING) {
      PrimaryDiagnostics.addTo(found, cluster, hasLeader);
    }
    if (hasLeader) {
      TakeoverDiagnostics.addTo(found, cluster, status.getManagersList());
    }
    FailoverBackoffDiagnostics.addTo(found, cluster);
    ArchiverDiagnostics.addTo(found, cluster);
    cluster.getDiagnosticsList().stream()
        .filter(each -> !ArchiverDiagnostics.isSaidByFinding(cluster, each))
        .forEach(found::add);
    if (cluster.getPhase() != Phase.PHASE_FOLLOWING) { // only the writable site can verify a backup
      BackupDiagnostics.addTo(found, cluster);
    }
    addPoolers(found, cluster);
    cluster.getNodesList().forEach(node -> addNode(found, cluster, node));
    ZoneDiagnostics.addTo(found, cluster, status.getManagersList());
    if (DiagnosticCode.NEW_CLIENTS_FAIL.isIn(found)) {
      // NEW_CLIENTS_FAIL says the same, and also names the cause.
      found.removeIf(DiagnosticCode.NO_PRIMARY::matches);
    }
    if (cluster.getFailoverBudget().getPrimaryUp()
        && Stream.of(
                DiagnosticCode.COMMITS_WAIT,
                DiagnosticCode.NEW_CLIENTS_FAIL,
                DiagnosticCode.CLIENT_PROBE_REFUSED,
                DiagnosticCode.CLIENT_PROBE_PENDING)
            .anyMatch(code -> code.isIn(found))) {
      // Each of these says why the primary shows no commit.
      found.removeIf(DiagnosticCode.PRIMARY_IN_DOUBT::matches);
    }
    if (Stream.of(
            DiagnosticCode.PRIMARY_IN_DOUBT,
            DiagnosticCode.PRIMARY_DEGRADED,
            DiagnosticCode.NEW_CLIENTS_FAIL,
            DiagnosticCode.CLIENT_PROBE_REFUSED,
            DiagnosticCode.CLIENT_PROBE_PENDING)
        .anyMatch(code -> code.isIn(found))) {
      found.removeIf(PRIMARY_SERVES::matches);
    }
    if (!hasLeader || !PRIMARY_SERVES.isIn(found) || CONTROLLER_FAILED.isIn(found)) {
      // These forecasts assume that the managers can act, and that all is settled now.
      found.removeIf(each -> FAILOVER_READY.matches(each) || ZONE_LOSS_HARMLESS.matches(each));
    }
    found.replaceAll(new RoutineWork(cluster, status.getManagersList(), nowMillis)::markIfExpected);
    return found;
  }

  private static void addNode(List<Diagnostic> found, ClusterStatus cluster, NodeStatus node) {
    String name = node.getName();
    StandbyDiagnostics.find(cluster, node).ifPresent(found::add);
    if (found.stream().noneMatch(each -> WriteGapDiagnostics.explainsReplay(each, name))) {
      WriteGapDiagnostics.findReplay(node).ifPresent(found::add);
    }
    found.addAll(ServerDiagnostics.find(cluster, node));
    if (!node.getTrouble().isEmpty()) {
      found.add(
          NODE_ERROR.createWithLabel(
              name,
              node.getTrouble(),
              "for details, type on that host: journalctl -t primacy-agent"));
    }
  }

  private static void addPoolers(List<Diagnostic> found, ClusterStatus cluster) {
    List<String> working = new ArrayList<>();
    for (PoolerStatus pooler : cluster.getPoolersList()) {
      if (pooler.getGone()) {
        continue; // that is a problem only after a grace period
      }
      if (pooler.getNotRestarted()) {
        found.add(
            NOT_RESTARTED.create(
                "Primacy was installed, but the pooler adapter of %s was not restarted"
                    .formatted(pooler.getName()),
                "on its host: systemctl try-restart 'primacy-pooler@*'"));
      }
      if (!pooler.getVersionWarning().isEmpty()) {
        found.add(
            DiagnosticCode.POOLER_OUTDATED.create(
                pooler.getName() + " " + pooler.getVersionWarning(), ""));
      }
      if (!pooler.getReaderWarning().isEmpty()) {
        found.add(
            DiagnosticCode.POOLER_READERS.create(
                "%s: %s; writers are not affected"
                    .formatted(pooler.getName(), pooler.getReaderWarning()),
                ""));
      }
      if (!pooler.getPasswordProblem().isEmpty()) {
        found.add(
            POOLER_PASSWORD.create(pooler.getName() + ": " + pooler.getPasswordProblem(), ""));
      }
      if (!pooler.getCertificateProblem().isEmpty()) {
        found.add(
            POOLER_CERTIFICATE.create(
                "%s %s, so clients that verify it may fail"
                    .formatted(pooler.getName(), pooler.getCertificateProblem()),
                "once its file has the right certificate, on its host: systemctl reload pgbouncer"));
      }
      if (pooler.getProblem().isEmpty()) {
        working.add(pooler.getName());
      } else if (pooler.getDrained()) {
        found.add(
            POOLER_DRAINED.create(
                pooler.getName()
                    + " is drained, so new clients need another pooler: "
                    + pooler.getProblem(),
                "unless its host is about to reboot, check the firewall there; to end a drain: nft delete table inet primacy_drain"));
      } else {
        found.add(
            POOLER_ERROR.create(
                "%s of %s may not reach the primary: %s"
                    .formatted(
                        pooler.getClients() > 1 ? pooler.getClients() + " clients" : "clients",
                        pooler.getName(),
                        pooler.getProblem()),
                "on its host, see: journalctl -u 'primacy-pooler@*'"));
      }
    }
    if (!working.isEmpty()) {
      found.add(POOLERS_READY.create("an adapter runs for " + String.join(", ", working), ""));
    }
  }
}
