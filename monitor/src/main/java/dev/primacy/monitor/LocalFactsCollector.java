package dev.primacy.monitor;

import dev.primacy.api.v1.ReplayPace;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.ApplyDelay;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.config.StandbyLimits;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.DataMover;
import dev.primacy.postgres.disk.UnloggedHints;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.Checkpoints;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.ReplayBlockReason;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.wal.DuplicateTimelines;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the facts about this host's server from its files, its processes and one SQL statement.
 */
public final class LocalFactsCollector implements AutoCloseable {

  private static final Trouble DIVERGED =
      new Trouble(
          Trouble.Kind.DATA_DIVERGED,
          "PostgreSQL was started here without standby.signal, and wrote WAL that the primary does not"
              + " have; Primacy no longer uses these data, but they stay until an operator discards them");
  private static final String NO_FILE_HANDLES = "Too many open files";

  private static final Duration STREAM_GRACE_PERIOD = Duration.ofSeconds(3);
  private static final Duration LIMIT_CHECK_INTERVAL = Duration.ofSeconds(1);

  private record StreamAttempt(
      long incarnation, Optional<ObservedServer.Upstream> upstream, Lsn replayed) {}

  private final LocalInstance instance;
  private final IncarnationObservations observations;
  private final EpochMarkerTable marker;
  private final Checkpoints checkpoints;
  private final Runnable observeSoon;
  private final LocalCommitProbe commits;
  private Optional<StreamAttempt> streamAttempt = Optional.empty();
  private Deadline streamDue = Deadline.after(STREAM_GRACE_PERIOD);
  private boolean isLimitTooLow;
  private Deadline limitCheckDue = Deadline.after(Duration.ZERO);
  private final OldestWal oldestWal;
  private final SilentStandbys silent = new SilentStandbys();
  private final ClosedStandbyCheck closed;
  private @Nullable ProcessWatch postmasterWatch;
  private @Nullable ProcessWatch receiverWatch;
  private Lsn markerReadAt = Lsn.ZERO;

  private final DataMountCheck volume;
  // The incarnations of the server for which these notes are up to date.
  private long volumeNoted = -1;
  private long hintsNoted;
  private boolean moveInterrupted;
  private @Nullable ServerState lastState;
  private DuplicateTimelines twins;
  private ReplayMeter replay = new ReplayMeter();
  private final ServerDetails.Builder details = ServerDetails.newBuilder();

  public LocalFactsCollector(
      LocalInstance instance,
      IncarnationObservations observations,
      EpochMarkerTable marker,
      Checkpoints checkpoints,
      Runnable observeSoon,
      Consumer<Duration> committed) {
    this.instance = instance;
    this.observations = observations;
    this.marker = marker;
    this.checkpoints = checkpoints;
    this.observeSoon = observeSoon;
    this.oldestWal = new OldestWal(instance.directory().segments());
    this.twins = new DuplicateTimelines(instance.directory().historyFiles());
    this.closed = new ClosedStandbyCheck(instance, observations);
    this.volume = new DataMountCheck(instance.config().volumeMarkerFile());
    this.commits = new LocalCommitProbe(instance.config(), committed);
  }

  private record ServerObservation(
      ObservedServer server, boolean fsync, Optional<Trouble> trouble) {
    ServerObservation(ObservedServer server) {
      this(server, false, Optional.empty());
    }

    static ServerObservation closed(ObservedServer server, Trouble why) {
      return new ServerObservation(server, true, Optional.of(why));
    }
  }

  /** Returns what the last observation has found only for operators. */
  public ServerDetails details() {
    return details.build();
  }

  /** Returns the current facts, and changes nothing. */
  public LocalFacts collect() {
    details.clear();
    lastState = null;
    moveInterrupted = false;
    try {
      // Files below a file system that is not mounted are not this node's data.
      Optional<String> unmounted =
          instance.directory().readToken().isEmpty() ? volume.findMissingMount() : Optional.empty();
      if (unmounted.isPresent()) {
        return buildFactsWithoutData(new ObservedServer.Unusable(unmounted.get()));
      }
      DataMover mover = DataMover.of(instance.config());
      moveInterrupted = mover.isInterrupted();
      if (moveInterrupted && !mover.isOccupied()) {
        return buildFactsWithoutData(new ObservedServer.Absent());
      }
      return switch (instance.directory().inspectContents()) {
        case DataDirectory.Contents.Nothing _ -> buildFactsWithoutData(new ObservedServer.Absent());
        case DataDirectory.Contents.Foreign foreign ->
            buildFactsWithoutData(new ObservedServer.Unusable(foreign.reason()));
        case DataDirectory.Contents.Data data ->
            instance.directory().isBeingBootstrapped()
                ? buildFactsWithoutData(new ObservedServer.Absent())
                : addStoredTimeline(collectWithData(data.systemId()));
      };
    } catch (IOException e) {
      if (String.valueOf(e.getMessage()).contains(NO_FILE_HANDLES)) {
        // The agent knows nothing about its server any more. A restarted one can work again.
        throw new UncheckedIOException(
            "the agent can open no more files; raise its limit (ulimit -n, or LimitNOFILE= in"
                + " systemd)",
            e);
      }
      return buildFactsWithoutData(new ObservedServer.Unusable(FailureText.describe(e)));
    }
  }

  /**
   * Adds the newest timeline on disk while the agent is paused. The managers need that timeline to
   * find out what an operator has done during the pause.
   */
  private LocalFacts addStoredTimeline(LocalFacts facts) {
    try {
      return instance.gate().mode() == AgentMode.PAUSED && facts.token().isPresent()
          ? facts.withStoredTimeline(
              instance.directory().historyFiles().readNewestLineage().current())
          : facts;
    } catch (IOException e) {
      return facts.withTrouble(
          Trouble.Kind.CHECK_FAILED, "cannot check the paused server: " + e.getMessage());
    }
  }

  /**
   * Saves the state files on which these facts depend. This must be done before the facts are
   * reported. If saving corrects a file, the facts are collected again.
   */
  public LocalFacts saveStateFiles(LocalFacts seen) {
    ChangeGate gate = instance.gate();
    try {
      LocalFacts facts =
          moveInterrupted && gate.run(ChangeKind.ROLE, DataMover.of(instance.config())::recover)
              ? collect()
              : seen;
      return facts.systemId().isPresent()
              && gate.call(ChangeKind.STATE_FILES, () -> writeStateFiles(facts)).orElse(false)
          ? collect()
          : facts;
    } catch (IOException | SQLException e) {
      return buildFactsWithoutData(new ObservedServer.Unusable(FailureText.describe(e)));
    }
  }

  /** Returns whether the standby's history has changed by that. */
  private boolean writeStateFiles(LocalFacts facts) throws IOException {
    DataDirectory directory = instance.directory();
    long incarnation = facts.incarnation();
    if (volumeNoted != incarnation
        && facts.token().isPresent()
        && volume.saveMountPoints(directory)) {
      volumeNoted = incarnation;
    }
    if (hintsNoted != incarnation
        && lastState != null
        && new UnloggedHints(instance.config()).record(lastState)) {
      hintsNoted = incarnation;
    }
    if (facts.wal().storedTimeline().isPresent()) {
      directory.historyFiles().saveIds(facts.wal().storedTimeline().get().number());
    }
    switch (facts.server()) {
      case ObservedServer.Standby standby -> {
        if (standby.upstream().filter(ObservedServer.Upstream::isOfStandbyCluster).isPresent()
            && Files.exists(AgentFile.OTHER_SITE.pathIn(directory.path()))) {
          new StandbyMarkerFile(directory).write(standby.end().timeline());
        }
        return twins.correctHistory(
            standby.end().timeline().number(), new WalFileBackups(instance)::saveCopy);
      }
      case ObservedServer.Primary primary -> twins.forget(primary.lineage().current().number());
      case ObservedServer.Down(var _, var cleanEnd) when cleanEnd.isPresent() ->
          directory.historyFiles().saveIds(cleanEnd.get().timeline().number());
      default -> new StandbyMarkerFile(directory).saveDivergence();
    }
    return false;
  }

  /** Begins the background work whose results later observations read. */
  public void startProbes(LocalFacts facts) {
    closed.examineIfDue();
    if (facts.server() instanceof ObservedServer.Primary) {
      commits.probeIfDue(facts.incarnation(), instance);
    }
  }

  /**
   * Grows about once a second while transactions may be writing on this primary. Any thread may
   * call it.
   */
  public long countBusyRounds() {
    return commits.countBusyRounds();
  }

  static LocalFacts buildFactsWithoutData(ObservedServer server) {
    return new LocalFacts(
        OptionalLong.empty(), OptionalLong.empty(), 0, false, server, Optional.empty());
  }

  private LocalFacts collectWithData(long systemId) throws IOException {
    StandbyMarkerFile marker = new StandbyMarkerFile(instance.directory());
    ServerObservation seen =
        marker.hasDiverged()
            ? new ServerObservation(new ObservedServer.Absent(), false, Optional.of(DIVERGED))
            : observeServerDespiteHistory();
    return new LocalFacts(
            OptionalLong.of(systemId),
            instance.directory().readToken(),
            observations.incarnation(),
            seen.fsync(),
            seen.server(),
            seen.trouble())
        .withLimitTooLow(isLimitTooLow);
  }

  /** A server that runs must not be reported as unusable, because nobody would stop it. */
  private ServerObservation observeServerDespiteHistory() throws IOException {
    try {
      return observeServer();
    } catch (HistoryFiles.DamagedFileException e) {
      if (instance.findPostmaster().isEmpty()) {
        throw e;
      }
      return new ServerObservation(new ObservedServer.Unresponsive(FailureText.describe(e)));
    }
  }

  private ServerObservation observeServer() throws IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    if (observations.resetIfNew(running.map(Postmaster::incarnation).orElse(0L))) {
      marker.forgetReplayed();
      replay = new ReplayMeter();
      twins = new DuplicateTimelines(instance.directory().historyFiles());
      markerReadAt = Lsn.ZERO;
      isLimitTooLow = false;
    }
    if (new DrillMarkerFile(instance.directory()).exists()) {
      return new ServerObservation(observeDrill(running));
    }
    if (running.isEmpty()) {
      boolean attached = instance.isSharedMemoryAttached();
      return new ServerObservation(
          new ObservedServer.Down(
              attached, attached ? Optional.empty() : instance.directory().findCleanWalEnd()));
    }
    postmasterWatch = watch(postmasterWatch, running.get().pid(), running.get()::isAlive);
    if (!running.get().acceptsSessions()) {
      return closed
          .observe(running.get())
          .map(server ->
              running.get().isWarmStandby()
                  ? new ServerObservation(server, true, Optional.empty())
                  : ServerObservation.closed(server, ClosedStandbyCheck.NOT_OPEN))
          .orElseGet(
              () -> new ServerObservation(new ObservedServer.Unresponsive(running.get().status())));
    }
    instance.lockHolders().answerRequest();
    try {
      ServerState state = instance.readState();
      observations.setLockedOut(false);
      state.streamingReceiver().ifPresent(pid -> watchReceiver(running.get(), pid));
      ObservedServer server = state.inRecovery() ? observeStandby(state) : observePrimary(state);
      recordDetails(state, server);
      lastState = state;
      instance.recordState(state);
      return new ServerObservation(
          server,
          state.settings().fsync(),
          observations
              .explainUnknownWalEnd(state)
              .map(why -> new Trouble(Trouble.Kind.REPLAY_BLOCKED, why)));
    } catch (SQLException e) {
      if (!running.get().isAlive()) {
        return observeServer();
      }
      return closed
          .findLocked(running.get())
          .map(server -> ServerObservation.closed(server, ClosedStandbyCheck.LOCKED))
          .orElseGet(() ->
              new ServerObservation(
                  new ObservedServer.Unresponsive(String.valueOf(e.getMessage()))));
    }
  }

  /**
   * Observes a server that has the data of a drill. It reports no role and no WAL position, so that
   * no decision, health check or reconciliation uses those data.
   */
  private ObservedServer observeDrill(Optional<Postmaster> running) throws IOException {
    if (running.isEmpty()) {
      return new ObservedServer.Down(instance.isSharedMemoryAttached());
    }
    if (!running.get().acceptsSessions()) {
      var _ = closed.observe(running.get()); // a rewind needs to know when replay has ended
    } else if (!instance.directory().runsAsStandby()) {
      return ObservedServer.Unresponsive.servingDrill();
    }
    return new ObservedServer.Unresponsive("it has the data of a drill, and needs a rebuild");
  }

  /** Returns the walsenders of the last observation through which a standby could count twice. */
  public List<ServerState.Sender> mayCountTwice() {
    return silent.mayCountTwice(observations.provenRule().map(p -> p.rule().required()).orElse(0));
  }

  /**
   * Returns the walsenders whose standbys were silent or far behind at the last observation of a
   * primary.
   */
  public List<Integer> listLostWalsenderPids() {
    return silent.listLostWalsenderPids();
  }

  /**
   * The receiver ends when a stopping primary has sent its last WAL. A switchover waits for the
   * report of that, and writes would stand still until the agent's next heartbeat.
   */
  private void watchReceiver(Postmaster postmaster, int pid) {
    BooleanSupplier isAlive =
        () -> RunningProcesses.find(pid).filter(p -> p.parent() == postmaster.pid()).isPresent();
    receiverWatch = watch(receiverWatch, pid, isAlive);
  }

  private ProcessWatch watch(@Nullable ProcessWatch before, int pid, BooleanSupplier isAlive) {
    if (before != null && before.isFor(pid)) {
      return before;
    }
    closeWatch(before);
    return new ProcessWatch(pid, isAlive, observeSoon);
  }

  private ObservedServer observePrimary(ServerState state) throws IOException {
    int timeline = state.timeline().orElse(Timeline.FIRST.number());

    Lsn flushed = WalEndFinder.findFlushedEnd(instance.directory(), state);
    List<ObservedServer.Walsender> walsenders = new ArrayList<>();
    silent.observe(state.walsenders(), System.nanoTime());
    for (ObservedServer.Walsender walsender : silent.listConnectedWalsenders()) {
      walsenders.add(roundDownToCompleteRecord(flushed, state, walsender));
    }
    return new ObservedServer.Primary(
        instance.directory().historyFiles().readLineage(timeline),
        flushed,
        state.settings().standbyNames(),
        observations.loadedRule(),
        marker.lastAcknowledgedEpoch(observations.incarnation()),
        walsenders,
        commits.measureWaitMillis(observations.incarnation()),
        checkpoints.lastCompletedNumber(observations.incarnation()),
        oldestWal.findBefore(state.flushed(), state.settings().segmentBytes()),
        state.settings().applyDelayMillis() > 0);
  }

  /**
   * Reduces a walsender's flush position to the end of the last complete record, because a partial
   * record acknowledges no commit. A position beyond the primary's own WAL stays as it is, so that
   * the divergence is noticed.
   */
  private ObservedServer.Walsender roundDownToCompleteRecord(
      Lsn flushed, ServerState state, ObservedServer.Walsender walsender) throws IOException {
    Lsn reported = walsender.flushed();
    if (reported.isAfter(state.flushed())
        || reported.equals(Lsn.ZERO)
        || reported.equals(flushed)) {
      return walsender;
    }
    return walsender.withFlushed(
        reported.isAfter(flushed)
            ? flushed
            : WalEndFinder.findRecordEndBefore(reported, instance.directory(), state));
  }

  private ObservedServer observeStandby(ServerState state) throws IOException, SQLException {
    checkLimitsIfPaused(state);
    Optional<Lsn> settled = observations.findFinalWalEnd(state);
    Optional<HistoryFiles.Fork> end =
        WalEndFinder.findEndWithTimelineNumber(
            instance.directory(), settled.orElse(WalEndFinder.findReceivedEnd(state)), state);
    if (end.isEmpty()) {
      return new ObservedServer.Unresponsive("no WAL file contains the end of its WAL");
    }
    int timeline = end.get().timeline();

    Lineage lineage = instance.directory().historyFiles().readLineage(timeline);
    Optional<ObservedServer.Upstream> upstream = readUpstream(state);
    return new ObservedServer.Standby(
        new Position(lineage.current(), end.get().lsn()),
        lineage,
        settled.isPresent() && !isLimitTooLow, // a promotion would end the server
        upstream,
        state.receiver(),
        observations.heardMillisAgo(),
        state.replayed(),
        readReplayedMarker(state.replayed()),
        lacksWal(state, upstream),
        state.settings().applyDelayMillis() > 0 || new ApplyDelay(instance).isSuspended());
  }

  private void checkLimitsIfPaused(ServerState state) throws SQLException {
    if (isLimitTooLow
        || !state.heldUp().equals(Optional.of(ReplayBlockReason.PAUSED))
        || !limitCheckDue.hasPassed()) {
      return;
    }
    limitCheckDue = Deadline.after(LIMIT_CHECK_INTERVAL);
    try {
      isLimitTooLow = StandbyLimits.areTooLow(instance.session(), instance.config());
    } catch (IOException _) {
      // It is tried again. The data are not unusable only because pg_controldata could not run.
    }
  }

  /**
   * If a login takes longer than {@code wal_retrieve_retry_interval}, a refused standby tries again
   * at once, and is never seen parked. So receivers that get no stream for a while count too.
   */
  private boolean lacksWal(ServerState state, Optional<ObservedServer.Upstream> upstream) {
    boolean waits = upstream.isPresent() && !state.isStreaming();
    Optional<StreamAttempt> attempt =
        waits && state.heldUp().isEmpty()
            ? Optional.of(new StreamAttempt(observations.incarnation(), upstream, state.replayed()))
            : Optional.empty();
    if (attempt.isEmpty() || !attempt.equals(streamAttempt)) {
      streamAttempt = attempt;
      streamDue = Deadline.after(STREAM_GRACE_PERIOD);
    }
    return waits && (state.parkedAt().isPresent() || (state.receiver() && streamDue.hasPassed()));
  }

  private void recordDetails(ServerState state, ObservedServer server) {
    details.setServerVersion(state.settings().version());
    if (server instanceof ObservedServer.Standby standby) {
      details.setReplayPace(measureReplayPace(state, standby.end().lsn()));
    } else {
      addStandbyLags(state, details);
    }
  }

  static void addStandbyLags(ServerState state, ServerDetails.Builder details) {
    // If a standby has left an old connection behind, the one that has got furthest counts.
    state.walsenders().reversed().stream()
        .filter(sender -> !sender.row().replayed().equals(Lsn.ZERO))
        .sorted(Comparator.comparing(sender -> sender.row().written()))
        .forEach(sender -> details.putStandbyLags(sender.row().applicationName(), sender.lag()));
    state.walsenders().stream()
        .collect(Collectors.groupingBy(sender -> sender.row().applicationName()))
        .forEach((name, senders) -> {
          for (int i = 0; senders.size() > 1 && i < senders.size(); i++) {
            details.putStandbyLags(name + "#" + i, senders.get(i).lag());
          }
        });
  }

  static ReplayPace.Builder readReplayObstacles(ServerState state) {
    return ReplayPace.newBuilder()
        .setDelayMillis(Math.toIntExact(state.settings().applyDelayMillis()))
        .setStreaming(state.isStreaming())
        .setWaitsForDelay(state.heldUp().equals(Optional.of(ReplayBlockReason.DELAYED)))
        .setInConflict(state.heldUp().equals(Optional.of(ReplayBlockReason.IN_CONFLICT)))
        .setPaused(state.heldUp().equals(Optional.of(ReplayBlockReason.PAUSED)));
  }

  private ReplayPace measureReplayPace(ServerState state, Lsn end) {
    ReplayPace.Builder pace = readReplayObstacles(state);
    replay
        .observe(new MonoTime(System.nanoTime()), end, state.replayed(), state.heldUp().isPresent())
        .ifPresent(pace::setBytesPerSecond);
    return pace.build();
  }

  /**
   * Returns the upstream that is loaded, or else the one that the next reload or start would load.
   */
  private Optional<ObservedServer.Upstream> readUpstream(ServerState state) throws IOException {
    Optional<ObservedServer.Upstream> loaded =
        ConnInfo.parseUpstream(state.settings().primaryConninfo());
    if (loaded.isPresent()) {
      return loaded;
    }
    AutoConf file = instance.directory().readAutoConf();
    boolean restores =
        state.mayRestoreFromArchive()
            || file.getValue(OwnedSettings.RESTORE_COMMAND).filter(c -> !c.isBlank()).isPresent();
    return file.getValue(OwnedSettings.PRIMARY_CONNINFO)
        .flatMap(ConnInfo::parseUpstream)
        .or(() -> restores ? Optional.of(ObservedServer.Upstream.ARCHIVE) : Optional.empty());
  }

  private Epoch readReplayedMarker(Lsn replayed) throws IOException {
    if (!replayed.equals(markerReadAt) || marker.isUnread()) {
      markerReadAt = replayed;
      return marker.readReplayed();
    }
    return marker.lastReplayed();
  }

  @Override
  public void close() {
    commits.close();
    closeWatch(postmasterWatch);
    closeWatch(receiverWatch);
  }

  private static void closeWatch(@Nullable ProcessWatch watch) {
    if (watch != null) {
      watch.close();
    }
  }
}
