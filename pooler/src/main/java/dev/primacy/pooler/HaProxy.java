package dev.primacy.pooler;

import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches one backend of HAProxy to a new primary at once, and keeps it there while the primary's
 * agent is away. It only sets the result of the health checks, through HAProxy's runtime API. So
 * the checks correct it if the adapter has ended, or reaches no manager. Servers that are no nodes
 * of the cluster, such as those of another site, are left to their checks.
 */
public final class HaProxy implements Pooler {

  private static final Logger LOGGER = LoggerFactory.getLogger(HaProxy.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  // This threshold is longer than a stall of a host, and than the restart of an agent.
  private static final Duration UNANSWERED_THRESHOLD = Duration.ofSeconds(30);
  private static final int MAX_RESPONSE_BYTES = 1 << 20;
  private static final int MAX_UNREACHABLE_NODES = 16; // the managers limit the size of a report

  // The columns of `show servers state`, in version 1 of its format.
  private static final int NAME = 3;
  private static final int ADDRESS = 4;
  private static final int HOST_NAME = 17;
  private static final int PORT = 18;

  // The columns of `show stat`, which HAProxy never moves.
  private static final int STAT_NAME = 1;
  private static final int STAT_STATUS = 17;
  private static final int STAT_WEIGHT = 18;
  private static final int STAT_TYPE = 32;
  private static final int STAT_LAST_CHECK = 36;
  private static final int STAT_ADDRESS = 73;
  private static final String TYPE_LISTENER = "3";
  private static final int ONLY_SERVERS = 4;

  // These check results mean that the port is closed, TLS fails, or the answer is late or wrong.
  // HAProxy puts a star before the result while a check is running.
  private static final String FAILURE_OF_AGENT = "(\\* )?(L4CON|L[67](TOUT|RSP|STS))";

  private static final String PASSED = "(\\* )?L7OKC?";

  private static final String UNANSWERED = "(\\* )?(SOCKERR|L4CON|L[467]TOUT|L6RSP)";

  // With `expect string`, a standby's correct answer also gives this result.
  private static final String NOT_UNDERSTOOD = "(\\* )?L7RSP";

  private final Path socket;
  private final String backend;
  private final BackgroundCheck portCheck = new BackgroundCheck("pooler-port");
  private final Duration unansweredThreshold;
  private final Map<String, Deadline> unanswered = new TreeMap<>(); // by the server's name
  private long epoch;
  private boolean overrulesChecks;

  /**
   * @throws IOException if {@code backend} cannot be the name of one
   */
  public HaProxy(Path socket, String backend) throws IOException {
    this(socket, backend, UNANSWERED_THRESHOLD);
  }

  /**
   * @param unansweredThreshold how long a node's health checks must fail before it is reported
   */
  public HaProxy(Path socket, String backend, Duration unansweredThreshold) throws IOException {
    this.unansweredThreshold = unansweredThreshold;
    if (!backend.matches("[\\w.:-]+")) {
      throw new IOException("'" + backend + "' is not the name of a backend");
    }
    this.socket = socket;
    this.backend = backend;
  }

  @Override
  public PoolerReport applyInstruction(PoolerInstruction newest) throws IOException {
    // Query HAProxy even if the primary is unchanged, to notice when HAProxy has ended.
    List<String[]> servers = listServers();
    TopologyPrimary primary = newest.getTopology().getPrimary();
    if (primary.getCertain() && newest.getTopology().getEpoch() > epoch) {
      switchTo(newest.getTopology(), servers);
      epoch = newest.getTopology().getEpoch();
    } else if (primary.getCertain()
        && newest.getMayKeepPrimary()
        && !hasOtherWriter(newest.getTopology(), servers)) {
      keepUp(findServer(primary, servers));
    }
    List<String[]> rows =
        query("show stat %s -1 -1".formatted(backend))
            .lines()
            .map(line -> line.split(",", -1))
            .filter(columns -> columns.length > STAT_ADDRESS)
            .toList();
    return PoolerAdapter.addProblem(
        PoolerAdapter.buildReportWithoutHold(
                "HAProxy cannot hold transactions, so its connections are cut")
            .toBuilder()
            .putAllUnreachableNodes(findUnreachableNodes(newest.getTopology(), servers, rows)),
        primary.getCertain() ? findDisabled(rows, findServer(primary, servers)) : Optional.empty(),
        portCheck.poll(() -> findClosedPort(rows)));
  }

  /** Returns why HAProxy could not lead its clients to a node, by the node's name. */
  private Map<String, String> findUnreachableNodes(
      Topology topology, List<String[]> servers, List<String[]> rows) {
    Map<String, String> reasons = new TreeMap<>();
    for (TopologyNode node : topology.getNodesList()) {
      Optional<String[]> server = servers.stream().filter(each -> isFor(each, node)).findFirst();
      Optional<String> reason =
          server.isEmpty()
              ? Optional.of("backend %s has no server for it".formatted(backend))
              : rows.stream()
                  .filter(row -> row[STAT_NAME].equals(server.get()[NAME]))
                  .findFirst()
                  .flatMap(row ->
                      findObstacle(row, node.getName().equals(topology.getPrimary().getNode())));
      if (reason.isPresent() && reasons.size() < MAX_UNREACHABLE_NODES) {
        reasons.put(node.getName(), reason.get());
      }
    }
    return reasons;
  }

  private Optional<String> findObstacle(String[] row, boolean isPrimary) {
    String name = row[STAT_NAME];
    String server = "server %s/%s".formatted(backend, name);
    String check = row[STAT_LAST_CHECK];
    if (!check.matches(UNANSWERED) && !(isPrimary && check.matches(NOT_UNDERSTOOD))) {
      unanswered.remove(name);
    } else if (unanswered
        .computeIfAbsent(name, _ -> Deadline.after(unansweredThreshold))
        .hasPassed()) {
      return Optional.of(
          "the health check of %s (%s) gets no answer (%s)"
              .formatted(server, row[STAT_ADDRESS], check.replace("* ", "")));
    }
    if (isPrimary) {
      return Optional.empty(); // findDisabled reports the rest, with the exact command
    } else if (row[STAT_STATUS].matches("(MAINT|DRAIN).*")) {
      return Optional.of("%s is in the state %s".formatted(server, row[STAT_STATUS]));
    }
    return row[STAT_WEIGHT].equals("0") ? Optional.of(server + " has weight 0") : Optional.empty();
  }

  /** Finds what an operator has taken out of service. No health check brings that back. */
  private Optional<String> findDisabled(List<String[]> rows, String primary) {
    return rows.stream()
        .flatMap(row -> findEnablingCommand(row, primary).stream())
        .map(command ->
            "HAProxy is set to give %s no new clients; send to HAProxy's socket: %s"
                .formatted(primary, command))
        .findFirst();
  }

  private Optional<String> findEnablingCommand(String[] row, String primary) {
    if (row[STAT_NAME].equals("FRONTEND") && row[STAT_STATUS].matches("STOP|PAUSED")) {
      return Optional.of("enable frontend " + backend);
    } else if (row[STAT_NAME].equals(primary) && row[STAT_WEIGHT].equals("0")) {
      return Optional.of("set weight %s/%s 1".formatted(backend, primary));
    } else if (row[STAT_NAME].equals(primary) && row[STAT_STATUS].matches("(MAINT|DRAIN).*")) {
      return Optional.of("set server %s/%s state ready".formatted(backend, primary));
    }
    return Optional.empty();
  }

  /** HAProxy shows its ports only with {@code option socket-stats}. */
  private static Optional<String> findClosedPort(List<String[]> rows) {
    return rows.stream()
        .filter(row -> row[STAT_TYPE].equals(TYPE_LISTENER))
        .flatMap(row -> Address.parse(row[STAT_ADDRESS]).stream())
        .flatMap(address -> PoolerHost.findClosedPort(address.host(), address.port()).stream())
        .findFirst();
  }

  private List<String[]> listServers() throws IOException {
    List<String[]> servers =
        query("show servers state " + backend)
            .lines()
            .filter(line -> !line.startsWith("#"))
            .map(line -> line.split(" ", -1))
            .filter(columns -> columns.length > PORT)
            .toList();
    if (servers.isEmpty()) {
      throw new IOException(
          "HAProxy shows no backend %s with servers; check --backend".formatted(backend));
    }
    return servers;
  }

  private void switchTo(Topology topology, List<String[]> servers) throws IOException {
    TopologyPrimary primary = topology.getPrimary();
    String next = findServer(primary, servers);
    for (String[] server : servers) {
      if (!server[NAME].equals(next) && isNodeOf(topology, server)) {
        execute("set server %s/%s health down".formatted(backend, server[NAME]));
        execute("shutdown sessions server %s/%s".formatted(backend, server[NAME]));
      }
    }
    if (hasOtherWriter(topology, servers)) {
      LOGGER.warn(
          "a server of another site passes HAProxy's health check, so only the checks decide whether {} gets clients; see: primacy check",
          next);
      return;
    }
    execute("set server %s/%s health up".formatted(backend, next));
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
    return !others.isEmpty() && listServersWithCheck(PASSED).stream().anyMatch(others::contains);
  }

  private static boolean isNodeOf(Topology topology, String[] server) {
    return topology.getNodesList().stream().anyMatch(node -> isFor(server, node));
  }

  private static boolean isFor(String[] server, TopologyNode node) {
    return server[NAME].equals(node.getName())
        || Address.parse(node.getAddress()).filter(at -> isAt(server, at)).isPresent();
  }

  private List<String> listServersWithCheck(String result) throws IOException {
    return query("show stat %s %d -1".formatted(backend, ONLY_SERVERS))
        .lines()
        .map(line -> line.split(",", -1))
        .filter(
            columns -> columns.length > STAT_LAST_CHECK && columns[STAT_LAST_CHECK].matches(result))
        .map(columns -> columns[STAT_NAME])
        .toList();
  }

  /**
   * Lets HAProxy forget the primary's failed checks. Otherwise a slow restart of its agent would
   * cut all clients of a healthy primary. A host that HAProxy cannot reach at all is left to the
   * checks, because its clients would hang.
   */
  private void keepUp(String server) throws IOException {
    boolean fails = listServersWithCheck(FAILURE_OF_AGENT).contains(server);
    if (fails) {
      execute("set server %s/%s health up".formatted(backend, server));
    }
    if (fails && !overrulesChecks) {
      LOGGER.info(
          "{} fails HAProxy's health check, but keeps its clients, because the managers confirm it as primary",
          server);
    }
    overrulesChecks = fails;
  }

  private String findServer(TopologyPrimary primary, List<String[]> servers) throws IOException {
    Address address = PoolerAdapter.parseAddress(primary);
    return servers.stream()
        .filter(server -> server[NAME].equals(primary.getNode()) || isAt(server, address))
        .map(server -> server[NAME])
        .findFirst()
        .orElseThrow(() ->
            new IOException(
                "backend %s has no server with the name %s or the address %s"
                    .formatted(backend, primary.getNode(), address)));
  }

  private static boolean isAt(String[] server, Address address) {
    return List.of(server[ADDRESS], server[HOST_NAME]).contains(address.host())
        && server[PORT].equals(Integer.toString(address.port()));
  }

  private void execute(String command) throws IOException {
    String complaint = query(command).strip();
    if (!complaint.isEmpty()) {
      throw new IOException(
          "HAProxy refuses '%s': %s; its socket needs `level admin`".formatted(command, complaint));
    }
  }

  private String query(String command) throws IOException {
    try (ControlSocket control = ControlSocket.open(socket, TIMEOUT)) {
      control.send((command + "\n").getBytes(StandardCharsets.UTF_8));
      return new String(control.in().readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
    }
  }

  @Override
  public void releaseClients() {
    // HAProxy holds no clients.
  }

  @Override
  public boolean wouldStartWith(TopologyPrimary primary) {
    return true; // its health checks find the primary
  }

  @Override
  public boolean hasClientsToHold() {
    return false;
  }
}
