package dev.primacy.agent.clients.health;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

  private static final Pattern BYTES = Pattern.compile("(\\d{1,18}) ?(B|kB|MB|GB|TB|)");
  private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB");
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
    Map<String, String> query = new TreeMap<>();
    for (String pair : Objects.requireNonNullElse(request.getQuery(), "").split("&", -1)) {
      String[] parts = pair.split("=", 2);
      query.put(parts[0], parts.length == 2 ? parts[1] : "");
    }
    Check check = findCheck(request);
    return check != null && check.passes(this, query);
  }

  private static @Nullable Check findCheck(URI request) {
    return switch (readPath(request)) {
      case "", "primary", "master", "read-write" -> (node, _) -> node.isPrimary();
      case "leader" -> (node, _) -> node.isStandbyLeader() || node.isPrimary();
      case "standby-leader", "standby_leader" -> (node, _) -> node.isStandbyLeader();
      case "replica" -> (node, query) -> node.isReplica(query);
      case "read-only" ->
          (node, query) -> node.isReplica(query) || node.isStandbyLeader() || node.isPrimary();
      case "sync", "synchronous", "quorum" ->
          (node, query) -> node.isReplica(query) && node.isSynchronous(true);
      case "async", "asynchronous" ->
          (node, query) -> node.isReplica(query) && node.isSynchronous(false);
      case "read-only-sync", "read-only-synchronous", "read-only-quorum" ->
          (node, query) ->
              (node.isReplica(query) && node.isSynchronous(true))
                  || node.isStandbyLeader()
                  || node.isPrimary();
      case "health" ->
          (node, _) ->
              node.report.server() instanceof ObservedServer.Primary
                  || node.report.server() instanceof ObservedServer.Standby;
      case "liveness" -> (_, _) -> true;
      case "readiness" ->
          (node, query) -> node.isReady(query) || node.isStandbyLeader() || node.isPrimary();
      default -> null;
    };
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
        && query.entrySet().stream()
            .allMatch(filter -> matchesFilter(standby, filter.getKey(), filter.getValue()));
  }

  private boolean matchesFilter(ObservedServer.Standby standby, String filter, String value) {
    return switch (filter) {
      case "lag" -> lagsAtMost(standby, value, true);
      case "replication_state" -> value.equals("streaming") && writeLag(standby).isPresent();
      case "tag_zone" -> value.equals(report.settings().zone());
      default -> !filter.startsWith("tag_");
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
    Matcher bytes = BYTES.matcher(limit);
    Optional<Long> toArrive = writeLag(standby);
    long toReplay = withReplay ? standby.end().lsn().bytesSince(standby.replayed()) : 0;
    return toArrive.isPresent()
        && bytes.matches()
        && toArrive.get() + toReplay
            <= Long.parseLong(bytes.group(1))
                * Math.pow(1024, Math.max(0, UNITS.indexOf(bytes.group(2))));
  }
}
