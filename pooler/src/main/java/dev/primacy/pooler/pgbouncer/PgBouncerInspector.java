package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.pooler.BackgroundCheck;
import dev.primacy.pooler.PoolerAdapter;
import dev.primacy.pooler.PoolerHost;
import dev.primacy.pooler.PublishedAddress;
import dev.primacy.pooler.pgbouncer.PgBouncerAdmin.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds what would harm PgBouncer's clients, now or at the next change of primary. */
final class PgBouncerInspector {

  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_LISTED = 3;
  private static final int MAX_WARNINGS_OF_A_KIND = 5;
  private static final String WAIT_TIMEOUT_KEY = "query_wait_timeout";
  private static final List<String> CLIENT_TIMEOUTS =
      List.of(WAIT_TIMEOUT_KEY, "query_timeout", "client_login_timeout");

  private final PgBouncerAdmin admin;
  private final PgBouncerRoutes routes;
  private final PgBouncerHold hold;
  private final Duration holdLimit;
  private final PgBouncerPasswords passwords;
  private final BackgroundCheck portCheck = new BackgroundCheck("pooler-port");
  private final BackgroundCheck fixedLinesCheck = new BackgroundCheck("pooler-lines");
  private final BackgroundCheck certificateCheck = new BackgroundCheck("pooler-certificate");
  private final PgBouncerCertificate certificate = new PgBouncerCertificate();
  private final PublishedAddress address = new PublishedAddress();

  // For each database whose clients wait without any server connection: the time at which that wait
  // counts as a problem.
  private final Map<String, Deadline> unconnected = new TreeMap<>();

  PgBouncerInspector(
      PgBouncerAdmin admin, PgBouncerRoutes routes, PgBouncerHold hold, Duration holdLimit) {
    this.admin = admin;
    this.routes = routes;
    this.hold = hold;
    this.holdLimit = holdLimit;
    passwords = new PgBouncerPasswords(admin.socket());
  }

  /**
   * @param silence the problem of a server that does not answer, if there is one
   */
  PoolerReport buildReport(
      Topology topology, Optional<String> silence, PgBouncerReaders.Status readers)
      throws IOException {
    Map<String, String> settings = admin.readSettings();
    List<PgBouncerDatabase> databases = routes.listDatabases();
    List<Map<String, String>> pools = admin.listPools(databases);
    String published = address.poll(listPorts(settings), topology);
    PoolerReport.Builder report =
        PoolerReport.newBuilder()
            .setProgram("pgbouncer")
            .setAddress(published)
            .setReaderAddress(readers.databases().isEmpty() ? "" : published)
            .setClients(sum(pools, "cl_active", "cl_waiting") + readers.clients())
            .addAllWarnings(listSessions(databases))
            .addAllWarnings(listShortTimeouts(settings));
    if (!admin.has(Feature.KILL_CLIENT)) {
      report.setVersionWarning(
          "is %s, so a lost host or a forgotten connection cuts its idle clients too; PgBouncer %s or newer spares them"
              .formatted(admin.readVersion(), Feature.KILL_CLIENT.describeFirstVersion()));
    }
    certificateCheck
        .poll(() -> certificate.findProblem(settings))
        .ifPresent(report::setCertificateProblem);
    readers.warning().ifPresent(report::setReaderWarning);
    Optional<String> fixed = findFixedLines(readers.databases());
    fixed.ifPresent(lines -> report.addWarnings("these lines do not follow the primary: " + lines));
    passwords.addTo(
        report,
        topology,
        new PgBouncerAccounts(settings, admin.run("SHOW DATABASES"), pools, routes.file().file()));
    boolean shouldServe = !hold.isInEffect() && topology.getPrimary().getCertain();
    Optional<String> problem =
        Stream.of(
                findClosedDatabases(databases),
                silence.filter(_ -> shouldServe),
                findUnconnected(shouldServe ? databases : List.of(), pools),
                fixed.map(this::describeFixedLines))
            .flatMap(Optional::stream)
            .findFirst();
    return PoolerAdapter.addProblem(
        report, problem, portCheck.poll(() -> findClosedPort(settings)));
  }

  private static List<Address> listPorts(Map<String, String> settings) {
    int port = Integer.parseInt(settings.getOrDefault("listen_port", "6432"));
    return Stream.of(settings.getOrDefault("listen_addr", "").split(",", -1))
        .filter(host -> !host.isBlank())
        .map(host -> new Address(host.strip(), port))
        .toList();
  }

  private static Optional<String> findClosedPort(Map<String, String> settings) {
    return listPorts(settings).stream()
        .flatMap(bound -> PoolerHost.findClosedPort(bound.host(), bound.port()).stream())
        .findFirst();
  }

  /** Finds what somebody else has paused or disabled. */
  private Optional<String> findClosedDatabases(List<PgBouncerDatabase> databases)
      throws IOException {
    List<String> commands = new ArrayList<>();
    if (admin.has(Feature.SHOW_STATE)
        && "no".equals(PgBouncerAdmin.toValues(admin.run("SHOW STATE")).get("active"))) {
      commands.add("RESUME");
    }
    for (PgBouncerDatabase database : databases) {
      if (database.paused() && !hold.isInEffect()) {
        commands.add(database.formatCommand("RESUME"));
      }
      if (database.disabled()) {
        commands.add(database.formatCommand("ENABLE"));
      }
    }
    return summarize(commands)
        .map(text ->
            "databases are paused or disabled, so their clients wait or fail; run on PgBouncer's console: "
                + text);
  }

  /** Finds the lines outside the adapter's file that lead to a node of this cluster. */
  private Optional<String> findFixedLines(List<String> ofReaders) throws IOException {
    Optional<PgBouncerConfiguration> configuration = routes.configuration();
    String main = admin.readMainFile();
    Map<String, PgBouncerDatabase> byPlace = new TreeMap<>();
    for (PgBouncerDatabase database :
        configuration.isPresent()
            ? configuration.get().listWritableDatabases()
            : admin.listDatabases()) {
      if (!routes.hasLineFor(database.name()) && !ofReaders.contains(database.name())) {
        String place = configuration.map(read -> read.locateDatabase(database.name())).orElse(main);
        byPlace.put("%s (%s)".formatted(place, database.name()), database);
      }
    }
    List<Address> servers = routes.nodes();
    return fixedLinesCheck.poll(() ->
        summarize(
            byPlace.entrySet().stream()
                .filter(line -> servers.stream().anyMatch(line.getValue()::resolvesTo))
                .map(Map.Entry::getKey)
                .toList()));
  }

  private String describeFixedLines(String lines) {
    return "these lines lead to a fixed node, where writes fail unless it is the primary: %s; move them into %s, or mark one for readers with connect_query='set default_transaction_read_only=on'"
        .formatted(lines, routes.file().file());
  }

  private static Optional<String> summarize(List<String> items) {
    String first = String.join("; ", items.stream().limit(MAX_LISTED).toList());
    String rest =
        items.size() > MAX_LISTED ? " and %d more".formatted(items.size() - MAX_LISTED) : "";
    return items.isEmpty() ? Optional.empty() : Optional.of(first + rest);
  }

  private List<String> listShortTimeouts(Map<String, String> settings) throws IOException {
    Optional<PgBouncerConfiguration> configuration = routes.configuration();
    String main = admin.readMainFile();
    Map<String, String> byPlace = new TreeMap<>();
    for (String key : CLIENT_TIMEOUTS) {
      String place = configuration.map(read -> read.locateSetting(key)).orElse(main);
      byPlace.put(key + " in " + place, settings.getOrDefault(key, "0"));
    }
    // From 1.26 on, a database or a user can have its own, which the console does not show.
    configuration.ifPresent(read ->
        read.findOverrides(WAIT_TIMEOUT_KEY, routes.file().file())
            .forEach((place, value) -> byPlace.put(WAIT_TIMEOUT_KEY + " in " + place, value)));
    return byPlace.entrySet().stream()
        .filter(timeout -> isShorterThanHold(timeout.getValue()))
        .limit(MAX_WARNINGS_OF_A_KIND)
        .map(timeout ->
            "%s cuts clients that wait %s s for the new primary"
                .formatted(timeout.getKey(), timeout.getValue()))
        .toList();
  }

  private boolean isShorterThanHold(String text) {
    double seconds = text.matches("\\d+(\\.\\d+)?") ? Double.parseDouble(text) : 0;
    return seconds > 0 && seconds < holdLimit.toSeconds();
  }

  /** Returns a problem if clients of these databases wait in vain, as they do when TLS fails. */
  private Optional<String> findUnconnected(
      List<PgBouncerDatabase> databases, List<Map<String, String>> pools) {
    Map<String, List<Map<String, String>>> poolsByName =
        pools.stream().collect(Collectors.groupingBy(pool -> pool.getOrDefault("database", "")));
    List<String> waiting =
        databases.stream()
            .filter(database -> !database.paused())
            .map(PgBouncerDatabase::name)
            .filter(name -> waitsWithoutServer(poolsByName.getOrDefault(name, List.of())))
            .toList();
    unconnected.keySet().retainAll(waiting);
    waiting.forEach(name -> unconnected.putIfAbsent(name, Deadline.after(LOGIN_TIMEOUT)));
    return unconnected.entrySet().stream()
        .filter(each -> each.getValue().hasPassed())
        .map(each ->
            "clients of %s wait, because PgBouncer gets no connection to PostgreSQL; its own log says why, and if that shows a PAUSE, run RESUME on its console"
                .formatted(each.getKey()))
        .findFirst();
  }

  private static boolean waitsWithoutServer(List<Map<String, String>> pools) {
    return sum(pools, "cl_waiting") > 0
        && sum(pools, "sv_active", "sv_idle", "sv_used", "sv_tested") == 0;
  }

  static int sum(List<Map<String, String>> pools, String... columns) {
    return pools.stream()
        .flatMap(pool -> Stream.of(columns).map(column -> pool.getOrDefault(column, "0")))
        .mapToInt(Integer::parseInt)
        .sum();
  }

  /** Names the clients that no pause can hold. */
  private List<String> listSessions(List<PgBouncerDatabase> databases) throws IOException {
    Map<String, Integer> clients = new TreeMap<>();
    for (PgBouncerServer server : admin.listServers(databases)) {
      if (server.hasClient() && server.use() != PgBouncerServer.Use.TRANSACTION) {
        String kind =
            server.use() == PgBouncerServer.Use.SESSION
                ? " is in session mode, so its client connections are cut"
                : " has replication clients, whose connections are cut";
        clients.merge(server.database() + kind, 1, Integer::sum);
      }
    }
    return clients.entrySet().stream()
        .limit(MAX_WARNINGS_OF_A_KIND)
        .map(each -> "%s (%d now)".formatted(each.getKey(), each.getValue()))
        .toList();
  }
}
