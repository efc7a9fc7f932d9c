package dev.primacy.pooler;

import static dev.primacy.pooler.PgBouncerDatabase.WILDCARD;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one PgBouncer process follow the primary, and holds its clients while the primary changes.
 *
 * <p>Each step begins with what PgBouncer itself shows. So a restart of PgBouncer or of the adapter
 * needs no code of its own, except for {@link PausedDatabases}.
 */
public final class PgBouncer implements Pooler {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncer.class);
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_LOGIN_RETRY_SECONDS = 1;
  private static final int MAX_LISTED = 3;
  private static final int MAX_SESSION_WARNINGS = 10;
  private static final List<String> CLIENT_TIMEOUTS =
      List.of("query_wait_timeout", "query_timeout", "client_login_timeout");

  /**
   * The longest waits of clients.
   *
   * @param drain for open transactions before a switchover
   * @param hold for a new primary
   */
  public record Limits(Duration drain, Duration hold) {}

  private final Path socket;
  private final PgBouncerDatabasesFile file;
  private final Limits limits;
  private final PausedDatabases pausedBehindWildcard;
  private final BackgroundCheck portCheck = new BackgroundCheck("pooler-port");
  private final BackgroundCheck fixedLinesCheck = new BackgroundCheck("pooler-lines");
  private final BackgroundCheck certificateCheck = new BackgroundCheck("pooler-certificate");
  private final PgBouncerCertificate certificate = new PgBouncerCertificate();

  // Whether the adapter has to resume the paused databases. A previous adapter may have left some.
  private boolean holds = true;
  private long heldSince = System.nanoTime();
  private long heldForEpoch;
  // The last switchover that asked for a pause, and whether the pause is in effect.
  private long switchover;
  private boolean isDrained;
  // The database names from the last valid file. A later mistake in the file must not keep clients
  // paused.
  private List<String> names;
  // The new primary, while PgBouncer does not point to it yet although the old connections were
  // already cut.
  private Optional<Address> unreached = Optional.empty();
  // The console session stays open, because PgBouncer logs each login.
  private @Nullable PgBouncerConsole kept;
  // The path of pgbouncer.ini, as the open console session has reported it.
  private @Nullable String mainFile;
  private boolean hasShowState;
  private Optional<PgBouncerConfiguration> configuration = Optional.empty();
  private List<Address> nodes = List.of();
  // The target of the wildcard line (*) since the last reload. The console does not show that line.
  private Optional<Address> wildcardTarget = Optional.empty();
  private Optional<Address> logged = Optional.empty();
  // For each database whose clients wait without any server connection: the time at which that wait
  // counts as a problem.
  private final Map<String, Deadline> unconnected = new TreeMap<>();

  /**
   * @param databases the file with the databases of the cluster, which pgbouncer.ini includes
   * @throws IOException if that file cannot be used
   */
  public PgBouncer(Path socket, Path databases, Limits limits) throws IOException {
    this.socket = socket;
    this.file = new PgBouncerDatabasesFile(databases);
    this.limits = limits;
    pausedBehindWildcard =
        new PausedDatabases(Path.of(socket + "." + databases.getFileName() + ".paused"));
    names = file.readDatabaseNames();
    if (names.isEmpty()) {
      throw new IOException(
          databases + " names no database; add a line such as: shop = dbname=shop");
    }
  }

  @Override
  public PoolerReport applyInstruction(PoolerInstruction newest) throws IOException {
    Topology topology = newest.getTopology();
    if (topology.getPrimary().getCertain() && kept == null && !hasClientsToHold()) {
      // PgBouncer is down, and will read the file when it starts. The file is written here, because
      // below, the error that PgBouncer is down would hide a failure to write it.
      file.pointTo(PoolerAdapter.parseAddress(topology.getPrimary()));
    }
    nodes =
        topology.getNodesList().stream()
            .flatMap(node -> Address.parse(node.getAddress()).stream())
            .toList();
    try {
      readConfiguration();
      if (newest.getPauseFor() > switchover) {
        switchover = newest.getPauseFor();
        drain();
      }
      if (topology.getPrimary().getCertain()) {
        pointTo(PoolerAdapter.parseAddress(topology.getPrimary()));
      } else if (topology.hasPrimary() && topology.getBegunEpoch() > heldForEpoch) {
        killConnections(_ -> true);
        heldForEpoch = topology.getBegunEpoch();
      } else if (topology.getPhase() == Phase.PHASE_FOLLOWING && logged.isPresent()) {
        dismissClients();
      }
    } finally {
      if (!shouldHold(topology)) {
        releaseClients();
      }
    }
    Map<String, String> settings = queryValues("SHOW CONFIG");
    limitLoginRetry(settings);
    names = file.readDatabaseNames();
    checkInclude();
    return buildReport(topology, settings);
  }

  /**
   * A client that connects during a pause makes PgBouncer begin a login, abort it, and count that
   * as a failure. Its pool then waits for server_login_retry, 15 s by default, even for a new host.
   * Each reload undoes this setting.
   */
  private void limitLoginRetry(Map<String, String> settings) throws IOException {
    String seconds = settings.getOrDefault("server_login_retry", "0");
    if (Double.parseDouble(seconds) > MAX_LOGIN_RETRY_SECONDS) {
      run("SET server_login_retry = " + MAX_LOGIN_RETRY_SECONDS);
      LOGGER.info(
          "server_login_retry was lowered from {} s to {} s, because clients would otherwise wait that long for a new primary",
          seconds,
          MAX_LOGIN_RETRY_SECONDS);
    }
  }

  private PoolerReport buildReport(Topology topology, Map<String, String> settings)
      throws IOException {
    PoolerReport.Builder report =
        PoolerReport.newBuilder()
            .setPausedFor(isDrained ? switchover : 0)
            .setFailedFor(isDrained ? 0 : switchover)
            .addAllWarnings(listWarnings())
            .addAllWarnings(listShortTimeouts(settings));
    certificateCheck
        .poll(() -> certificate.findProblem(settings))
        .ifPresent(report::setCertificateProblem);
    Optional<String> fixed = findFixedLines();
    fixed.ifPresent(lines -> report.addWarnings("these lines do not follow the primary: " + lines));
    Optional<String> problem =
        Stream.of(
                findClosedDatabases(),
                checkServerConnections(topology),
                fixed.map(this::describeFixedLines))
            .flatMap(Optional::stream)
            .findFirst();
    return PoolerAdapter.addProblem(
        report, problem, portCheck.poll(() -> findClosedPort(settings)));
  }

  private static Optional<String> findClosedPort(Map<String, String> settings) {
    int port = Integer.parseInt(settings.getOrDefault("listen_port", "6432"));
    return Stream.of(settings.getOrDefault("listen_addr", "").split(",", -1))
        .flatMap(host -> PoolerHost.findClosedPort(host.strip(), port).stream())
        .findFirst();
  }

  /** Finds what somebody else has paused or disabled. */
  private Optional<String> findClosedDatabases() throws IOException {
    List<String> commands = new ArrayList<>();
    if (hasShowState && "no".equals(queryValues("SHOW STATE").get("active"))) {
      commands.add("RESUME");
    }
    for (PgBouncerDatabase database : listDatabases()) {
      if (database.paused() && !holds) {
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
  private Optional<String> findFixedLines() throws IOException {
    Map<String, PgBouncerDatabase> byPlace = new TreeMap<>();
    for (PgBouncerDatabase database :
        configuration.isPresent()
            ? configuration.get().listWritableDatabases()
            : listAllDatabases()) {
      if (!names.contains(database.name())) {
        String place =
            configuration.map(read -> read.locateDatabase(database.name())).orElse(mainFile);
        byPlace.put("%s (%s)".formatted(place, database.name()), database);
      }
    }
    List<Address> servers = nodes;
    return fixedLinesCheck.poll(() ->
        summarize(
            byPlace.entrySet().stream()
                .filter(line -> servers.stream().anyMatch(line.getValue()::resolvesTo))
                .map(Map.Entry::getKey)
                .toList()));
  }

  private String describeFixedLines(String lines) {
    return "these lines lead to a fixed node, where writes fail unless it is the primary: %s; move them into %s, or mark one for readers with connect_query='set default_transaction_read_only=on'"
        .formatted(lines, file.file());
  }

  private static Optional<String> summarize(List<String> items) {
    String first = String.join("; ", items.stream().limit(MAX_LISTED).toList());
    String rest =
        items.size() > MAX_LISTED ? " and %d more".formatted(items.size() - MAX_LISTED) : "";
    return items.isEmpty() ? Optional.empty() : Optional.of(first + rest);
  }

  private List<String> listShortTimeouts(Map<String, String> settings) {
    List<String> warnings = new ArrayList<>();
    for (String key : CLIENT_TIMEOUTS) {
      double seconds = Double.parseDouble(settings.getOrDefault(key, "0"));
      if (seconds > 0 && seconds < limits.hold().toSeconds()) {
        warnings.add(
            "%s in %s cuts clients that wait %s s for the new primary"
                .formatted(
                    key,
                    configuration.map(read -> read.locateSetting(key)).orElse(mainFile),
                    settings.get(key)));
      }
    }
    return warnings;
  }

  /** Returns a problem if clients wait in vain, as they do when TLS fails. */
  private Optional<String> checkServerConnections(Topology topology) throws IOException {
    List<String> waiting =
        holds || !topology.getPrimary().getCertain() ? List.of() : listUnconnectedDatabases();
    unconnected.keySet().retainAll(waiting);
    waiting.forEach(name -> unconnected.putIfAbsent(name, Deadline.after(LOGIN_TIMEOUT)));
    return unconnected.entrySet().stream()
        .filter(each -> each.getValue().hasPassed())
        .map(each ->
            "clients of %s wait, because PgBouncer gets no connection to PostgreSQL; its own log says why, and if that shows a PAUSE, run RESUME on its console"
                .formatted(each.getKey()))
        .findFirst();
  }

  private List<String> listUnconnectedDatabases() throws IOException {
    List<Map<String, String>> pools = run("SHOW POOLS");
    return listDatabases().stream()
        .filter(database -> !database.paused())
        .map(PgBouncerDatabase::name)
        .filter(name ->
            hasAny(pools, name, "cl_waiting")
                && !hasAny(pools, name, "sv_active", "sv_idle", "sv_used", "sv_tested"))
        .toList();
  }

  private static boolean hasAny(
      List<Map<String, String>> pools, String database, String... columns) {
    return pools.stream()
        .filter(pool -> database.equals(pool.get("database")))
        .anyMatch(pool -> Stream.of(columns).anyMatch(c -> !pool.getOrDefault(c, "0").equals("0")));
  }

  private void checkInclude() throws IOException {
    if (configuration.isPresent()) {
      configuration.get().requireFrom(file.file(), names);
    } else if (names.contains(WILDCARD)) {
      throw new IOException(
          "cannot tell which databases the wildcard entry * stands for; give %s and its includes absolute paths, and let this user read them"
              .formatted(mainFile));
    }
  }

  private void readConfiguration() throws IOException {
    String main = mainFile;
    boolean isNewConsole = main == null;
    if (main == null) {
      main = queryValues("SHOW CONFIG").getOrDefault("conffile", "pgbouncer.ini");
      // SHOW STATE came with PgBouncer 1.19.
      hasShowState =
          run("SHOW VERSION").stream()
              .anyMatch(
                  row -> !row.getOrDefault("version", "").matches("PgBouncer 1\\.1[0-8]\\b.*"));
      mainFile = main;
    }
    configuration = PgBouncerConfiguration.read(main);
    if (configuration.isEmpty() && isNewConsole) {
      LOGGER.warn(
          "cannot check whether {} includes {}, because a path is relative or a file is"
              + " unreadable; check it yourself",
          main,
          file.file());
    }
  }

  private Map<String, String> queryValues(String command) throws IOException {
    Map<String, String> values = new TreeMap<>();
    run(command)
        .forEach(row -> values.put(row.getOrDefault("key", ""), row.getOrDefault("value", "")));
    return values;
  }

  private boolean shouldHold(Topology topology) {
    boolean isAboutToStop = isDrained && topology.getPhase() == Phase.PHASE_PREPARING_SWITCHOVER;
    return topology.getPhase() != Phase.PHASE_FOLLOWING
        && (isAboutToStop || unreached.isPresent() || !topology.getPrimary().getCertain())
        && System.nanoTime() - heldSince < limits.hold().toNanos();
  }

  private void holdClients(List<PgBouncerDatabase> databases) {
    pausedBehindWildcard.addAll(
        databases.stream()
            .map(PgBouncerDatabase::name)
            .filter(name -> !names.contains(name))
            .toList());
    if (!holds) {
      holds = true;
      heldSince = System.nanoTime();
    }
  }

  /** Holds new transactions, and waits for the open ones. Sessions would not end by themselves. */
  private void drain() throws IOException {
    isDrained = false;
    Set<String> sessions = countSessionModeClients().keySet();
    List<PgBouncerDatabase> databases =
        listDatabases().stream().filter(d -> !sessions.contains(d.name())).toList();
    holdClients(databases);
    // PAUSE answers only when its database is idle, so each database needs a console of its own.
    List<PgBouncerConsole> consoles = new ArrayList<>();
    try {
      for (PgBouncerDatabase database : databases) {
        consoles.add(PgBouncerConsole.open(socket, limits.drain()));
        consoles.getLast().send(database.formatCommand("PAUSE"));
      }
      for (PgBouncerConsole console : consoles) {
        console.readAnswer();
      }
      isDrained = true;
    } catch (ClosedChannelException e) {
      LOGGER.warn(
          "a transaction did not end in {} s, so the switchover is cancelled",
          limits.drain().toSeconds());
    } finally {
      consoles.forEach(PgBouncerConsole::close);
    }
  }

  /**
   * Ends the connections of these databases, because the old primary may never answer. New clients
   * wait. A database that was drained has no connection to it, so its clients stay.
   */
  private void killConnections(Predicate<PgBouncerDatabase> which) throws IOException {
    List<Map<String, String>> servers = run("SHOW SERVERS");
    for (PgBouncerDatabase database : listDatabases()) {
      boolean isIdle =
          database.paused()
              && servers.stream().noneMatch(row -> database.name().equals(row.get("database")));
      if (which.test(database) && !isIdle) {
        holdClients(List.of(database));
        run(database.formatCommand("KILL"));
        LOGGER.info(
            "the connections of {} were terminated, because they may not lead to the primary",
            database.name());
      }
    }
  }

  /** Cuts even the clients that wait, so that they look for the other site. */
  private void dismissClients() throws IOException {
    List<PgBouncerDatabase> databases = listDatabases();
    holdClients(databases);
    for (PgBouncerDatabase database : databases) {
      run(database.formatCommand("KILL"));
    }
    logged = Optional.empty();
    LOGGER.info("all connections were terminated, because the writes have moved to the other site");
  }

  private void pointTo(Address primary) throws IOException {
    boolean isWildcardOutdated =
        names.contains(WILDCARD)
            && !(wildcardTarget.equals(Optional.of(primary)) && file.pointsTo(primary));
    if (isWildcardOutdated || !pointsTo(primary)) {
      if (!unreached.equals(Optional.of(primary))) {
        killConnections(database -> !database.pointsTo(primary));
        unreached = Optional.of(primary);
      }
      file.pointTo(primary);
      names = file.readDatabaseNames();
      run("RELOAD");
      if (!pointsTo(primary)) {
        // This check may throw an exception with the exact reason.
        checkInclude();
        throw new IOException(
            "PgBouncer does not load the file; see its log, and write below [databases]: %include "
                + file.file());
      }
      wildcardTarget = names.contains(WILDCARD) ? Optional.of(primary) : Optional.empty();
      logged = Optional.empty();
    }
    if (!logged.equals(Optional.of(primary))) {
      logged = Optional.of(primary);
      LOGGER.info("PgBouncer leads to {}", primary);
    }
    unreached = Optional.empty();
    // Somebody may have replaced the file since the last reload.
    file.pointTo(primary);
  }

  @Override
  public boolean wouldStartWith(TopologyPrimary primary) {
    try {
      return file.pointsTo(PoolerAdapter.parseAddress(primary));
    } catch (IOException e) {
      return false; // applyInstruction reports the cause
    }
  }

  @Override
  public boolean hasClientsToHold() {
    return (kept != null && answersCommands()) || acceptsConnections();
  }

  private boolean answersCommands() {
    try {
      var _ = listDatabases();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private boolean acceptsConnections() {
    try (ControlSocket _ = ControlSocket.open(socket, COMMAND_TIMEOUT)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private boolean pointsTo(Address primary) throws IOException {
    List<PgBouncerDatabase> databases = listDatabases();
    List<String> loaded = databases.stream().map(PgBouncerDatabase::name).toList();
    return databases.stream().allMatch(database -> database.pointsTo(primary))
        && names.stream().allMatch(name -> name.equals(WILDCARD) || loaded.contains(name));
  }

  @Override
  public void releaseClients() throws IOException {
    isDrained = false;
    if (holds) {
      List<PgBouncerDatabase> paused =
          listDatabases().stream().filter(PgBouncerDatabase::paused).toList();
      for (PgBouncerDatabase database : paused) {
        run(database.formatCommand("RESUME"));
      }
      resumeHiddenDatabases(paused);
      holds = false;
      pausedBehindWildcard.clear();
      if (!paused.isEmpty()) {
        LOGGER.info(
            "clients continue after {} ms",
            Duration.ofNanos(System.nanoTime() - heldSince).toMillis());
      }
    }
  }

  private void resumeHiddenDatabases(List<PgBouncerDatabase> resumed) throws IOException {
    for (String name : pausedBehindWildcard.list()) {
      try {
        if (resumed.stream().noneMatch(database -> database.name().equals(name))) {
          run(PgBouncerDatabase.of(name, Map.of()).formatCommand("RESUME"));
        }
      } catch (PgBouncerConsole.CommandRefused e) {
        LOGGER.debug("{} is no longer paused: {}", name, e.getMessage());
      }
    }
  }

  private List<String> listWarnings() throws IOException {
    return countSessionModeClients().entrySet().stream()
        .limit(MAX_SESSION_WARNINGS)
        .map(pool ->
            "%s is in session mode, so its client connections are cut (%d now)"
                .formatted(pool.getKey(), pool.getValue()))
        .toList();
  }

  /** Returns the databases with clients in session mode, and the number of these clients. */
  private SortedMap<String, Integer> countSessionModeClients() throws IOException {
    List<String> own = listDatabases().stream().map(PgBouncerDatabase::name).toList();
    SortedMap<String, Integer> clients = new TreeMap<>();
    for (Map<String, String> pool : run("SHOW POOLS")) {
      String database = pool.getOrDefault("database", "");
      int active = Integer.parseInt(pool.getOrDefault("cl_active", "0"));
      if (own.contains(database) && "session".equals(pool.get("pool_mode")) && active > 0) {
        clients.merge(database, active, Integer::sum);
      }
    }
    return clients;
  }

  /** Returns the databases that the adapter controls. */
  private List<PgBouncerDatabase> listDatabases() throws IOException {
    boolean ownsWildcard =
        configuration.isPresent() && configuration.get().takesFrom(file.file(), WILDCARD);
    return listAllDatabases().stream()
        .filter(database ->
            names.contains(database.name()) || (ownsWildcard && isBehindWildcard(database)))
        .toList();
  }

  /**
   * Whether the database belongs to the wildcard line. Its address is checked too, to leave alone
   * another cluster's database whose line was removed without a reload.
   */
  private boolean isBehindWildcard(PgBouncerDatabase database) {
    return database.isControllable()
        && !configuration.orElseThrow().hasDatabase(database.name())
        && Stream.concat(nodes.stream(), wildcardTarget.stream()).anyMatch(database::pointsTo);
  }

  private List<PgBouncerDatabase> listAllDatabases() throws IOException {
    return run("SHOW DATABASES").stream()
        .map(row -> PgBouncerDatabase.of(row.getOrDefault("name", ""), row))
        .filter(database -> !database.name().equals("pgbouncer")) // the console
        .toList();
  }

  private List<Map<String, String>> run(String command) throws IOException {
    PgBouncerConsole console = kept == null ? PgBouncerConsole.open(socket, COMMAND_TIMEOUT) : kept;
    kept = console;
    try {
      return console.run(command);
    } catch (IOException e) {
      kept = null;
      mainFile = null;
      console.close();
      throw e;
    }
  }
}
