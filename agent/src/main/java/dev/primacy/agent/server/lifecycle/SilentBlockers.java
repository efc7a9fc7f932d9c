package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.os.linux.Sockets;
import dev.primacy.os.linux.Sockets.TcpConnection;
import dev.primacy.os.linux.Sockets.Unanswered;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Terminates the sessions of lost clients if live clients wait for their locks. The other sessions
 * of silent clients stay, because an outage may pass, and a client would not hear of the end.
 */
public final class SilentBlockers implements Resource<Boolean, RepairPlan.Repair> {

  private static final Logger LOGGER = LoggerFactory.getLogger(SilentBlockers.class);
  // The fourth keepalive is sent after 10 s of silence. The fifth retransmission is sent after 6 s,
  // and the sixth only after 13 s, so the age of the statement makes up the difference.
  private static final int MIN_PROBES = 4;
  private static final int MIN_RETRANSMISSIONS = 5;

  // These functions cost much less than pg_stat_activity (see ActivityViews).
  private static final String CLIENTS_IF_ANY_WAITS =
      """
      select pg_stat_get_backend_pid(id), pg_stat_get_backend_start(id),
        host(pg_stat_get_backend_client_addr(id)), pg_stat_get_backend_client_port(id),
        (pg_stat_get_backend_activity_start(id) > now() - interval '10 s') is true
      from pg_stat_get_backend_idset() id
      where pg_stat_get_backend_client_port(id) > 0 and exists (
        select from pg_stat_get_backend_idset() other
        where case when pg_stat_get_backend_xact_start(other) is not null
            or pg_stat_get_backend_activity_start(other) is null
          then pg_stat_get_backend_wait_event_type(other) = 'Lock' end)
      """;

  // A client with any unanswered packet does not count as live: one outage silences all clients,
  // but they reach the limit seconds apart.
  // pg_blocking_pids is slow in a long queue, so the last live waiter stands for the others.
  // The heirs wait for a blocker too. They would take over its row one by one, a round for each.
  // The end of a queue comes first, so that no session gets its lock and commits while it is ended.
  private static final String BLOCKERS =
      """
      with recursive silent(pid) as (select unnest(?::int[])),
        waiting as (select * from pg_locks where not granted),
        live as (
          select (array_agg(pid order by waitstart desc))[1] as pid from waiting
          where pid <> all(?::int[])
          group by locktype, database, relation, page, tuple, virtualxid, transactionid::text,
            classid, objid, objsubid, mode),
        waits as materialized (
          select pid, unnest(pg_blocking_pids(pid)) as blocker from waiting join silent using (pid)),
        blockers(pid) as (
          select s.pid from live, unnest(pg_blocking_pids(live.pid)) b join silent s on s.pid = b
          union select s.pid from blockers join waits using (pid) join silent s on s.pid = blocker),
        with_heirs(pid) as (
          select pid from blockers
          union select w.pid from with_heirs h join waits w on w.blocker = h.pid)
      select pid from with_heirs left join waiting using (pid) order by waitstart desc nulls last
      """;

  // Terminating a commit that waits for a standby would show its rows before a standby has them.
  // Other agents log in with the replication role.
  private static final String TERMINATE =
      """
      select pg_terminate_backend(pid) from pg_stat_get_activity(?)
      where backend_start = ? and backend_type = 'client backend'
        and wait_event is distinct from 'SyncRep' and pg_get_userbyid(usesysid) <> ?
      """;

  private record Client(
      int pid, OffsetDateTime start, TcpConnection connection, boolean hasRecentStatement) {

    boolean isSilent(Unanswered packets) {
      return packets.probes() >= MIN_PROBES
          || (packets.retransmissions() >= MIN_RETRANSMISSIONS && !hasRecentStatement);
    }
  }

  private record Silence(List<Integer> unanswered, SortedMap<Integer, Client> silent) {}

  private final LocalInstance instance;
  private volatile List<Client> clients = List.of(); // empty unless a session waits for a lock

  public SilentBlockers(LocalInstance instance) {
    this.instance = instance;
  }

  /** Only the cheap first step runs in the agent's loop, so that it needs no session of its own. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(RepairPlan.SILENT_BLOCKERS::schedule, _ -> listClients());
    reconciliation.add(RepairPlan.SILENT_BLOCKERS, this, new TaskWorker("silent-blockers"));
  }

  private void listClients() throws IOException {
    try {
      clients = instance.session().query(CLIENTS_IF_ANY_WAITS, this::readClient);
    } catch (SQLException e) {
      clients = List.of(); // the observation reports a server that does not answer
    }
  }

  private Client readClient(ResultSet row) throws SQLException {
    var peer = new InetSocketAddress(InetAddress.ofLiteral(row.getString(3)), row.getInt(4));
    var connection = new TcpConnection(instance.config().listen().port(), peer);
    return new Client(
        row.getInt(1), row.getObject(2, OffsetDateTime.class), connection, row.getBoolean(5));
  }

  @Override
  public Boolean read(Turn turn) {
    return !readSilence().silent().isEmpty();
  }

  private Silence readSilence() {
    List<Client> all = clients;
    Map<TcpConnection, Unanswered> packets =
        Sockets.readUnanswered(all.stream().map(Client::connection).toList());
    List<Client> unanswered =
        all.stream().filter(client -> packets.containsKey(client.connection())).toList();
    SortedMap<Integer, Client> silent = new TreeMap<>();
    unanswered.stream()
        .filter(each -> each.isSilent(Objects.requireNonNull(packets.get(each.connection()))))
        .forEach(each -> silent.put(each.pid(), each));
    return new Silence(unanswered.stream().map(Client::pid).toList(), silent);
  }

  @Override
  public void apply(RepairPlan.Repair repair) throws SQLException {
    try (SuperuserSession session =
        SuperuserSession.openForPolls(instance.config(), instance.config().times().busyTimeout())) {
      // It is read again, because the answer to the last packet may have been on its way.
      Silence silence = readSilence();
      List<Integer> blockers =
          Queries.queryAll(
              session.connection(),
              BLOCKERS,
              row -> row.getInt(1),
              toArray(silence.silent().keySet()),
              toArray(silence.unanswered()));
      for (int pid : blockers) {
        terminate(session.connection(), Objects.requireNonNull(silence.silent().get(pid)));
      }
    }
  }

  private static int[] toArray(Collection<Integer> pids) {
    return pids.stream().mapToInt(Integer::intValue).toArray();
  }

  private void terminate(Connection connection, Client client) throws SQLException {
    String ownRole = instance.config().replication().user();
    if (Queries.queryAll(
            connection, TERMINATE, row -> row.getBoolean(1), client.pid(), client.start(), ownRole)
        .contains(true)) {
      InetSocketAddress peer = client.connection().peer();
      LOGGER.warn(
          "session {} is terminated and its transaction rolled back: it blocks other sessions, and its client at {} port {} does not answer",
          client.pid(),
          peer.getAddress().getHostAddress(),
          peer.getPort());
    }
  }
}
