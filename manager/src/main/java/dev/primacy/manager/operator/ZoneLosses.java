package dev.primacy.manager.operator;

import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.core.preflight.ZoneLoss;
import dev.primacy.core.view.ClusterView;
import dev.primacy.wire.ApiEnums;
import java.util.List;

/** Says for the status of a cluster what the loss of each zone would do. */
final class ZoneLosses {
  private ZoneLosses() {}

  static List<dev.primacy.api.v1.ZoneLoss> assess(ClusterView view, List<ManagerStatus> managers) {
    List<String> zones =
        managers.stream()
            .filter(m ->
                m.getRole() == ManagerRole.MANAGER_ROLE_LEADER
                    || m.getRole() == ManagerRole.MANAGER_ROLE_FOLLOWER)
            .map(ManagerStatus::getZone)
            .toList();
    return ZoneLoss.ofEach(view, new ZoneLoss.Managers(managers.size(), zones)).stream()
        .map(loss ->
            dev.primacy.api.v1.ZoneLoss.newBuilder()
                .setZone(loss.zone())
                .setHasPrimary(loss.hasPrimary())
                .setOutcome(ApiEnums.ZONE_LOSS_OUTCOME.write(loss.outcome()))
                .setCommitsAtRisk(loss.commitsAtRisk())
                .setManagersLeft(loss.managersLeft())
                .build())
        .toList();
  }
}
