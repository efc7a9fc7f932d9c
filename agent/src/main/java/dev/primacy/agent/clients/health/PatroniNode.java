package dev.primacy.agent.clients.health;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Describes this node as Patroni's {@code GET /patroni} does. It copies no setting and no message,
 * because those may contain a password.
 *
 * @param details gives those of the agent's last report
 */
public record PatroniNode(ClusterId cluster, NodeId name, Supplier<ServerDetails> details) {
  // Tools such as check_patroni choose by this number how they read the states.
  private static final String FORMAT_VERSION = "4.0.0";
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);
  private static final String QUERY =
      """
      select json_build_object(
        'postmaster_start_time', to_char(pg_postmaster_start_time(), f),
        'server_version', current_setting('server_version_num')::int,
        'replayed_timestamp', to_char(pg_last_xact_replay_timestamp(), f),
        'paused', case when pg_is_in_recovery() then pg_is_wal_replay_paused() else false end,
        'replication', (select json_agg(r order by application_name) from (
          select usename, application_name, client_addr, state, sync_state, sync_priority
          from %s w where application_name <> 'primacy') r))
      from (values ('YYYY-MM-DD HH24:MI:SS.USTZH:TZM')) format (f)\
      """
          .formatted(ActivityViews.REPLICATION);

  /** Reads the fields that no report of the agent has. Empty if the server does not answer. */
  public static Optional<JsonObject> queryServer(LocalServerSettings server) {
    try (SuperuserSession session = SuperuserSession.openForPolls(server, QUERY_TIMEOUT)) {
      String json = session.queryOne(QUERY, row -> row.getString(1));
      return Optional.of(JsonParser.parseString(json).getAsJsonObject());
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  JsonObject describe(HealthChecks checks, Optional<JsonObject> queried) {
    JsonObject node = new JsonObject();
    node.addProperty("state", "unknown");
    node.addProperty("role", "uninitialized");
    checks
        .findRecentChecks()
        .ifPresent(recent -> {
          addServer(node, recent, queried);
          addCluster(node, recent);
          NodeSettings settings = recent.report().settings();
          addSite(node, settings.zone());
          Optional.of(describeTags(settings))
              .filter(tags -> !tags.isEmpty())
              .ifPresent(tags -> node.add("tags", tags));
        });
    copy(queried, node, "postmaster_start_time", "server_version", "replication");
    addFlag(node, "pending_restart", needsRestart(details.get()));
    addFlag(
        node,
        "watchdog_failed",
        has(details.get(), ServerFindingKind.SERVER_FINDING_KIND_WATCHDOG_UNUSABLE));
    node.addProperty("dcs_last_seen", checks.managersHeardAtSeconds());
    JsonObject program = new JsonObject();
    program.addProperty("version", FORMAT_VERSION);
    program.addProperty("scope", cluster.name());
    program.addProperty("name", name.name());
    program.addProperty("served_by", "primacy");
    node.add("patroni", program);
    return node;
  }

  private static void addServer(
      JsonObject node, PatroniChecks checks, Optional<JsonObject> queried) {
    AgentReport report = checks.report();
    node.addProperty("state", nameState(report));
    node.addProperty("role", nameRole(checks));
    report.server().newestTimeline().ifPresent(own -> node.addProperty("timeline", own.number()));
    report
        .facts()
        .systemId()
        .ifPresent(id -> node.addProperty("database_system_identifier", Long.toUnsignedString(id)));
    JsonObject wal = new JsonObject();
    if (report.server() instanceof ObservedServer.Primary primary) {
      wal.addProperty("location", primary.flushed().value());
      node.add("xlog", wal);
    } else if (report.server() instanceof ObservedServer.Standby standby) {
      wal.addProperty("received_location", standby.end().lsn().value());
      wal.addProperty("replayed_location", standby.replayed().value());
      queried.ifPresent(row -> wal.add("replayed_timestamp", row.get("replayed_timestamp")));
      copy(queried, wal, "paused");
      node.add("xlog", wal);
      if (standby.getsWal()) {
        node.addProperty(
            "replication_state", standby.receiving() ? "streaming" : "in archive recovery");
      }
      // Both flags are set together, because a synchronous standby passes both /sync and /quorum.
      addFlag(node, "sync_standby", checks.isSynchronous(true));
      addFlag(node, "quorum_standby", checks.isSynchronous(true));
    }
  }

  private static String nameState(AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Primary _, ObservedServer.Standby _ -> "running";
      case ObservedServer.Unresponsive _ -> report.facts().isStopping() ? "stopping" : "unknown";
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ -> "stopped";
    };
  }

  private static String nameRole(PatroniChecks checks) {
    return switch (checks.report().server()) {
      case ObservedServer.Primary _ -> "primary";
      case ObservedServer.Standby _ -> checks.isStandbyLeader() ? "standby_leader" : "replica";
      case ObservedServer.Unresponsive _, ObservedServer.Down _ ->
          checks.report().memory().goal().asPrimary().isPresent() ? "primary" : "replica";
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> "uninitialized";
    };
  }

  private static void addCluster(JsonObject node, PatroniChecks checks) {
    AgentMemory memory = checks.report().memory();
    boolean expectsNoPrimary =
        memory.isObserving()
            || checks.isStandbyLeader()
            || memory.goal() instanceof Goal.FollowStandbyLeader;
    addFlag(node, "pause", memory.isPassive());
    addFlag(
        node,
        "cluster_unlocked",
        checks
            .nodeStatus()
            .filter(said -> !said.getLeaderDown())
            .filter(said -> expectsNoPrimary || !said.getPrimary().isEmpty())
            .isEmpty());
  }

  static void addSite(JsonObject to, String zone) {
    if (!zone.isEmpty()) {
      to.addProperty("site", zone);
    }
  }

  static JsonObject describeTags(NodeSettings settings) {
    JsonObject tags = new JsonObject();
    addFlag(tags, "nofailover", settings.promotion() == PromotionPriority.MUST_NOT);
    addFlag(tags, "noloadbalance", !settings.reads());
    addFlag(tags, "nosync", !settings.acknowledge());
    addFlag(tags, "clonefrom", settings.cloneSource());
    settings.upstream().ifPresent(from -> tags.addProperty("replicatefrom", from.name()));
    if (!settings.zone().isEmpty()) {
      tags.addProperty("zone", settings.zone());
    }
    return tags;
  }

  static boolean needsRestart(ServerDetails details) {
    return has(details, ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING);
  }

  private static boolean has(ServerDetails details, ServerFindingKind kind) {
    return details.getFindingsList().stream().anyMatch(finding -> finding.getKind() == kind);
  }

  /** Patroni leaves out a flag that is false, and some tools only look for its key. */
  static void addFlag(JsonObject to, String key, boolean isSet) {
    if (isSet) {
      to.addProperty(key, true);
    }
  }

  private static void copy(Optional<JsonObject> from, JsonObject to, String... keys) {
    for (String key : keys) {
      from.map(row -> row.get(key))
          .filter(value -> !value.isJsonNull())
          .ifPresent(value -> to.add(key, value));
    }
  }
}
