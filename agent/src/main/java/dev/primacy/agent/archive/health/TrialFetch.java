package dev.primacy.agent.archive.health;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE;

import dev.primacy.agent.archive.ExpectedFiles;
import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.api.v1.Archiver;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the primary's last archived file about once a minute, on every node. PostgreSQL believes
 * a command that reports success, even if it has dropped the file or stored it where only one host
 * can read it. This also tests each node's {@code backup.restore_command}.
 */
final class TrialFetch {
  private static final Logger LOGGER = LoggerFactory.getLogger(TrialFetch.class);
  private static final String SUBJECT = "fetching from the archive";
  private static final Duration MAX_FETCH_INTERVAL = Duration.ofMinutes(1);
  private static final int RETRIES_PER_INTERVAL = 6;
  private static final int SAME_FILE_INTERVAL_FACTOR = 10;
  private static final int MAX_UNPROVEN = 20;
  private static final String NOT_FOUND = "backup.restore_command does not find it";

  // A .backup file stands for its segment. Not all tools hand out .partial files.
  private static final String LAST_ARCHIVED =
      """
      select case when last_archived_time > pg_postmaster_start_time()
          and last_archived_wal not like '%.partial' then left(last_archived_wal, 24) else '' end,
        pg_size_bytes(current_setting('wal_segment_size')), system_identifier
      from pg_stat_archiver, pg_control_system()
      """;
  // PostgreSQL keeps the file of the last backup. The clone of a standby is no backup.
  private static final String LAST_BACKUP =
      """
      select coalesce(max(left(name, 24) collate "C"), '') from pg_ls_dir('pg_wal', true, false) name
      where case when name like '%.backup'
        then position('LABEL: primacy' in pg_read_binary_file('pg_wal/' || name, 0, 2000, true)) = 0 end
      """;

  private final LocalInstance instance;
  private final WalArchive archive;
  private volatile boolean answered; // whether the last round needs no retry
  private volatile Optional<String> testedCommand = Optional.empty();
  private volatile Optional<Fetched> fetched = Optional.empty();
  private volatile boolean closed;

  // The files that have yet to be fetched, each with the time by which the archive must have it.
  // Barman and NFS show a new file late.
  private final SequencedMap<String, Deadline> unproven = new LinkedHashMap<>();
  private String logged = "";

  private record Fetched(String file, long atNanos, Deadline again) {}

  /** What the primary says. {@code backup} is the first segment of its last backup, if known. */
  private record Archived(String file, long segmentBytes, long systemId, String backup) {}

  TrialFetch(LocalInstance instance) {
    this.instance = instance;
    this.archive = WalArchive.of(instance);
  }

  Schedule schedule() {
    return Schedule.every(interval().dividedBy(answered ? 1 : RETRIES_PER_INTERVAL))
        .rerunOnChange(restoreCommand());
  }

  Archiver addTo(Archiver figures) {
    return fetched
        .map(last -> Duration.ofNanos(System.nanoTime() - last.atNanos()).toMillis())
        // In whole seconds. Otherwise the details would change, and be sent, with every report.
        .map(ago -> figures.toBuilder().setFetchedMillisAgo(ago - ago % 1000).build())
        .orElse(figures);
  }

  void close() {
    closed = true;
  }

  private Optional<String> restoreCommand() {
    return instance.config().cluster().postgres().backup().restoreCommand();
  }

  private Duration interval() {
    Duration maxDelay = instance.config().cluster().postgres().backup().maxArchiveDelay();
    return maxDelay.compareTo(MAX_FETCH_INTERVAL) < 0 ? maxDelay : MAX_FETCH_INTERVAL;
  }

  void runRound(ObservedServer server) throws SQLException, IOException {
    answered = false;
    boolean followsOtherSite =
        server instanceof ObservedServer.Standby follower
            && follower.upstream().filter(ObservedServer.Upstream::isOfStandbyCluster).isPresent();
    if (followsOtherSite || !restoreCommand().equals(testedCommand)) {
      testedCommand = restoreCommand();
      fetched = Optional.empty();
      unproven.clear();
      instance.findings().publish(SUBJECT, List.of());
    }
    try {
      Optional<Archived> last =
          testedCommand.isEmpty() ? Optional.empty() : queryPrimaryForLastArchived(server);
      if (last.isPresent()) {
        recordSample(last.get());
        instance.findings().publish(SUBJECT, fetchUnprovenFiles(last.get()).stream().toList());
      }
    } catch (SQLException | IOException e) {
      // The error is ignored on a standby that has lost its primary, because that loss is reported
      // separately.
      if (!(server instanceof ObservedServer.Standby standby) || standby.receiving()) {
        throw e;
      }
    }
  }

  private Optional<Archived> queryPrimaryForLastArchived(ObservedServer server)
      throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    if (server instanceof ObservedServer.Primary) {
      try (SuperuserSession session =
          SuperuserSession.openForPolls(config, config.times().busyTimeout())) {
        return Optional.of(queryLastArchived(session.connection()));
      }
    }
    // The other site may have an archive of its own.
    Optional<Address> upstream =
        server instanceof ObservedServer.Standby standby
            ? standby
                .followedUpstream()
                .filter(u -> !u.isOfStandbyCluster())
                .flatMap(u -> Address.parse(u.primaryAddress()))
            : Optional.empty();
    if (upstream.isEmpty()) {
      return Optional.empty();
    }
    try (Connection connection = new CopySource(config, upstream.get()).connect()) {
      return Optional.of(queryLastArchived(connection));
    }
  }

  private Archived queryLastArchived(Connection connection) throws SQLException {
    String query =
        "select *, (%s) from (%s) a"
            .formatted(unproven.isEmpty() ? "''" : LAST_BACKUP, LAST_ARCHIVED);
    return Queries.queryAll(
            connection,
            query,
            row -> new Archived(row.getString(1), row.getLong(2), row.getLong(3), row.getString(4)))
        .getFirst();
  }

  /** Samples from an outage are kept, because pgBackRest drops files when its queue is full. */
  private void recordSample(Archived last) {
    unproven.keySet().removeIf(file -> file.compareTo(last.backup()) < 0);
    if (!last.file().isEmpty() && !isFresh(last.file()) && !unproven.containsKey(last.file())) {
      if (unproven.size() == MAX_UNPROVEN) {
        // The oldest and the newest ones stay.
        unproven.remove(List.copyOf(unproven.keySet()).get(MAX_UNPROVEN / 2));
      }
      unproven.put(last.file(), Deadline.after(interval()));
    }
  }

  private boolean isFresh(String file) {
    return fetched
        .filter(last -> last.file().equals(file) && !last.again().hasPassed())
        .isPresent();
  }

  private Optional<ServerFinding> fetchUnprovenFiles(Archived last) {
    for (Map.Entry<String, Deadline> next : new LinkedHashMap<>(unproven).entrySet()) {
      boolean isOverdue = next.getValue().hasPassed();
      Optional<String> failure = fetch(next.getKey(), last);
      if (failure.isPresent()) {
        return isOverdue && !closed
            ? Optional.of(buildFinding(next.getKey(), failure.get(), last))
            : Optional.empty();
      }
      answered = true;
    }
    return Optional.empty();
  }

  private ServerFinding buildFinding(String file, String why, Archived last) {
    boolean isHole =
        why.equals(NOT_FOUND)
            && last.file().compareTo(file) > 0
            && (isFresh(last.file()) || fetch(last.file(), last).isEmpty());
    if (isHole) {
      answered = true;
    }
    return isHole
        ? Findings.problem(
            SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE,
            file,
            "the archive has later files, but lacks %s, although archive_command reported success; a restore from an older backup would end there without an error"
                .formatted(file),
            "take a new backup now")
        : Findings.problem(
            SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE,
            "",
            "PostgreSQL has archived %s, but %s; a restore on this host would fail or end early"
                .formatted(file, why),
            "check that archive_command stores files where every host can read them; for the output, type on this host: journalctl -u primacy-agent -g 'trial fetch'");
  }

  /** Returns what went wrong, without the command's output. */
  private Optional<String> fetch(String file, Archived last) {
    Path place = instance.config().stateDir();
    Path target = AgentFile.TRIAL_FETCH.pathIn(place);
    try {
      if (Files.getFileStore(place).getUsableSpace() < 2 * last.segmentBytes()) {
        return Optional.of(place + " has no room to fetch it");
      }
      try {
        return switch (archive.fetch(
            file,
            target,
            new ExpectedFiles(List.of(last.file()), true),
            Deadline.after(MAX_FETCH_INTERVAL, () -> closed))) {
          case WalArchive.Answer.NotFound(String output) -> recordFailure(file, NOT_FOUND, output);
          case WalArchive.Answer.NoAnswer(String why, String output) ->
              recordFailure(file, why, output);
          case WalArchive.Answer.Found _ ->
              file.endsWith(".history")
                      || WalArchive.isSegmentOf(target, last.systemId(), last.segmentBytes())
                  ? recordSuccess(file)
                  : recordFailure(
                      file,
                      "what backup.restore_command fetches is not a complete WAL segment of this cluster",
                      "");
        };
      } finally {
        Files.deleteIfExists(target);
      }
    } catch (IOException e) {
      return Optional.of("the agent cannot fetch it (%s)".formatted(FailureText.describe(e)));
    }
  }

  private Optional<String> recordSuccess(String file) {
    Deadline again = Deadline.after(interval().multipliedBy(SAME_FILE_INTERVAL_FACTOR));
    fetched = Optional.of(new Fetched(file, System.nanoTime(), again));
    unproven.remove(file);
    return Optional.empty();
  }

  private Optional<String> recordFailure(String file, String why, String output) {
    boolean isOldest = unproven.keySet().stream().limit(1).anyMatch(file::equals);
    if (!closed && isOldest && !logged.equals(file + why)) {
      logged = file + why;
      LOGGER.info(
          "the trial fetch of {} will be repeated: {}{}",
          file,
          why,
          output.isEmpty() ? "" : ": " + output);
    }
    return Optional.of(why);
  }
}
