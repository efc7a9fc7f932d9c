package dev.primacy.agent.clients.health;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.order.Goal;
import dev.primacy.monitor.AcknowledgedCommitProbe;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.wire.ReportMapper;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Answers health checks without an agent and without managers. A check passes only if it passes by
 * the agent's last report, and PostgreSQL confirms that role after the question.
 */
final class StandInChecks implements HttpHandler, AutoCloseable {

  // Longer than the agent's limit, because no manager vouches for a primary that is only busy.
  private static final Duration LIMIT = Duration.ofSeconds(4);
  private static final Duration INTERVAL = Duration.ofMillis(10);
  private static final String QUERY =
      """
      select pg_is_in_recovery(), current_setting('synchronous_standby_names') <> '',
        coalesce((select greatest(greatest(latest_end_lsn, flushed_lsn) - pg_last_wal_replay_lsn(), 0)
          from pg_stat_wal_receiver where status = 'streaming'), -1)\
      """;
  private static final String REPLIES =
      """
      select substring(application_name from '^(.*)_[0-9]+$'), max(reply_time)::text
      from %s w where application_name ~ '_[0-9]+$' and reply_time is not null group by 1\
      """
          .formatted(ActivityViews.REPLICATION);

  /** The lag is in bytes, and negative without a stream. */
  private record Server(boolean isInRecovery, boolean waitsForStandbys, long lag) {}

  private final AgentReport report;
  private final ReportsReceived confirmation;
  private final LocalServerSettings settings;
  private final AcknowledgedCommitProbe commits;
  private volatile long committedAt = System.nanoTime();
  private @Nullable SuperuserSession session;

  StandInChecks(StandInState state) {
    report = ReportMapper.read(state.report()).orElseThrow();
    confirmation = state.confirmation();
    settings = state.host().toSessionSettings();
    commits = new AcknowledgedCommitProbe(settings, begun -> committedAt = begun);
  }

  /** An observed server gets no test commit, and another tool may need its port. */
  Optional<Postmaster> findManagedServer() throws IOException {
    return Postmaster.of(settings.dataDir())
        .filter(server ->
            report.memory().managesServer()
                && server.incarnation() == report.facts().incarnation());
  }

  @Override
  public void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      boolean passes =
          PatroniApi.METHODS.contains(exchange.getRequestMethod())
              && passes(exchange.getRequestURI());
      byte[] body = "{\"agent\":\"not running\"}\n".getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/json");
      exchange.sendResponseHeaders(
          passes ? HttpURLConnection.HTTP_OK : HttpURLConnection.HTTP_UNAVAILABLE, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  boolean passes(URI request) {
    if (!PatroniChecks.isRoleCheck(request)) {
      return false;
    }
    try {
      Server now =
          query(QUERY, row -> new Server(row.getBoolean(1), row.getBoolean(2), row.getLong(3)))
              .getFirst();
      return now.isInRecovery() == (report.server() instanceof ObservedServer.Standby)
          && new PatroniChecks(report, findStanding(now), _ -> isCurrentPrimary(now))
              .passes(request);
    } catch (SQLException e) {
      return false;
    }
  }

  /** {@link PatroniChecks} adds the WAL that was not replayed at the last report. */
  private Optional<NodeStanding> findStanding(Server now) {
    NodeStanding.Builder standing = confirmation.getStanding().toBuilder();
    if (now.isInRecovery() && now.lag() < 0) {
      return Optional.empty(); // without a stream, it is no synchronous standby any more
    }
    if (now.lag() >= 0
        && standing.hasWriteLagBytes()
        && report.server() instanceof ObservedServer.Standby then) {
      standing.setWriteLagBytes(
          Math.max(0, now.lag() - then.end().lsn().bytesSince(then.replayed())));
    } else {
      standing.clearWriteLagBytes();
    }
    return Optional.of(standing.build()).filter(_ -> confirmation.hasStanding());
  }

  /**
   * An asynchronous primary acknowledges commits also after it was replaced, because no agent
   * enforces its lease. So each other node must reply to the commit, which shows that it is still a
   * standby.
   */
  private boolean isCurrentPrimary(Server now) {
    boolean isSynchronous =
        now.waitsForStandbys()
            && report.memory().goal().asPrimary().flatMap(Goal.BePrimary::lease).isEmpty();
    try {
      Map<String, String> before = isSynchronous ? Map.of() : readReplyTimes();
      if (!isSynchronous && !haveAllReplied(Map.of())) {
        return false;
      }
      long asked = System.nanoTime();
      commits.requestCommit();
      return Deadline.after(LIMIT)
          .await(
              INTERVAL,
              () -> committedAt - asked >= 0 && (isSynchronous || haveAllReplied(before)));
    } catch (SQLException | IOException e) {
      return false;
    }
  }

  private boolean haveAllReplied(Map<String, String> before) throws SQLException {
    Map<String, String> after = readReplyTimes();
    Set<String> nodes = confirmation.getReplicationAddressesMap().keySet();
    return !nodes.isEmpty()
        && nodes.stream()
            .filter(node -> !node.equals(report.node().name()))
            .allMatch(node -> after.containsKey(node) && !after.get(node).equals(before.get(node)));
  }

  private Map<String, String> readReplyTimes() throws SQLException {
    return query(REPLIES, row -> Map.entry(row.getString(1), row.getString(2))).stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private synchronized <T> List<T> query(String sql, SuperuserSession.Reader<T> reader)
      throws SQLException {
    SuperuserSession open =
        session == null ? SuperuserSession.openForPolls(settings, LIMIT) : session;
    session = open;
    try {
      return open.query(sql, reader);
    } finally {
      if (!open.isKept()) {
        open.close();
        session = null;
      }
    }
  }

  @Override
  public synchronized void close() {
    commits.close();
    if (session != null) {
      session.close();
    }
  }
}
