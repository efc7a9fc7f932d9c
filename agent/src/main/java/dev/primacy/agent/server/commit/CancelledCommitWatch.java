package dev.primacy.agent.server.commit;

import dev.primacy.agent.server.lifecycle.ServerLogExcerpt;
import dev.primacy.api.v1.LostCommits;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.ProcessStatus;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** Follows the server's log for {@link CancelledCommits}, and reports those that were lost. */
public final class CancelledCommitWatch {

  private static final Duration INTERVAL = Duration.ofSeconds(1);

  // The offsets alone are saved only this often. The next agent reads that much a second time.
  private static final long SAVE_EVERY_BYTES = 16 << 20;

  private final LocalInstance instance;
  private volatile List<LostCommits> lost = List.of();
  private Optional<CancelledCommits> known = Optional.empty(); // only the rounds use it

  public CancelledCommitWatch(LocalInstance instance) {
    this.instance = instance;
  }

  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(
        _ -> Schedule.every(INTERVAL), this::runRound, new TaskWorker("cancelled-commits"));
  }

  public List<LostCommits> listLost() {
    return lost;
  }

  private void runRound(Turn turn) throws IOException, SQLException {
    LocalServerSettings config = instance.config();
    lost = LostCommitsFile.read(config);
    if (turn.facts().token().isEmpty()) {
      return;
    }
    long token = turn.facts().token().getAsLong();
    SortedSet<Path> logs = listLogs(config);
    if (known.isEmpty()) {
      known = CancelledCommits.load(config);
    }
    CancelledCommits next =
        known
            .filter(before -> before.token() == token)
            .orElseGet(() -> CancelledCommits.begin(token, logs))
            .withNewLines(logs);
    keep(next);
    if (next.lacksBound() && turn.primary().isPresent()) {
      keep(next.withBound(readFlushed(config)));
    }
  }

  private void keep(CancelledCommits next) throws IOException {
    if (!known.map(CancelledCommitWatch::summarize).equals(Optional.of(summarize(next)))) {
      Path file = AgentFile.CANCELLED_COMMITS.pathIn(instance.config());
      instance
          .gate()
          .run(ChangeKind.STATE_DIRECTORY, () -> DurableFiles.write(file, next.format()));
    }
    known = Optional.of(next);
  }

  private static List<?> summarize(CancelledCommits state) {
    return List.of(
        state.token(),
        state.counts(),
        state.offsets().keySet(),
        state.offsets().values().stream().map(offset -> offset / SAVE_EVERY_BYTES).toList());
  }

  /** The last observation will not do, because it may be older than a line of the log. */
  private static Lsn readFlushed(LocalServerSettings config) throws SQLException {
    try (SuperuserSession session =
        SuperuserSession.openForPolls(config, config.times().effect())) {
      return session.queryOne(
          "select pg_current_wal_flush_lsn()", row -> Lsn.parse(row.getString(1)));
    }
  }

  /** Lists the files to which the server may log, also if somebody else has started it. */
  static SortedSet<Path> listLogs(LocalServerSettings config) throws IOException {
    List<Path> candidates = new ArrayList<>(List.of(config.serverLog()));
    ServerLogExcerpt.findCollectorFile(config).ifPresent(candidates::add);
    Postmaster.of(config.dataDir())
        .filter(Postmaster::isAlive)
        .flatMap(postmaster -> ProcessStatus.findStandardError(postmaster.pid()))
        .ifPresent(candidates::add);
    SortedSet<Path> logs = new TreeSet<>();
    for (Path candidate : candidates) {
      if (Files.isRegularFile(candidate)) {
        logs.add(candidate.toRealPath());
      }
    }
    return logs;
  }
}
