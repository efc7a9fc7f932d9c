package dev.primacy.monitor.client;

import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.id.Address;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.HostNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds out when an application last logged in from another host. PostgreSQL counts no logins by
 * address, so this polls its sessions, and only while a manager asks for that.
 */
final class ApplicationLogins implements AutoCloseable {

  private static final String LOOPBACK = "lo";
  private static final Duration RUN_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  // A session of a client without a pool may last only milliseconds.
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(25);
  // One login is enough at a separate address, whose firewall may then stay for good.
  private static final Duration SHORT_POLLING_TIMEOUT = Duration.ofMinutes(1);

  // A firewall that shuts the applications out may still admit administrators, monitoring and
  // replication. Superusers count as members of every role.
  private static final String NEWEST_BY_HOST =
      """
      select host(client_addr), (extract(epoch from now() - max(backend_start)) * 1000)::bigint
      from pg_stat_get_activity(null) join pg_roles r on r.oid = usesysid
      where backend_type = 'client backend' and client_addr is not null
        and not rolreplication and not pg_has_role(r.oid, 'pg_read_all_stats', 'member')
      group by 1 order by 2 limit 100
      """;

  private record Login(InetAddress client, long millisAgo) {}

  private final Supplier<LocalServerSettings> settings;
  private final HostNames names = new HostNames();
  private final BackgroundTask task = BackgroundTask.create("application-logins");
  private volatile ReportsReceived request = ReportsReceived.getDefaultInstance();
  private volatile Deadline requested = Deadline.after(Duration.ZERO);
  private volatile Deadline urgent = Deadline.after(Duration.ZERO);
  private volatile Optional<MonoTime> admittedAt = Optional.empty();

  ApplicationLogins(Supplier<LocalServerSettings> settings) {
    this.settings = settings;
  }

  /** A request holds for a while, because the managers may disagree. */
  void onConfirmation(ReportsReceived confirmation) {
    // The name server may be out of reach too when the addresses are needed.
    listNodes(confirmation).forEach(names::prefetchIfUnknown);
    if (confirmation.getWatchLogins()) {
      if (requested.hasPassed()) {
        urgent = Deadline.after(SHORT_POLLING_TIMEOUT);
      }
      request = confirmation;
      requested = Deadline.after(RUN_TIMEOUT);
    }
  }

  /** Returns the last login that was seen, on the report's clock, and polls if that is due. */
  Optional<MonoTime> observe(AgentReport report) {
    if (!requested.hasPassed()) {
      long began = System.nanoTime();
      task.start(INTERVAL, () -> poll(report, began));
    }
    return admittedAt;
  }

  private void poll(AgentReport report, long began) {
    boolean isSeparate =
        !report.settings().address().equals(report.settings().replicationAddress());
    List<InetAddress> nodes = resolve(listNodes(request));
    List<InetAddress> forReplication =
        resolve(
            Address.parse(report.settings().replicationAddress()).filter(_ -> isSeparate).stream());
    List<InetAddress> forClients = resolve(Address.parse(report.settings().address()).stream());
    Deadline end = Deadline.after(RUN_TIMEOUT);
    Duration pause;
    try (SuperuserSession session = SuperuserSession.openForPolls(settings.get(), RUN_TIMEOUT)) {
      do {
        MonoTime now = report.asked().plus(Duration.ofNanos(System.nanoTime() - began));
        Optional<Login> newest = findNewest(session, nodes, forClients, forReplication);
        newest
            .map(login -> now.minusMillis(login.millisAgo()))
            .filter(at -> admittedAt.filter(at::isBefore).isEmpty())
            .ifPresent(at -> admittedAt = Optional.of(at));
        boolean isRecent =
            newest.filter(login -> login.millisAgo() < INTERVAL.toMillis()).isPresent();
        pause = isRecent || (isSeparate && urgent.hasPassed()) ? INTERVAL : SHORT_INTERVAL;
      } while (end.sleep(pause));
    } catch (SQLException e) {
      // The client probe reports a server that admits no session.
    }
  }

  private static Optional<Login> findNewest(
      SuperuserSession session,
      List<InetAddress> nodes,
      List<InetAddress> forClients,
      List<InetAddress> forReplication)
      throws SQLException {
    for (Login login :
        session.query(
            NEWEST_BY_HOST,
            row -> new Login(InetAddress.ofLiteral(row.getString(1)), row.getLong(2)))) {
      // Connecting sends nothing. It shows which of this host's addresses faces the client.
      try (DatagramSocket route = new DatagramSocket()) {
        route.connect(new InetSocketAddress(login.client(), 1));
        InetAddress own = route.getLocalAddress();
        if (!own.equals(login.client())
            && !forReplication.contains(own)
            && !nodes.contains(login.client())
            && isOnClientsInterface(listInterfaces(List.of(own)), listInterfaces(forClients))) {
          return Optional.of(login);
        }
      } catch (SocketException e) {
        // No route leads to that client any more.
      }
    }
    return Optional.empty();
  }

  /**
   * A login over another interface, such as a container's bridge, says nothing about the clients'
   * network. Each interface counts if none has the address for clients, as behind NAT, or if only
   * the loopback interface has it, as with some /etc/hosts.
   */
  static boolean isOnClientsInterface(List<String> ofLogin, List<String> ofClients) {
    List<String> facing = ofClients.stream().filter(name -> !name.equals(LOOPBACK)).toList();
    return facing.isEmpty() || ofLogin.stream().anyMatch(facing::contains);
  }

  private static List<String> listInterfaces(List<InetAddress> addresses) throws SocketException {
    List<String> names = new ArrayList<>();
    for (InetAddress address : addresses) {
      Optional.ofNullable(NetworkInterface.getByInetAddress(address))
          .ifPresent(found -> names.add(found.getName()));
    }
    return names;
  }

  private static Stream<Address> listNodes(ReportsReceived from) {
    return Stream.of(from.getClientAddressesMap(), from.getReplicationAddressesMap())
        .flatMap(addresses -> addresses.values().stream())
        .flatMap(text -> Address.parse(text).stream());
  }

  private List<InetAddress> resolve(Stream<Address> addresses) {
    return addresses
        .flatMap(address -> names.getCachedAndRefresh(address).stream())
        .map(ip -> InetAddress.ofLiteral(ip.host()))
        .toList();
  }

  @Override
  public void close() {
    task.cancel();
  }
}
