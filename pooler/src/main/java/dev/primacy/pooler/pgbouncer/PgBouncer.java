package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.id.Address;
import dev.primacy.pooler.Pooler;
import dev.primacy.pooler.PoolerAdapter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes one PgBouncer process follow the primary. It holds the clients while the primary changes,
 * and then cuts the connections that still lead to the wrong server.
 *
 * <p>Each step begins with what PgBouncer itself shows. So a restart of PgBouncer or of the adapter
 * needs no code of its own, except for each {@link SavedList}.
 */
public final class PgBouncer implements Pooler {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncer.class);

  /**
   * The longest waits of clients.
   *
   * @param drain for open transactions before a switchover
   * @param hold for a new primary
   */
  public record Limits(Duration drain, Duration hold) {}

  private final Limits limits;
  private final PgBouncerAdmin admin;
  private final PgBouncerRoutes routes;
  private final PgBouncerHold hold;
  private final PgBouncerUndo undo;
  private final PgBouncerCutter cutter;
  private final DeadConnectionWatch deadConnections;
  private final PgBouncerInspector inspector;
  private final Optional<ReaderSettings> forReaders;

  private Optional<PgBouncerReaders> readers = Optional.empty();

  private long heldForEpoch;

  // The last switchover that asked for a pause, and whether the pause is in effect.
  private long switchover;
  private boolean isDrained;

  // Whether the primary was uncertain or absent since PgBouncer last led to one.
  private boolean isPrimaryNew;

  // The new primary, while PgBouncer does not point to it yet although the old connections were
  // already cut.
  private Optional<Address> unreached = Optional.empty();

  private Optional<Address> followed = Optional.empty();

  /** Makes an adapter without databases for readers. */
  public PgBouncer(Path socket, Path databases, Limits limits) throws IOException {
    this(socket, databases, limits, Optional.empty());
  }

  /**
   * @param databases the file with the databases of the cluster, which pgbouncer.ini includes
   * @throws IOException if that file cannot be used
   */
  public PgBouncer(Path socket, Path databases, Limits limits, Optional<ReaderSettings> forReaders)
      throws IOException {
    this.limits = limits;
    var paused = new SavedList(Path.of(socket + "." + databases.getFileName() + ".paused"));
    admin = new PgBouncerAdmin(socket);
    routes = new PgBouncerRoutes(admin, databases);
    // These are commands, so they lie where only PgBouncer's user can write. The socket may not.
    undo = new PgBouncerUndo(admin, new SavedList(Path.of(databases.toRealPath() + ".undo")));
    hold = new PgBouncerHold("clients", admin, routes, paused, undo);
    cutter = new PgBouncerCutter(admin, hold, undo);
    deadConnections = new DeadConnectionWatch(admin, cutter);
    inspector = new PgBouncerInspector(admin, routes, hold, limits.hold());
    this.forReaders = forReaders;
  }

  @Override
  public PoolerReport applyInstruction(PoolerInstruction newest) throws IOException {
    Topology topology = newest.getTopology();
    PgBouncerReaders.Status ofReaders = PgBouncerReaders.Status.NONE;
    try {
      serveWriters(newest);
    } finally {
      // A fault of the writers' file must not keep the readers paused.
      if (forReaders.isPresent() && admin.isConnected()) {
        ofReaders = serveReaders(forReaders.get(), topology);
      }
    }
    routes.requireInclude();
    PoolerReport.Builder report =
        inspector.buildReport(topology, deadConnections.findProblem(), ofReaders).toBuilder()
            .setPausedFor(isDrained ? switchover : 0)
            .setFailedFor(isDrained ? 0 : switchover);
    deadConnections.lastCut().ifPresent(report::setLastCut);
    return report.build();
  }

  /**
   * The readers' file is opened only here, so that the adapter starts for the writers without it.
   */
  private PgBouncerReaders.Status serveReaders(ReaderSettings settings, Topology topology) {
    try {
      if (readers.isEmpty()) {
        readers = Optional.of(new PgBouncerReaders(settings, admin, routes, hold));
      }
      return readers.get().follow(topology);
    } catch (IOException e) {
      return PgBouncerReaders.Status.ofFailure(List.of(), e);
    }
  }

  private void serveWriters(PoolerInstruction newest) throws IOException {
    Topology topology = newest.getTopology();
    if (topology.getPrimary().getCertain() && !admin.isConnected() && !hasClientsToHold()) {
      // PgBouncer is down, and will read the file when it starts. The file is written here, because
      // below, the error that PgBouncer is down would hide a failure to write it.
      boolean _ = routes.file().pointTo(PoolerAdapter.parseAddress(topology.getPrimary()));
    }
    try {
      routes.refresh(PoolerAdapter.listAddresses(topology));
      finishInterruptedWork();
      if (newest.getPauseFor() > switchover) {
        switchover = newest.getPauseFor();
        isDrained = false;
        isDrained = hold.drain(limits.drain());
      }
      follow(topology);
      PgBouncerSettings.ensure(admin);
    } finally {
      releaseUnlessNeeded(topology);
    }
    try {
      deadConnections.cutDeadConnections(routes.listDatabases());
    } finally {
      releaseUnlessNeeded(topology);
    }
  }

  private void follow(Topology topology) throws IOException {
    if (topology.getPrimary().getCertain()) {
      leadTo(PoolerAdapter.parseAddress(topology.getPrimary()));
    } else if (topology.hasPrimary() && topology.getBegunEpoch() > heldForEpoch) {
      isPrimaryNew = true;
      hold.begin(routes.listDatabases());
      heldForEpoch = topology.getBegunEpoch();
    } else if (topology.getPhase() == Phase.PHASE_FOLLOWING) {
      isPrimaryNew = true;
      routes.admitStandby();
      if (followed.isPresent()) {
        cutter.cutAll(routes.listDatabases(), "the writes have moved to the other site");
        followed = Optional.empty();
      }
    }
  }

  private void leadTo(Address primary) throws IOException {
    if (!unreached.equals(Optional.of(primary)) && !routes.leadsTo(primary)) {
      List<PgBouncerDatabase> wrong =
          routes.listDatabases().stream().filter(database -> !database.pointsTo(primary)).toList();
      hold.begin(wrong);
      cutter.cut(wrong, admin.listServers(wrong), "their server is not the primary");
      unreached = Optional.of(primary);
    }
    routes.leadTo(primary);
    unreached = Optional.empty();
    if (isPrimaryNew) {
      // PgBouncer goes on telling new clients what the server once said, such as that it is a
      // standby, even if the same node has been promoted.
      for (PgBouncerDatabase database : routes.listDatabases()) {
        admin.run(database.formatCommand("RECONNECT"));
      }
      isPrimaryNew = false;
    }
    if (!followed.equals(Optional.of(primary))) {
      followed = Optional.of(primary);
      LOGGER.info("PgBouncer leads to {}", primary);
    }
  }

  private void releaseUnlessNeeded(Topology topology) throws IOException {
    boolean isAboutToStop = isDrained && topology.getPhase() == Phase.PHASE_PREPARING_SWITCHOVER;
    boolean isNeeded =
        topology.getPhase() != Phase.PHASE_FOLLOWING
            && (isAboutToStop || unreached.isPresent() || !topology.getPrimary().getCertain());
    if (!isNeeded || hold.measure().compareTo(limits.hold()) >= 0) {
      releaseWriters();
    }
  }

  @Override
  public void releaseClients() throws IOException {
    releaseWriters();
    if (readers.isPresent()) {
      readers.get().releaseClients();
    }
  }

  private void releaseWriters() throws IOException {
    isDrained = false;
    finishInterruptedWork();
    hold.release();
  }

  private void finishInterruptedWork() throws IOException {
    if (undo.isDue()) {
      cutter.finish();
    }
  }

  @Override
  public boolean wouldStartWith(TopologyPrimary primary) {
    try {
      return routes.file().pointsTo(PoolerAdapter.parseAddress(primary));
    } catch (IOException e) {
      return false; // applyInstruction reports the cause
    }
  }

  @Override
  public boolean hasClientsToHold() {
    return (admin.isConnected() && answersCommands()) || admin.acceptsConnections();
  }

  private boolean answersCommands() {
    try {
      var _ = admin.listDatabases();
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
