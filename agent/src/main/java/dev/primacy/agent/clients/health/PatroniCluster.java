package dev.primacy.agent.clients.health;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts the managers' status of a cluster to the format of Patroni's {@code GET /cluster}. */
final class PatroniCluster {
  private static final String UNKNOWN = "unknown";

  private PatroniCluster() {}

  static JsonObject describe(ClusterStatus status) {
    JsonArray members = new JsonArray();
    status.getNodesList().forEach(node -> members.add(describeMember(status, node)));
    JsonObject cluster = new JsonObject();
    cluster.add("members", members);
    cluster.addProperty("scope", status.getName());
    // An observed cluster does not fail over either.
    PatroniNode.addFlag(
        cluster,
        "pause",
        status.getPhase() == Phase.PHASE_OBSERVING
            || status.getPausesList().stream().anyMatch(pause -> pause.getNode().isEmpty()));
    return cluster;
  }

  private static JsonObject describeMember(ClusterStatus status, NodeStatus node) {
    JsonObject member = new JsonObject();
    Optional<String> leader = findLeaderRole(status, node);
    member.addProperty("name", node.getName());
    member.addProperty("role", leader.orElse(node.getSyncStandby() ? "sync_standby" : "replica"));
    member.addProperty("state", nameState(node));
    Address.parse(node.getAddress())
        .ifPresent(address -> {
          member.addProperty("host", address.host());
          member.addProperty("port", address.port());
        });
    member.addProperty("timeline", node.getTimeline());
    PatroniNode.addSite(member, node.getZone());
    PatroniNode.addFlag(member, "pending_restart", PatroniNode.needsRestart(node.getDetails()));
    if (leader.isEmpty()) {
      addPositions(member, node);
    }
    return member;
  }

  /** No member leads during a failover, or while the leader is down and cannot be replaced. */
  private static Optional<String> findLeaderRole(ClusterStatus status, NodeStatus node) {
    if (node.getName().equals(status.getSite().getStandbyLeader())) {
      return node.getVerdict() == Verdict.VERDICT_HEALTHY
          ? Optional.of("standby_leader")
          : Optional.empty();
    }
    // A primary that only refuses new clients keeps its role, and its open sessions.
    boolean keepsRole =
        status.getFailoverBudget().getPrimaryUp()
            || status.getDiagnosticsList().stream()
                .anyMatch(each -> each.getCode().equals("new_clients_fail"));
    return keepsRole
            && node.getRole() == Role.ROLE_PRIMARY
            && node.getName().equals(status.getPrimary())
        ? Optional.of("leader")
        : Optional.empty();
  }

  /** Patroni calls a standby "running" if it gets no WAL. */
  private static String nameState(NodeStatus node) {
    return switch (node.getState()) {
      case NODE_STATE_STREAMING -> "streaming";
      case NODE_STATE_RUNNING,
          NODE_STATE_CONNECTING,
          NODE_STATE_DETACHED,
          NODE_STATE_CATCHING_UP,
          NODE_STATE_PROMOTING,
          NODE_STATE_UNCONFIRMED,
          NODE_STATE_UNEXPECTED_PRIMARY,
          NODE_STATE_UNKNOWN ->
          "running";
      case NODE_STATE_REBUILDING -> "creating replica";
      case NODE_STATE_DYING -> "stopping";
      case NODE_STATE_DOWN, NODE_STATE_ABSENT, NODE_STATE_UNUSABLE -> "stopped";
      case NODE_STATE_DRILL,
          NODE_STATE_UNRESPONSIVE,
          NODE_STATE_SILENT,
          NODE_STATE_DUPLICATE,
          NODE_STATE_RESTORED,
          NODE_STATE_NOT_ENROLLED,
          NODE_STATE_FOREIGN,
          NODE_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          UNKNOWN;
    };
  }

  private static void addPositions(JsonObject member, NodeStatus node) {
    if (node.getLsn().isEmpty() || !node.hasLagBytes()) {
      Stream.of("lsn", "lag", "receive_lsn", "receive_lag", "replay_lsn", "replay_lag")
          .forEach(key -> member.addProperty(key, UNKNOWN));
      return;
    }
    Lsn replayed = new Lsn(Lsn.parse(node.getLsn()).value() - node.getReplayBacklogBytes());
    for (String prefix : List.of("", "receive_")) {
      member.addProperty(prefix + "lsn", node.getLsn());
      member.addProperty(prefix + "lag", node.getFlushLagBytes());
    }
    member.addProperty("replay_lsn", replayed.toString());
    member.addProperty("replay_lag", node.getReplayLagBytes());
  }
}
