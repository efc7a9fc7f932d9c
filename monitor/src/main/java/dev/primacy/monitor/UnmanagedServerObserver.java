package dev.primacy.monitor;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Collects the facts about a server that Primacy does not manage. It writes nothing, and needs
 * nothing of Primacy's in the server. The data may be exchanged between two observations.
 */
public final class UnmanagedServerObserver implements AutoCloseable {

  // The receiver also knows its source if primary_conninfo names a service, or several hosts.
  private static final String RECEIVER =
      """
      select sender_host, sender_port,
        substring(conninfo from ' application_name=(.*) fallback_application_name='),
        coalesce(nullif(current_setting('cluster_name'), ''), 'walreceiver')
      from pg_stat_wal_receiver where sender_host <> ''
      """;

  private final LocalServerSettings config;
  private final DataDirectory directory;
  private final DataMountCheck volume;
  private final ObserverSession session;
  private final OldestWal oldestWal;
  private final ServerDetails.Builder details = ServerDetails.newBuilder();

  private long volumeNoted = -1; // the incarnation of the server

  public UnmanagedServerObserver(LocalServerSettings config) {
    this.config = config;
    this.directory = config.directory();
    this.volume = new DataMountCheck(config.volumeMarkerFile());
    this.session = new ObserverSession(config);
    this.oldestWal = new OldestWal(directory.segments());
  }

  /** Returns what the last observation has found only for operators. */
  public ServerDetails details() {
    return details.build();
  }

  public LocalFacts collect() {
    details.clear();
    try {
      DataDirectory.Contents contents = directory.inspectContents();
      MajorUpgradeDetector.find(config).ifPresent(details::addFindings);
      if (contents instanceof DataDirectory.Contents.Data(long systemId)
          && !directory.isBeingBootstrapped()) {
        return collectWithData(systemId);
      }
      session.close();
      Optional<String> unusable =
          contents instanceof DataDirectory.Contents.Foreign(String reason)
              ? Optional.of(reason)
              : volume.findMissingMount();
      return LocalFactsCollector.buildFactsWithoutData(
          unusable
              .<ObservedServer>map(ObservedServer.Unusable::new)
              .orElseGet(ObservedServer.Absent::new));
    } catch (IOException e) {
      session.close();
      return LocalFactsCollector.buildFactsWithoutData(
          new ObservedServer.Unusable(FailureText.describe(e)));
    }
  }

  /** Saves in the state directory on which disks the observed data lie. */
  public void rememberDisks(LocalFacts facts) {
    if (facts.systemId().isPresent()
        && volumeNoted != facts.incarnation()
        && volume.saveMountPoints(directory)) {
      volumeNoted = facts.incarnation();
    }
  }

  private LocalFacts collectWithData(long systemId) throws IOException {
    Optional<Postmaster> running = Postmaster.of(directory.path()).filter(Postmaster::isAlive);
    ObservedServer server = new ObservedServer.Down(false);
    boolean fsync = false;
    long incarnation = running.map(Postmaster::incarnation).orElse(0L);

    try {
      if (running.isEmpty()) {
        session.close();
      } else {
        SuperuserSession open = session.getOrOpen(running.get());
        ServerState state = ServerState.read(open);
        server = state.inRecovery() ? observeStandby(state, open) : observePrimary(state);
        fsync = state.settings().fsync();
        details.setServerVersion(state.settings().version());
      }
    } catch (SQLException e) {
      server = new ObservedServer.Unresponsive(session.recordFailure(e));
    }
    HistoryFiles history = directory.historyFiles();
    return new LocalFacts(
            OptionalLong.of(systemId),
            directory.readToken(),
            incarnation,
            fsync,
            server,
            session.refusal().map(why -> new Trouble(Trouble.Kind.LOGIN_REFUSED, why)))
        .withStoredTimeline(history.readLineageWithoutSaving(history.findNewestNumber()).current());
  }

  private ObservedServer observePrimary(ServerState state) throws IOException {
    LocalFactsCollector.addStandbyLags(state, details);
    return new ObservedServer.Primary(
        directory.historyFiles().readLineageWithoutSaving(state.timeline().orElseThrow()),
        WalEndFinder.findFlushedEnd(directory, state),
        state.settings().standbyNames(),
        Optional.empty(),
        Epoch.NONE,
        state.walsenders().stream().map(ServerState.Sender::row).toList(),
        0,
        0,
        oldestWal.findBefore(state.flushed(), state.settings().segmentBytes()),
        state.settings().applyDelayMillis() > 0);
  }

  private ObservedServer observeStandby(ServerState state, SuperuserSession open)
      throws IOException, SQLException {
    Optional<HistoryFiles.Fork> end =
        WalEndFinder.findEndWithTimelineNumber(
            directory, WalEndFinder.findReceivedEnd(state), state);
    if (end.isEmpty()) {
      return new ObservedServer.Unresponsive("no WAL file contains the end of its WAL");
    }
    details.setReplayPace(LocalFactsCollector.readReplayObstacles(state));
    Lineage lineage = directory.historyFiles().readLineageWithoutSaving(end.get().timeline());
    Optional<ObservedServer.Upstream> upstream = readUpstream(state, open);
    return new ObservedServer.Standby(
        new Position(lineage.current(), end.get().lsn()),
        lineage,
        false,
        upstream,
        state.receiver(),
        state.heardMillisAgo(),
        state.replayed(),
        Epoch.NONE,
        upstream.isPresent() && state.parkedAt().isPresent() && !state.isStreaming(),
        state.settings().applyDelayMillis() > 0);
  }

  private static Optional<ObservedServer.Upstream> readUpstream(
      ServerState state, SuperuserSession open) throws SQLException {
    // A receiver that has changed its timeline shows primary_conninfo as it was written.
    Map<String, String> written = ConnInfo.parse(state.settings().primaryConninfo()).parameters();
    return open
        .query(
            RECEIVER,
            row ->
                new ObservedServer.Upstream(
                    new Address(row.getString(1), row.getInt(2)).toString(),
                    Objects.requireNonNullElse(
                        row.getString(3),
                        written.getOrDefault("application_name", row.getString(4)))))
        .stream()
        .findFirst()
        .or(() -> ConnInfo.parseUpstream(state.settings().primaryConninfo()))
        .or(() ->
            state.mayRestoreFromArchive()
                ? Optional.of(ObservedServer.Upstream.ARCHIVE)
                : Optional.empty());
  }

  /** Closes the session. The next observation opens another. */
  @Override
  public void close() {
    session.close();
  }
}
