package dev.primacy.agent.clients.health;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.units.Units;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers the health checks that load balancers know from Patroni, with Patroni's meaning
 * (docs/reference/http.md).
 *
 * @param nodeStatus what the managers say about this node; empty while they are silent
 * @param isCurrent whether the primary of an epoch was not replaced; this may take a moment
 */
record PatroniChecks(
    AgentReport report, Optional<NodeStanding> nodeStatus, Predicate<Epoch> isCurrent) {

  private static final String TAG = "tag_";
  // Patroni's default for maximum_lag_on_failover.
  private static final String READY_LAG = "1MB";

  private interface Check {
    boolean passes(PatroniChecks node, Map<String, String> query);
  }

  static String readPath(URI request) {
    return request.getPath().replaceAll("^/|/$", "");
  }

  static boolean isCheck(URI request) {
    return findCheck(request) != null;
  }

  /** Whether the request asks about the server, and not about the agent. */
  static boolean isRoleCheck(URI request) {
    return isCheck(request) && !readPath(request).equals("liveness");
  }

  /** Returns whether the answer is 200. An unreadable filter gets 503. */
  boolean passes(URI request) {
    Map<String, String> query = readQuery(request);
    Check check = findCheck(request);
    return check != null && check.passes(this, query);
  }

  /** As in Patroni, an empty filter is none, and the first of two counts. */
  private static Map<String, String> readQuery(URI request) {
    Map<String, String> query = new TreeMap<>();
    for (String pair : Objects.requireNonNullElse(request.getRawQuery(), "").split("&", -1)) {
      String[] parts = URLDecoder.decode(pair, StandardCharsets.UTF_8).split("=", 2);
      if (parts.length == 2 && !parts[1].isEmpty()) {
        query.putIfAbsent(parts[0], parts[1]);
      }
    }
    return query;
  }

  private static @Nullable Check findCheck(URI request) {
    return switch (readPath(request)) {
      case "", "primary", "master", "read-write" -> (node, _) -> node.isPrimary();
      case "leader" -> (node, _) -> node.isStandbyLeader() || node.isPrimary();
      case "standby-leader", "standby_leader" -> (node, _) -> node.isStandbyLeader();
      case "replica" -> (node, query) -> node.isReplica(query);
      case "read-only" -> (node, query) -> node.isReplica(query) || node.isLeader(query);
      case "sync", "synchronous", "quorum" ->
          (node, query) -> node.isReplica(query) && node.isSynchronous(true);
      case "async", "asynchronous" ->
          (node, query) -> node.isReplica(query) && node.isSynchronous(false);
      case "read-only-sync", "read-only-synchronous", "read-only-quorum" ->
          (node, query) ->
              (node.isReplica(query) && node.isSynchronous(true)) || node.isLeader(query);
      case "health" ->
          (node, query) ->
              node.hasTags(query)
                  && (node.report.server() instanceof ObservedServer.Primary
                      || node.report.server() instanceof ObservedServer.Standby);
      case "liveness" -> (_, _) -> true;
      case "readiness" ->
          (node, query) -> node.isReady(query) || node.isStandbyLeader() || node.isPrimary();
      default -> null;
    };
  }

  private boolean isLeader(Map<String, String> query) {
    return hasTags(query) && (isStandbyLeader() || isPrimary());
  }

  private boolean hasTags(Map<String, String> query) {
    JsonObject tags = PatroniNode.describeTags(report.settings());
    return query.entrySet().stream()
        .filter(filter -> filter.getKey().startsWith(TAG))
        .allMatch(filter -> {
          JsonElement own = tags.get(filter.getKey().substring(TAG.length()));
          return own != null && own.getAsString().equals(filter.getValue());
        });
  }

  private boolean isPrimary() {
    // A busy primary may miss one of its agent's checks.
    boolean runs =
        report.server() instanceof ObservedServer.Primary
            || report.server() instanceof ObservedServer.Unresponsive;
    return runs && goal().mayServeWrites() && isCurrent.test(report.memory().accepted().epoch());
  }

  private Goal goal() {
    return report.memory().goal();
  }

  /** Whether the server may still run as a primary, but must get no writes. */
  static boolean isFenced(AgentReport report) {
    Goal goal = report.memory().goal();
    return goal.stopsServer()
        || (report.server() instanceof ObservedServer.Primary && !goal.mayServeWrites());
  }

  boolean isStandbyLeader() {
    return report.server() instanceof ObservedServer.Standby standby
        && (goal() instanceof Goal.FollowSource
            || (report.memory().isPassive()
                && goal().mayServeReads()
                && standby.upstream().filter(this::isOfOtherSite).isPresent()));
  }

  /**
   * An observed server has another tool's application name, and any of them may read an archive.
   */
  private boolean isOfOtherSite(ObservedServer.Upstream upstream) {
    return (goal().servesByRealRole() ? upstream.isSource() : upstream.isOtherSite())
        || report.facts().source().stream()
            .flatMap(source -> source.servers().stream())
            .anyMatch(server -> server.address().equals(upstream.address()));
  }

  /** Whether this is a standby with a known lag. */
  boolean isStreaming() {
    return report.server() instanceof ObservedServer.Standby standby
        && writeLag(standby).isPresent();
  }

  boolean isSynchronous(boolean wanted) {
    return nodeStatus.filter(s -> s.getSyncStandby() == wanted).isPresent();
  }

  boolean mayServeReads() {
    return goal().mayServeReads() && report.settings().reads();
  }

  private boolean isReplica(Map<String, String> query) {
    return report.server() instanceof ObservedServer.Standby standby
        && mayServeReads()
        && !isStandbyLeader()
        && hasTags(query)
        && query.entrySet().stream()
            .allMatch(filter -> matchesFilter(standby, filter.getKey(), filter.getValue()));
  }

  private boolean matchesFilter(ObservedServer.Standby standby, String filter, String value) {
    return switch (filter) {
      case "lag" -> lagsAtMost(standby, value, true);
      case "replication_state" ->
          value.equals("streaming")
              ? writeLag(standby).isPresent()
              : value.equals("in archive recovery") && standby.getsWal() && !standby.receiving();
      default -> true;
    };
  }

  private boolean isReady(Map<String, String> query) {
    return report.server() instanceof ObservedServer.Standby standby
        && !goal().isOutOfService()
        && lagsAtMost(
            standby, query.getOrDefault("lag", READY_LAG), !"write".equals(query.get("mode")));
  }

  /**
   * Returns how much WAL has yet to arrive. Only the current primary knows that: a WAL receiver
   * also runs while it is refused, or waits for a primary that was replaced.
   */
  private Optional<Long> writeLag(ObservedServer.Standby standby) {
    if (!standby.receiving() || standby.lacksWal()) {
      return Optional.empty();
    }
    return nodeStatus
        .filter(s -> s.getEpoch() == report.memory().accepted().epoch().number())
        .filter(NodeStanding::hasWriteLagBytes)
        .map(NodeStanding::getWriteLagBytes);
  }

  /** An unknown lag meets no limit. */
  private boolean lagsAtMost(ObservedServer.Standby standby, String limit, boolean withReplay) {
    Optional<Long> toArrive = writeLag(standby);
    long toReplay = withReplay ? standby.end().lsn().bytesSince(standby.replayed()) : 0;
    return toArrive.isPresent()
        && Units.parseSize(limit).filter(max -> toArrive.get() + toReplay <= max).isPresent();
  }
}
