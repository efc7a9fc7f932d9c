package dev.primacy.pooler.haproxy;

import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.pooler.BackgroundCheck;
import dev.primacy.pooler.Pooler;
import dev.primacy.pooler.PoolerAdapter;
import dev.primacy.pooler.PoolerHost;
import dev.primacy.pooler.PublishedAddress;
import dev.primacy.pooler.haproxy.HaProxyConsole.Row;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches one backend of HAProxy to a new primary at once, and keeps it there while the primary's
 * agent is away. It only sets the result of the health checks, through HAProxy's runtime API. So
 * the checks correct it if the adapter has ended, or reaches no manager. Servers that are no nodes
 * of the cluster, such as those of another site, are left to their checks. While the primary
 * changes, {@link HaProxyHold} lets new connections wait.
 */
public final class HaProxy implements Pooler {

  private static final Logger LOGGER = LoggerFactory.getLogger(HaProxy.class);
  // This threshold is longer than a stall of a host, and than the restart of an agent.
  private static final Duration UNANSWERED_THRESHOLD = Duration.ofSeconds(30);
  // This is longer than the health checks need to take a former primary out.
  private static final Duration HOLD_TIMEOUT = Duration.ofSeconds(30);
  private static final String READERS =
      "standbys"; // the section's name in the guide and the playbook
  private static final int MAX_UNREACHABLE_NODES = 16; // the managers limit the size of a report

  // The columns of `show servers state`, in version 1 of its format.
  private static final int NAME = 3;
  private static final int ADDRESS = 4;
  private static final int HOST_NAME = 17;
  private static final int PORT = 18;

  // These check results mean that the port is closed, TLS fails, or the answer is late or wrong.
  private static final String FAILURE_OF_AGENT = "L4CON|L[67](TOUT|RSP|STS)";

  private static final String UNANSWERED = "SOCKERR|L4CON|L[467]TOUT|L6RSP";

  // With `expect string`, a standby's correct answer also gives this result.
  private static final String NOT_UNDERSTOOD = "L7RSP";

  private final HaProxyConsole console;
  private final String backend;
  private final HaProxyHold hold;
  private final HaProxyFiles files;
  private final BackgroundCheck portCheck = new BackgroundCheck("pooler-port");
  private final PublishedAddress address = new PublishedAddress();
  private final PublishedAddress readerAddress = new PublishedAddress();
  private final Duration unansweredThreshold;
  private final Map<String, Deadline> unanswered = new TreeMap<>(); // by the server's name
  private long epoch;
  private boolean overrulesChecks;

  /**
   * @throws IOException if {@code backend} cannot be the name of one
   */
  public HaProxy(Path socket, String backend) throws IOException {
    this(socket, backend, UNANSWERED_THRESHOLD, HOLD_TIMEOUT);
  }

  /**
   * @param unansweredThreshold how long a node's health checks must fail before it is reported
   * @param holdTimeout how long new connections wait for a new primary at most
   */
  public HaProxy(Path socket, String backend, Duration unansweredThreshold, Duration holdTimeout)
      throws IOException {
    this.unansweredThreshold = unansweredThreshold;
    if (!backend.matches("[\\w.:-]+")) {
      throw new IOException("'" + backend + "' is not the name of a backend");
    }
    this.console = new HaProxyConsole(socket);
    this.backend = backend;
    this.hold = new HaProxyHold(console, backend, holdTimeout);
    this.files = new HaProxyFiles(console);
  }

  @Override
  public PoolerReport applyInstruction(PoolerInstruction newest) throws IOException {
    // Query HAProxy even if the primary is unchanged, to notice when HAProxy has ended.
    List<String[]> servers = listServers(backend);
    if (servers.isEmpty()) {
      throw new IOException(
          "HAProxy shows no backend %s with servers; check --backend".formatted(backend));
    }
    TopologyPrimary primary = newest.getTopology().getPrimary();
    if (HaProxyHold.isPrimaryChanging(newest.getTopology())) {
      epoch = 0; // the hold may take this primary out, and the change may still be cancelled
    } else if (primary.getCertain() && newest.getTopology().getEpoch() > epoch) {
      switchTo(newest.getTopology(), servers);
      epoch = newest.getTopology().getEpoch();
    } else if (primary.getCertain()
        && newest.getMayKeepPrimary()
        && !hasOtherWriter(newest.getTopology(), servers)) {
      keepUp(findServer(primary, servers));
    }
    hold.follow(newest, findServerOf(primary, servers));
    files.refresh();
    return buildReport(newest.getTopology(), servers);
  }

  private PoolerReport buildReport(Topology topology, List<String[]> servers) throws IOException {
    List<Row> rows = console.listRows(backend);
    List<Row> readers = listReaderRows(topology);
    PoolerReport.Builder report =
        PoolerReport.newBuilder()
            .setPausedFor(hold.switchover())
            .addWarnings(files.describeSwitchoverCost(backend))
            .setProgram("haproxy")
            .setAddress(address.poll(listPorts(rows), topology))
            .setReaderAddress(readerAddress.poll(listPorts(readers), topology))
            .setClients(countClients(rows) + countClients(readers))
            .putAllUnreachableNodes(findUnreachableNodes(topology, servers, rows));
    TopologyPrimary primary = topology.getPrimary();
    Optional<String> disabled =
        primary.getCertain() ? findDisabled(rows, findServer(primary, servers)) : Optional.empty();
    List<String> backends = readers.isEmpty() ? List.of(backend) : List.of(backend, READERS);
    return PoolerAdapter.addProblem(
        report,
        disabled.or(() -> files.findMissingLimits(backends)),
        portCheck.poll(() -> findClosedPort(rows)));
  }

  /** Another cluster behind the same HAProxy may own the section for readers. */
  private List<Row> listReaderRows(Topology topology) throws IOException {
    return listServers(READERS).stream().anyMatch(server -> isNodeOf(topology, server))
        ? console.listRows(READERS)
        : List.of();
  }

  private static int countClients(List<Row> rows) {
    // The frontend also counts clients that wait, but it may be a section of its own.
    return rows.stream().mapToInt(Row::connections).max().orElse(0);
  }

  /** Returns why HAProxy could not lead its clients to a node, by the node's name. */
  private Map<String, String> findUnreachableNodes(
      Topology topology, List<String[]> servers, List<Row> rows) {
    Map<String, String> reasons = new TreeMap<>();
    for (TopologyNode node : topology.getNodesList()) {
      Optional<String[]> server = servers.stream().filter(each -> isFor(each, node)).findFirst();
      Optional<String> reason =
          server.isEmpty()
              ? Optional.of("backend %s has no server for it".formatted(backend))
              : rows.stream()
                  .filter(row -> row.name().equals(server.get()[NAME]))
                  .findFirst()
                  .flatMap(row ->
                      findObstacle(row, node.getName().equals(topology.getPrimary().getNode())));
      if (reason.isPresent() && reasons.size() < MAX_UNREACHABLE_NODES) {
        reasons.put(node.getName(), reason.get());
      }
    }
    return reasons;
  }

  private Optional<String> findObstacle(Row row, boolean isPrimary) {
    String name = row.name();
    String server = "server %s/%s".formatted(backend, name);
    String check = row.lastCheck();
    if (!check.matches(UNANSWERED) && !(isPrimary && check.matches(NOT_UNDERSTOOD))) {
      unanswered.remove(name);
    } else if (unanswered
        .computeIfAbsent(name, _ -> Deadline.after(unansweredThreshold))
        .hasPassed()) {
      return Optional.of(
          "the health check of %s (%s) gets no answer (%s)"
              .formatted(server, row.address(), check));
    }
    if (isPrimary) {
      return Optional.empty(); // findDisabled reports the rest, with the exact command
    } else if (row.status().matches("(MAINT|DRAIN).*")) {
      return Optional.of("%s is in the state %s".formatted(server, row.status()));
    }
    return row.hasNoWeight() ? Optional.of(server + " has weight 0") : Optional.empty();
  }

  /** Finds what an operator has taken out of service. No health check brings that back. */
  private Optional<String> findDisabled(List<Row> rows, String primary) {
    return rows.stream()
        .flatMap(row -> findEnablingCommand(row, primary).stream())
        .map(command ->
            "HAProxy is set to give %s no new clients; send to HAProxy's socket: %s"
                .formatted(primary, command))
        .findFirst();
  }

  private Optional<String> findEnablingCommand(Row row, String primary) {
    if (row.isFrontend() && row.status().matches("STOP|PAUSED")) {
      return Optional.of("enable frontend " + backend);
    } else if (row.name().equals(primary) && row.hasNoWeight()) {
      return Optional.of("set weight %s/%s 1".formatted(backend, primary));
    } else if (row.name().equals(primary) && row.status().matches("(MAINT|DRAIN).*")) {
      return Optional.of("set server %s/%s state ready".formatted(backend, primary));
    }
    return Optional.empty();
  }

  private List<Address> listPorts(List<Row> rows) {
    List<Address> shown = listShownPorts(rows);
    return shown.isEmpty() && !rows.isEmpty()
        ? files
            .findConfiguration()
            .map(read -> read.listPorts(rows.getFirst().section()))
            .orElse(shown)
        : shown;
  }

  private static List<Address> listShownPorts(List<Row> rows) {
    return rows.stream().flatMap(row -> row.findBoundAddress().stream()).toList();
  }

  private static Optional<String> findClosedPort(List<Row> rows) {
    return listShownPorts(rows).stream()
        .flatMap(address -> PoolerHost.findClosedPort(address.host(), address.port()).stream())
        .findFirst();
  }

  private List<String[]> listServers(String section) throws IOException {
    return console
        .query("show servers state " + section)
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split(" ", -1))
        .filter(columns -> columns.length > PORT)
        .toList();
  }

  private void switchTo(Topology topology, List<String[]> servers) throws IOException {
    TopologyPrimary primary = topology.getPrimary();
    String next = findServer(primary, servers);
    for (String[] server : servers) {
      if (!server[NAME].equals(next) && isNodeOf(topology, server)) {
        console.execute("set server %s/%s health down".formatted(backend, server[NAME]));
        console.execute("shutdown sessions server %s/%s".formatted(backend, server[NAME]));
      }
    }
    if (hasOtherWriter(topology, servers)) {
      LOGGER.warn(
          "a server of another site passes HAProxy's health check, so only the checks decide whether {} gets clients; see: primacy check",
          next);
      return;
    }
    console.execute("set server %s/%s health up".formatted(backend, next));
    LOGGER.info("HAProxy leads to {}", primary.getAddress());
  }

  /**
   * Whether a server outside this cluster passes the backend's health check. The managers may not
   * know that another site has replaced their site, but HAProxy sees both sites.
   */
  private boolean hasOtherWriter(Topology topology, List<String[]> servers) throws IOException {
    String primary = findServer(topology.getPrimary(), servers);
    List<String> others =
        servers.stream()
            .filter(server -> !server[NAME].equals(primary) && !isNodeOf(topology, server))
            .map(server -> server[NAME])
            .toList();
    return !others.isEmpty()
        && listServersWith(Row::hasPassedCheck).stream().anyMatch(others::contains);
  }

  private static boolean isNodeOf(Topology topology, String[] server) {
    return topology.getNodesList().stream().anyMatch(node -> isFor(server, node));
  }

  private static boolean isFor(String[] server, TopologyNode node) {
    return server[NAME].equals(node.getName())
        || Address.parse(node.getAddress()).filter(at -> isAt(server, at)).isPresent();
  }

  private List<String> listServersWith(Predicate<Row> check) throws IOException {
    return console.listRows(backend).stream()
        .filter(row -> row.isServer() && check.test(row))
        .map(Row::name)
        .toList();
  }

  /**
   * Lets HAProxy forget the primary's failed checks. Otherwise a slow restart of its agent would
   * cut all clients of a healthy primary. A host that HAProxy cannot reach at all is left to the
   * checks, because its clients would hang.
   */
  private void keepUp(String server) throws IOException {
    boolean fails =
        listServersWith(row -> row.lastCheck().matches(FAILURE_OF_AGENT)).contains(server);
    if (fails) {
      console.execute("set server %s/%s health up".formatted(backend, server));
    }
    if (fails && !overrulesChecks) {
      LOGGER.info(
          "{} fails HAProxy's health check, but keeps its clients, because the managers confirm it as primary",
          server);
    }
    overrulesChecks = fails;
  }

  private String findServer(TopologyPrimary primary, List<String[]> servers) throws IOException {
    Address at = PoolerAdapter.parseAddress(primary);
    return findServerOf(primary, servers)
        .orElseThrow(() ->
            new IOException(
                "backend %s has no server with the name %s or the address %s"
                    .formatted(backend, primary.getNode(), at)));
  }

  private static Optional<String> findServerOf(TopologyPrimary primary, List<String[]> servers) {
    TopologyNode node =
        TopologyNode.newBuilder()
            .setName(primary.getNode())
            .setAddress(primary.getAddress())
            .build();
    return servers.stream()
        .filter(server -> isFor(server, node))
        .map(server -> server[NAME])
        .findFirst();
  }

  private static boolean isAt(String[] server, Address address) {
    return List.of(server[ADDRESS], server[HOST_NAME]).contains(address.host())
        && server[PORT].equals(Integer.toString(address.port()));
  }

  @Override
  public void releaseClients() {
    // HAProxy ends a hold by itself, once its checks have had time to find the primary.
  }

  @Override
  public boolean wouldStartWith(TopologyPrimary primary) {
    return true; // its health checks find the primary
  }

  @Override
  public boolean hasClientsToHold() {
    return false; // its open connections are cut anyway, so it never prevents a switchover
  }
}
