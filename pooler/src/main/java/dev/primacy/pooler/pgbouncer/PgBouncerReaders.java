package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.v1.Topology;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.pooler.PoolerAdapter;
import dev.primacy.pooler.pgbouncer.PgBouncerDatabasesFile.Guard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes PgBouncer's read-only databases follow one standby. They have their own file and their own
 * hold, so no switchover waits for them, and none of their faults is one of the writers.
 */
final class PgBouncerReaders {

  /** What the adapter's report says about the readers. */
  record Status(List<String> databases, int clients, Optional<String> warning) {
    static final Status NONE = new Status(List.of(), 0, Optional.empty());

    static Status ofFailure(List<String> databases, IOException cause) {
      return new Status(
          databases, 0, Optional.of("readers may not follow the standbys: " + cause.getMessage()));
    }
  }

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerReaders.class);
  private static final String REFUSAL =
      "PgBouncer refuses readers, because no standby serves reads within the limit on lag";

  private final ReaderSettings settings;
  private final PgBouncerAdmin admin;
  private final PgBouncerReloader reloader;
  private final PgBouncerRoutes routes;
  private final PgBouncerUndo undo;
  private final PgBouncerHold hold;
  private final PgBouncerCutter cutter;
  private final DeadConnectionWatch deadConnections;
  private final ReaderChoice choice;

  // Keeps the databases disabled while there is no server, which needs no reload.
  private final PgBouncerUndo refusal;

  private Deadline forServer;
  private Optional<Deadline> forFormerServer = Optional.empty();
  private boolean isReloadDue;
  private boolean hasReloaded;
  private Optional<Address> followed = Optional.empty();

  /**
   * @throws IOException if the readers' file cannot be used
   */
  PgBouncerReaders(
      ReaderSettings settings,
      PgBouncerAdmin admin,
      PgBouncerRoutes writers,
      PgBouncerHold writersHold)
      throws IOException {
    this.settings = settings;
    this.admin = admin;
    routes = new PgBouncerRoutes(admin, settings.databases());
    requireOwnNames(writers);
    undo = new PgBouncerUndo(admin, openList(".undo"));
    reloader = new PgBouncerReloader(admin, writers, writersHold, undo);
    refusal = new PgBouncerUndo(admin, openList(".disabled"));
    hold = new PgBouncerHold("readers", admin, routes, openList(".paused"), undo);
    cutter = new PgBouncerCutter(admin, hold, undo);
    deadConnections = new DeadConnectionWatch(admin, cutter);
    choice = new ReaderChoice(settings, System.nanoTime());
    forServer = Deadline.after(settings.computeTimeout());
  }

  private SavedList openList(String suffix) throws IOException {
    return new SavedList(Path.of(settings.databases().toRealPath() + suffix));
  }

  private void requireOwnNames(PgBouncerRoutes writers) throws IOException {
    for (String name : routes.names()) {
      if (!name.endsWith(ReaderSettings.SUFFIX) || writers.hasLineFor(name)) {
        throw new IOException(
            "%s: %s cannot be a database for readers; its name must end with %s, and must not be in %s"
                .formatted(
                    settings.databases(), name, ReaderSettings.SUFFIX, writers.file().file()));
      }
    }
  }

  /** Does one round of work. A failure becomes a warning, which refuses no switchover. */
  Status follow(Topology topology) {
    try {
      boolean isWaiting = false;
      try {
        isWaiting = topology.getNodesCount() > 0 && !route(topology) && !forServer.hasPassed();
      } finally {
        if (!isWaiting) {
          releaseClients();
        }
      }
      return new Status(
          routes.names(),
          countClients(),
          refusal.isDue() ? Optional.of(REFUSAL) : deadConnections.findProblem());
    } catch (IOException e) {
      return Status.ofFailure(routes.names(), e);
    }
  }

  void releaseClients() throws IOException {
    finishInterruptedWork();
    hold.release();
  }

  private void finishInterruptedWork() throws IOException {
    if (undo.isDue()) {
      cutter.finish();
    }
  }

  /** Returns whether the readers have a server. */
  private boolean route(Topology topology) throws IOException {
    finishInterruptedWork();
    routes.refresh(PoolerAdapter.listAddresses(topology));
    routes.requireInclude();
    List<PgBouncerDatabase> databases = routes.listDatabases();
    Optional<Address> server =
        choice.choose(
            topology,
            address -> databases.stream().anyMatch(database -> database.pointsTo(address)),
            System.nanoTime());
    boolean mayDisturb = !reloader.areWritersHeld();
    if (server.isPresent() && mayDisturb) {
      leadTo(server.get());
    }
    if (server.isEmpty() || !routes.leadsTo(server.get())) {
      holdOrRefuse(databases, mayDisturb);
      return false;
    }
    if (refusal.isDue()) {
      // Otherwise PgBouncer goes on announcing the server's version from before an upgrade.
      for (PgBouncerDatabase database : databases) {
        admin.run(database.formatCommand("RECONNECT"));
      }
      refusal.run();
    }
    forServer = Deadline.after(settings.computeTimeout());
    if (!followed.equals(server)) {
      followed = server;
      LOGGER.info("PgBouncer's readers use {}", server.get());
    }
    if (mayDisturb) {
      cutStaleConnections();
    }
    return true;
  }

  private void leadTo(Address server) throws IOException {
    boolean isMove = !routes.leadsTo(server);
    isReloadDue |=
        routes.file().pointTo(server, settings.fallsBack() ? Guard.READER : Guard.STANDBY_READER);
    // A file that PgBouncer does not load is tried only once, because a reload may affect writers.
    if (isReloadDue || (isMove && !hasReloaded)) {
      hold.begin(routes.listDatabases());
      if (isMove) {
        forFormerServer = Optional.of(Deadline.after(settings.computeTimeout()));
      }
      if (!reloader.tryReload(routes)) {
        return;
      }
      isReloadDue = false;
      hasReloaded = true;
    }
    if (!routes.leadsTo(server)) {
      throw new IOException(
          "PgBouncer has not loaded %s; correct what its log names, and type: systemctl reload pgbouncer"
              .formatted(settings.databases()));
    }
  }

  private void cutStaleConnections() throws IOException {
    List<PgBouncerDatabase> databases = routes.listDatabases();
    if (forFormerServer.filter(Deadline::hasPassed).isPresent()) {
      cutter.cut(
          databases,
          admin.listServers(databases).stream().filter(PgBouncerServer::isObsolete).toList(),
          "the readers have moved to another server");
      forFormerServer = Optional.empty();
    }
    deadConnections.cutDeadConnections(databases);
  }

  /** A standby often returns within seconds, as after a switchover, so the readers wait first. */
  private void holdOrRefuse(List<PgBouncerDatabase> databases, boolean mayCut) throws IOException {
    if (!forServer.hasPassed()) {
      hold.begin(databases.stream().filter(database -> !database.paused()).toList());
      return;
    }
    if (!refusal.isDue()) {
      followed = Optional.empty();
      LOGGER.warn("{}; see: primacy status", REFUSAL);
    }
    for (PgBouncerDatabase database : databases) {
      refusal.disable(database);
    }
    if (mayCut && countClients() > 0) {
      cutter.cutAll(routes.listDatabases(), "no standby can serve the readers");
    }
  }

  private int countClients() throws IOException {
    return PgBouncerInspector.sum(
        admin.listPools(routes.listDatabases()), "cl_active", "cl_waiting");
  }
}
