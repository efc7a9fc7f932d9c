package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.ZONE_LOSS_HARMFUL;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ZONE_LOSS_HARMLESS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ZONE_MISSING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ZONE_PROMISE_BROKEN;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ZoneLoss;
import dev.primacy.api.v1.ZoneLossOutcome;
import dev.primacy.core.preflight.DurabilityAdvice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Tells operators whether commits reach another zone, and what the loss of each zone would do. */
final class ZoneDiagnostics {
  private ZoneDiagnostics() {}

  static void addTo(List<Diagnostic> found, ClusterStatus cluster, List<ManagerStatus> managers) {
    if (cluster.getDurability().getZonePromiseBroken()) {
      found.add(
          ZONE_PROMISE_BROKEN.create(
              "synchronous.other_zone is not in force, so "
                  + (cluster.getDurability().getRequired() == 0
                      ? "commits wait for no standby, and the loss of the primary alone can lose them"
                      : "the loss of the primary's zone can lose commits"),
              "start or add a standby in another zone, and let it catch up"));
    }
    if (cluster.getPolicy().getOtherZone()) {
      for (String node : listNodesWithoutZone(cluster)) {
        found.add(
            ZONE_MISSING.createWithSubject(
                node,
                "has no zone, so no commit may wait for it, and as the primary it could not commit",
                "set agent.tags.zone on its host, then: primacy reload " + cluster.getName()));
      }
    }
    int size = managers.size();
    for (ZoneLoss loss : cluster.getZoneLossesList()) {
      found.add(
          (isHarmless(loss, size) ? ZONE_LOSS_HARMLESS : ZONE_LOSS_HARMFUL)
              .create(describeLoss(loss, size), describeRemedies(cluster, loss, size)));
    }
    describeMissingZones(cluster, managers)
        .ifPresent(message ->
            found.add(
                DiagnosticCode.toWarning(
                    ZONE_MISSING.create(message, "set agent.tags.zone or manager.zone"))));
  }

  /**
   * Names the nodes and managers without a known zone. Because of them, the forecast for the loss
   * of each zone may be wrong.
   */
  private static Optional<String> describeMissingZones(
      ClusterStatus cluster, List<ManagerStatus> managers) {
    List<String> names = new ArrayList<>(listNodesWithoutZone(cluster));
    managers.stream()
        .filter(m -> m.getZone().isEmpty() && m.getRole() != ManagerRole.MANAGER_ROLE_UNREACHABLE)
        .forEach(m -> names.add("manager " + m.getId()));
    return names.isEmpty() || cluster.getZoneLossesCount() == 0
        ? Optional.empty()
        : Optional.of(
            "no zone is known for %s, so the loss of a zone may do more harm than shown"
                .formatted(String.join(", ", names)));
  }

  private static List<String> listNodesWithoutZone(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getZone().isEmpty())
        .map(NodeStatus::getName)
        .toList();
  }

  private static boolean isHarmless(ZoneLoss loss, int managers) {
    return (loss.getOutcome() == ZoneLossOutcome.ZONE_LOSS_OUTCOME_WRITES_CONTINUE
            || loss.getOutcome() == ZoneLossOutcome.ZONE_LOSS_OUTCOME_FAILOVER)
        && !loss.getCommitsAtRisk()
        && keepsMajority(loss, managers);
  }

  private static boolean keepsMajority(ZoneLoss loss, int managers) {
    return 2 * loss.getManagersLeft() > managers;
  }

  private static String describeLoss(ZoneLoss loss, int managers) {
    return "if zone %s is lost, %s; %s; %d of %d managers are left%s"
        .formatted(
            loss.getZone(),
            describeWrites(loss),
            loss.getCommitsAtRisk()
                ? "acknowledged commits can be lost"
                : "no acknowledged commit is lost",
            loss.getManagersLeft(),
            managers,
            keepsMajority(loss, managers) ? "" : ", too few for a failover");
  }

  private static String describeWrites(ZoneLoss loss) {
    return switch (loss.getOutcome()) {
      case ZONE_LOSS_OUTCOME_WRITES_CONTINUE -> "writes continue";
      case ZONE_LOSS_OUTCOME_FAILOVER -> "writes continue after an automatic failover";
      case ZONE_LOSS_OUTCOME_FALLBACK ->
          "writes continue after %ssynchronous.fallback, with less durability"
              .formatted(loss.getHasPrimary() ? "an automatic failover and " : "");
      case ZONE_LOSS_OUTCOME_TOO_FEW_STANDBYS -> "writes stop for lack of synchronous standbys";
      case ZONE_LOSS_OUTCOME_NO_CANDIDATE -> "writes stop until an operator forces a failover";
      case ZONE_LOSS_OUTCOME_NO_MAJORITY -> "writes stop for lack of managers";
      case ZONE_LOSS_OUTCOME_UNSPECIFIED, UNRECOGNIZED ->
          "the outcome is unknown to this version of primacy";
    };
  }

  private static String describeRemedies(ClusterStatus cluster, ZoneLoss loss, int managers) {
    List<String> steps = new ArrayList<>();
    if (loss.getCommitsAtRisk() && !cluster.getPolicy().getOtherZone()) {
      steps.add(
          "to let commits wait for another zone: primacy config set %s%s synchronous.other_zone=true"
              .formatted(
                  cluster.getName(),
                  cluster.getPolicy().getSynchronousStandbys() == 0
                      ? " synchronous.standbys=1"
                      : ""));
    }
    if (loss.getOutcome() == ZoneLossOutcome.ZONE_LOSS_OUTCOME_TOO_FEW_STANDBYS) {
      steps.add(
          "start or add a standby in a further zone, or "
              + DurabilityAdvice.describeFallback(cluster.getName()));
    }
    if (!keepsMajority(loss, managers)) {
      steps.add("keep a manager running in each of three zones");
    }
    return String.join("; ", steps);
  }
}
