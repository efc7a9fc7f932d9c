package dev.primacy.postgres;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.linux.SharedMemory;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.process.ServerProcesses;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives effects access to this host's PostgreSQL server: its files, processes and sessions. */
public final class LocalInstance implements AutoCloseable {

  private LocalServerSettings written; // as in this host's configuration file
  private ClusterConfiguration cluster;
  private ServerRole role = ServerRole.STANDBY;
  private volatile LocalServerSettings config;
  private final PersistentSession session;
  private final PersistentSession markerSession;
  private final Map<String, String> defaults = new TreeMap<>();
  private final PersistentSession spareSession;
  private final ServerStateLock lock = new ServerStateLock();
  private final ChangeGate gate = new ChangeGate();
  private final Findings findings = new Findings();
  private final LockHolderLookup lockHolders = new LockHolderLookup(this);
  private Duration queryTimeout;
  private boolean usesSpareSession;
  private boolean observing;
  private volatile Optional<Postmaster> lastFound = Optional.empty();
  private @Nullable SharedMemory lastMemory;
  private volatile Optional<ProcessHandle> lastProcess = Optional.empty();
  private volatile long lastIncarnation;
  private volatile boolean isVolumeStalled;
  private volatile boolean acknowledges = true;
  private volatile List<?> stateFingerprint = List.of();
  private volatile Object upstreamSlots = "";

  public LocalInstance(LocalServerSettings config) {
    this.written = config;
    this.cluster = config.cluster();
    this.config = OwnedParameters.removeFrom(config.withClusterConfiguration(cluster));
    this.queryTimeout = config.times().observation();
    this.session = new PersistentSession(config, Optional.empty());
    this.markerSession = new PersistentSession(config, Optional.of(PrimacyDatabase.NAME));
    this.spareSession = new PersistentSession(config, Optional.empty());
  }

  public LocalServerSettings config() {
    return config;
  }

  /**
   * Takes over the parameters and client rules of a changed configuration. They reach the server
   * with the next observation. May be called from any thread.
   */
  public synchronized void reconfigure(LocalServerSettings changed) {
    written = written.withReloadable(changed);
    mergeSettings();
  }

  /** Takes over the cluster's configuration. May be called from any thread. */
  public synchronized void reconfigure(ClusterConfiguration changed) {
    cluster = changed;
    mergeSettings();
  }

  /** Chooses the role whose settings {@link #config} has. May be called from any thread. */
  public synchronized void setRole(ServerRole next) {
    if (next != role) {
      role = next;
      mergeSettings();
    }
  }

  /** Takes the role of an observed server, unless an effect is about to change it. */
  public void followRole(ObservedServer server) {
    if (lock.isEffectWaiting()) {
      return;
    }
    if (server instanceof ObservedServer.Primary) {
      setRole(ServerRole.PRIMARY);
    } else if (server instanceof ObservedServer.Standby) {
      setRole(ServerRole.STANDBY);
    }
  }

  /** Returns what this host's file says, without the cluster's configuration. */
  public synchronized LocalServerSettings hostSettings() {
    return written;
  }

  /**
   * Gives a parameter a value, unless the operator has configured one. May be called from any
   * thread.
   *
   * @param value empty for PostgreSQL's own default
   */
  public synchronized void setDefault(String name, Optional<String> value) {
    if (!value.equals(Optional.ofNullable(defaults.get(name)))) {
      value.ifPresentOrElse(v -> defaults.put(name, v), () -> defaults.remove(name));
      mergeSettings();
    }
  }

  private void mergeSettings() {
    LocalServerSettings all =
        OwnedParameters.removeFrom(written.withClusterConfiguration(cluster, role));
    Map<String, String> parameters = new TreeMap<>(all.parameters());
    defaults.forEach(parameters::putIfAbsent);
    config = all.with(parameters, all.hba());
  }

  public DataDirectory directory() {
    return config.directory();
  }

  public ReplacementPaths replacementPaths() throws IOException {
    return ReplacementPaths.of(config);
  }

  /**
   * Sets the time limit for answers. It is short for an observation of the server. It is longer for
   * an effect, which may have to wait for a file sync on a busy disk.
   */
  public void setQueryTimeout(Duration answer) {
    queryTimeout = answer;
  }

  /** Takes over the tag {@code acknowledge}. May be called from any thread. */
  public void setAcknowledges(boolean may) {
    acknowledges = may;
  }

  /** Whether this node may be a synchronous standby. */
  public boolean acknowledges() {
    return acknowledges;
  }

  public ChangeGate gate() {
    return gate;
  }

  public Findings findings() {
    return findings;
  }

  public LockHolderLookup lockHolders() {
    return lockHolders;
  }

  public ServerStateLock lock() {
    return lock;
  }

  /**
   * Begins an observation of the server.
   *
   * @param duringEffect whether an effect waits meanwhile, so that the observation needs its own
   *     session
   */
  public void beginObservation(boolean duringEffect) {
    observing = true;
    usesSpareSession = duringEffect;
    lastFound = Optional.empty();
  }

  public void finishObservation() {
    observing = false;
    usesSpareSession = false;
  }

  /**
   * Like {@link #findPostmaster}, but during an observation it returns the one that the observation
   * has found.
   */
  public Optional<Postmaster> recentPostmaster() throws IOException {
    Optional<Postmaster> found = lastFound;
    return observing && found.isPresent() ? found : findPostmaster();
  }

  public void closeSpareSession() {
    spareSession.close();
  }

  /** Returns the postmaster if it is running. */
  public Optional<Postmaster> findPostmaster() throws IOException {
    Optional<Postmaster> found = Postmaster.of(config.dataDir());
    // A clean end removes postmaster.pid, but a stop must still find the processes that remain. So
    // the shared memory is remembered here.
    found.flatMap(Postmaster::memory).ifPresent(memory -> lastMemory = memory);
    Optional<Postmaster> living = found.filter(Postmaster::isAlive);
    lastFound = living;
    if (living.isPresent() && living.get().incarnation() != lastIncarnation) {
      lastProcess = ProcessHandle.of(living.get().pid());
      lastIncarnation = living.get().incarnation();
    }
    return living;
  }

  /**
   * Returns the postmaster that was last found, if it still exists. It reads no file of the server.
   */
  public Optional<ProcessHandle> findLastSeenProcess() {
    return lastProcess.filter(ProcessHandle::isAlive);
  }

  /** Whether one of the server's volumes hangs or refuses writes. */
  public boolean isVolumeStalled() {
    return isVolumeStalled;
  }

  /** Takes the newest result of the test writes. May be called from any thread. */
  public void setVolumeStalled(boolean isStalled) {
    isVolumeStalled = isStalled;
  }

  /** Takes the state that an observation has found. */
  public void recordState(ServerState state) {
    stateFingerprint = state.toFingerprint();
  }

  /**
   * Records a value that changes with the replication slots of this standby's primary. Changes of
   * slots write no WAL.
   */
  public void recordUpstreamSlots(Object fingerprint) {
    upstreamSlots = fingerprint;
  }

  /**
   * Changes with the WAL, the streams, the settings and the agent's mode. It needs no I/O, and any
   * thread may call it.
   */
  public List<?> fingerprint() {
    return List.of(lastIncarnation, stateFingerprint, config, gate.mode());
  }

  /**
   * Like {@link #fingerprint}, but also changes with slots, checkpoints and the archiver's
   * progress. It may wait for the disk.
   */
  public List<?> readWalFingerprint() {
    File data = config.dataDir().toFile();
    File[] slots =
        Objects.requireNonNullElse(new File(data, "pg_replslot").listFiles(), new File[0]);
    Stream<File> others =
        Stream.of(
                "pg_replslot", "pg_wal/archive_status", "global/pg_control", "postgresql.auto.conf")
            .map(name -> new File(data, name));
    return List.of(
        fingerprint(),
        upstreamSlots,
        Stream.concat(Stream.of(slots), others).map(File::lastModified).toList());
  }

  /** Returns whether neither the postmaster nor any other process of the last start is left. */
  public boolean hasEnded() throws IOException {
    return findPostmaster().isEmpty() && !isSharedMemoryAttached();
  }

  /**
   * Returns whether any process of the last start is left. Called only when no postmaster is
   * running.
   */
  public boolean isSharedMemoryAttached() throws IOException {
    SharedMemory memory = lastMemory;
    if (memory != null) {
      return memory.isAttached();
    }
    return Files.isDirectory(config.dataDir()) && ServerProcesses.hasPostgresIn(config.dataDir());
  }

  /** Describes the remaining processes of the last start to operators, as a {@code ps} command. */
  public String describeSurvivingProcesses() throws IOException {
    List<Integer> pids = new ArrayList<>();
    findPostmaster().ifPresent(p -> pids.add(p.pid()));
    SharedMemory memory = lastMemory;
    if (memory != null) {
      memory.listAttachedPids().stream().filter(pid -> !pids.contains(pid)).forEach(pids::add);
    }
    return pids.isEmpty()
        ? ""
        : " (to see them: ps -o pid,stat,wchan,args -p "
            + pids.stream().map(String::valueOf).collect(Collectors.joining(",", "", ")"));
  }

  public Optional<SharedMemory> lastSharedMemory() {
    return Optional.ofNullable(lastMemory);
  }

  /** Returns the kept session. Throws if the server accepts no sessions. */
  public SuperuserSession session() throws SQLException, IOException {
    return usesSpareSession
        ? spareSession.getOrOpen(
            requireAcceptingPostmaster().incarnation(), config.times().observation())
        : session.getOrOpen(requireAcceptingPostmaster().incarnation(), queryTimeout);
  }

  /** Returns a kept session in the database of the epoch table, which may not exist. */
  SuperuserSession markerSession() throws SQLException, IOException {
    return markerSession.getOrOpen(
        requireAcceptingPostmaster().incarnation(), config.times().observation());
  }

  private Postmaster requireAcceptingPostmaster() throws SQLException, IOException {
    Optional<Postmaster> running = recentPostmaster();
    if (running.isEmpty()) {
      throw new SQLException("PostgreSQL does not run", "08001");
    }
    if (!running.get().acceptsSessions()) {
      throw new SQLException(
          "PostgreSQL accepts no connections; its status is '" + running.get().status() + "'",
          "57P03");
    }
    return running.get();
  }

  public ServerState readState() throws SQLException, IOException {
    SuperuserSession kept = session();
    try {
      return ServerState.read(kept);
    } catch (SQLException e) {
      (usesSpareSession ? spareSession : session).onFailure(e);
      if (kept.isOpen() || SuperuserSession.isTimeout(e)) {
        throw e;
      }
    }
    // Somebody has ended the session, for example by dropping its database. The server may be
    // healthy.
    lastFound = Optional.empty();
    return ServerState.read(session());
  }

  @Override
  public void close() {
    session.close();
    spareSession.close();
    markerSession.close();
  }
}
