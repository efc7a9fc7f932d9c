package dev.primacy.pooler;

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
 * needs no code of its own.
 */
public final class PgBouncer implements Pooler {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncer.class);
  private static final Duration COMMANDS = Duration.ofSeconds(3);
  private static final Duration LONGEST_LOGIN = Duration.ofSeconds(5);

  /**
   * The longest waits of clients.
   *
   * @param drain for open transactions before a switchover
   * @param hold for a new primary
   */
  public record Limits(Duration drain, Duration hold) {}

  /** One row of {@code SHOW DATABASES}. */
  private record Database(String name, String host, String port, boolean paused) {
    boolean pointsTo(Address server) {
      return host.equals(server.host()) && port.equals(Integer.toString(server.port()));
    }

    String formatCommand(String verb) {
      return verb + " \"" + name + '"';
    }
  }

  private final Path socket;
  private final PgBouncerDatabasesFile file;
  private final Limits limits;

  // Whether the adapter has to resume the paused databases. A previous adapter may have left some.
  private boolean holds = true;
  private long heldSince = System.nanoTime();
  private long heldForEpoch;
  // The last switchover that asked for a pause, and whether the pause is in effect.
  private long switchover;
  private boolean isDrained;
  // Those of the last good file: a later mistake in it must not keep clients paused.
  private List<String> names;
  // The primary to which PgBouncer does not lead yet, although its connections were cut.
  private Optional<Address> unreached = Optional.empty();
  // It stays open, because PgBouncer logs each login.
  private @Nullable PgBouncerConsole kept;
  // The path of pgbouncer.ini, as that console has shown it.
  private @Nullable String mainFile;
  private Optional<Address> logged = Optional.empty();
  // For each database whose clients wait without any server connection, when that becomes a
  // problem.
  private final Map<String, Deadline> unconnected = new TreeMap<>();

  /**
   * @param databases the file with the databases of the cluster, which pgbouncer.ini includes
   * @throws IOException if that file cannot be used
   */
  public PgBouncer(Path socket, Path databases, Limits limits) throws IOException {
    this.socket = socket;
    this.file = new PgBouncerDatabasesFile(databases);
    this.limits = limits;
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
      // PgBouncer is down, and will start with the file. Below, its absence would hide a failure.
      file.pointTo(PoolerAdapter.parseAddress(topology.getPrimary()));
    }
    try {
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
    names = file.readDatabaseNames();
    checkInclude();
    return PoolerReport.newBuilder()
        .setProblem(checkServerConnections(topology))
        .setPausedFor(isDrained ? switchover : 0)
        .setFailedFor(isDrained ? 0 : switchover)
        .addAllWarnings(listWarnings())
        .build();
  }

  /**
   * Returns a problem if clients wait in vain, as they do when TLS fails; otherwise an empty text.
   */
  private String checkServerConnections(Topology topology) throws IOException {
    List<String> waiting =
        holds || !topology.getPrimary().getCertain() ? List.of() : listUnconnectedDatabases();
    unconnected.keySet().retainAll(waiting);
    waiting.forEach(name -> unconnected.putIfAbsent(name, Deadline.after(LONGEST_LOGIN)));
    return unconnected.entrySet().stream()
        .filter(each -> each.getValue().hasPassed())
        .map(each ->
            "clients of %s wait, because PgBouncer gets no connection to PostgreSQL; its own log says why"
                .formatted(each.getKey()))
        .findFirst()
        .orElse("");
  }

  private List<String> listUnconnectedDatabases() throws IOException {
    List<Map<String, String>> pools = run("SHOW POOLS");
    return listDatabases().stream()
        .filter(database -> !database.paused())
        .map(Database::name)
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
    boolean isFirstCheck = mainFile == null;
    String main = mainFile == null ? queryConfigFile() : mainFile;
    mainFile = main;
    Optional<PgBouncerConfiguration> configuration = PgBouncerConfiguration.read(main);
    if (configuration.isPresent()) {
      configuration.get().requireFrom(file.file(), names);
    } else if (isFirstCheck) {
      LOGGER.warn(
          "cannot check whether {} includes {}, because a path is relative or a file is"
              + " unreadable; check it yourself",
          main,
          file.file());
    }
  }

  private String queryConfigFile() throws IOException {
    return run("SHOW CONFIG").stream()
        .filter(setting -> "conffile".equals(setting.get("key")))
        .map(setting -> setting.getOrDefault("value", ""))
        .findFirst()
        .orElse("pgbouncer.ini");
  }

  private boolean shouldHold(Topology topology) {
    boolean isAboutToStop = isDrained && topology.getPhase() == Phase.PHASE_PREPARING_SWITCHOVER;
    return topology.getPhase() != Phase.PHASE_FOLLOWING
        && (isAboutToStop || unreached.isPresent() || !topology.getPrimary().getCertain())
        && System.nanoTime() - heldSince < limits.hold().toNanos();
  }

  private void holdClients() {
    if (!holds) {
      holds = true;
      heldSince = System.nanoTime();
    }
  }

  /** Holds new transactions, and waits for the open ones. Sessions would not end by themselves. */
  private void drain() throws IOException {
    isDrained = false;
    Set<String> sessions = countSessionModeClients().keySet();
    List<Database> databases =
        listDatabases().stream().filter(d -> !sessions.contains(d.name())).toList();
    holdClients();
    // PAUSE answers only when its database is idle, so each database needs a console of its own.
    List<PgBouncerConsole> consoles = new ArrayList<>();
    try {
      for (Database database : databases) {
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
  private void killConnections(Predicate<Database> which) throws IOException {
    List<Map<String, String>> servers = run("SHOW SERVERS");
    for (Database database : listDatabases()) {
      boolean isIdle =
          database.paused()
              && servers.stream().noneMatch(row -> database.name().equals(row.get("database")));
      if (which.test(database) && !isIdle) {
        holdClients();
        run(database.formatCommand("KILL"));
        LOGGER.info(
            "the connections of {} were terminated, because they may not lead to the primary",
            database.name());
      }
    }
  }

  /** Cuts even the clients that wait, so that they look for the other site. */
  private void dismissClients() throws IOException {
    holdClients();
    for (Database database : listDatabases()) {
      run(database.formatCommand("KILL"));
    }
    logged = Optional.empty();
    LOGGER.info("all connections were terminated, because the writes have moved to the other site");
  }

  private void pointTo(Address primary) throws IOException {
    if (!pointsTo(primary)) {
      if (!unreached.equals(Optional.of(primary))) {
        killConnections(database -> !database.pointsTo(primary));
        unreached = Optional.of(primary);
      }
      file.pointTo(primary);
      names = file.readDatabaseNames();
      run("RELOAD");
      if (!pointsTo(primary)) {
        checkInclude(); // it may know the exact reason
        throw new IOException(
            "PgBouncer does not load the file; see its log, and write below [databases]: %include "
                + file.file());
      }
      logged = Optional.empty();
    }
    if (!logged.equals(Optional.of(primary))) {
      logged = Optional.of(primary);
      LOGGER.info("PgBouncer leads to {}", primary);
    }
    unreached = Optional.empty();
    file.pointTo(primary); // somebody may have replaced the file since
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
    try (ControlSocket _ = ControlSocket.open(socket, COMMANDS)) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private boolean pointsTo(Address primary) throws IOException {
    return listDatabases().stream()
        .filter(d -> d.pointsTo(primary))
        .map(Database::name)
        .toList()
        .containsAll(names);
  }

  @Override
  public void releaseClients() throws IOException {
    isDrained = false;
    if (holds) {
      List<Database> paused = listDatabases().stream().filter(Database::paused).toList();
      for (Database database : paused) {
        run(database.formatCommand("RESUME"));
      }
      holds = false;
      if (!paused.isEmpty()) {
        LOGGER.info(
            "clients continue after {} ms",
            Duration.ofNanos(System.nanoTime() - heldSince).toMillis());
      }
    }
  }

  private List<String> listWarnings() throws IOException {
    return countSessionModeClients().entrySet().stream()
        .map(pool ->
            "%s is in session mode, so its client connections are cut (%d now)"
                .formatted(pool.getKey(), pool.getValue()))
        .toList();
  }

  /** Returns the databases with clients in session mode, and the number of these clients. */
  private SortedMap<String, Integer> countSessionModeClients() throws IOException {

    SortedMap<String, Integer> clients = new TreeMap<>();
    for (Map<String, String> pool : run("SHOW POOLS")) {
      String database = pool.getOrDefault("database", "");
      int active = Integer.parseInt(pool.getOrDefault("cl_active", "0"));
      if (names.contains(database) && "session".equals(pool.get("pool_mode")) && active > 0) {
        clients.merge(database, active, Integer::sum);
      }
    }
    return clients;
  }

  private List<Database> listDatabases() throws IOException {

    return run("SHOW DATABASES").stream()
        .map(row ->
            new Database(
                row.getOrDefault("name", ""),
                row.getOrDefault("host", ""),
                row.getOrDefault("port", ""),
                "1".equals(row.get("paused"))))
        .filter(database -> names.contains(database.name()))
        .toList();
  }

  private List<Map<String, String>> run(String command) throws IOException {
    PgBouncerConsole console = kept == null ? PgBouncerConsole.open(socket, COMMANDS) : kept;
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
