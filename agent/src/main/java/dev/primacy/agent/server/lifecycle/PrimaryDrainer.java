package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.archive.backlog.ArchiverHandover;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.Checkpoints;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.CompleteWalRecords;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a primary without a shutdown checkpoint, after the target of a switchover has flushed all
 * its WAL (decision 0065). docs/design/protocol.md#drain-the-primary has the steps.
 */
public final class PrimaryDrainer {

  /** How long the sessions and the target may take. A clean stop would cost far more. */
  public static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

  private static final Logger LOGGER = LoggerFactory.getLogger(PrimaryDrainer.class);
  private static final Duration INTERVAL = Duration.ofMillis(2);

  // For logical consumers, and for the standbys other than the target.
  private static final Duration WALSENDER_GRACE_PERIOD = Duration.ofMillis(300);

  // A client that has not sent its startup message yet, or is refused, has no such title.
  private static final Pattern TITLE = Pattern.compile("postgres: .*", Pattern.DOTALL);

  // These have no database, so they cannot commit, and no view of PostgreSQL shows them. If the
  // leader of autoprewarm were terminated, it would first save the list of all buffers.
  private static final Pattern TITLE_WITHOUT_DATABASE =
      Pattern.compile("postgres: (.*?: )?(logger|syslogger|autoprewarm leader)");

  // Every other kind is terminated, also one that an extension or a later version adds. The
  // launcher of apply workers is among those, because it would start them again.
  private static final String CANNOT_COMMIT =
      """
      select pid from pg_stat_get_activity(null)
      where backend_type in ('checkpointer', 'background writer', 'walwriter', 'walsummarizer',
        'archiver', 'io worker', 'autovacuum launcher')
      union all select pid from pg_stat_get_wal_senders() where state in ('streaming', 'catchup')
      """;

  private static final String WALSENDERS =
      """
      select a.application_name, coalesce(w.sent_lsn, '0/0'), coalesce(w.flush_lsn, '0/0')
      from pg_stat_get_wal_senders() w, pg_stat_get_activity(w.pid) a
      where w.state in ('streaming', 'catchup')
      """;

  private static final String FLUSHED_END =
      "select pg_current_wal_flush_lsn(), pg_current_wal_insert_lsn()";
  // A commit flushes all earlier WAL. This one leaves no row, and waits for no standby.
  private static final String FLUSH = "select pg_logical_emit_message(true, 'primacy', '')";

  private record Walsender(String name, Lsn sent, Lsn flushed) {}

  private record Drained(long incarnation, Position end) {}

  private final LocalInstance instance;
  private final ArchiverHandover archiver;
  private volatile Optional<Drained> drained = Optional.empty();

  public PrimaryDrainer(LocalInstance instance, ArchiverHandover archiver) {
    this.instance = instance;
    this.archiver = archiver;
  }

  /**
   * Adds the WAL end of a drained server to the facts, until it answers after its next start. Its
   * replay may take minutes, and a choice must not lose its evidence meanwhile.
   */
  public LocalFacts addDrainedWalEnd(LocalFacts facts) {
    drained =
        drained.filter(d ->
            facts.incarnation() == 0
                || facts.incarnation() == d.incarnation()
                || facts.server() instanceof ObservedServer.Unresponsive);
    return drained.map(d -> facts.withDrainedWalEnd(d.end())).orElse(facts);
  }

  /**
   * Returns whether the server is drained. If not, the caller must stop it cleanly, because a smart
   * shutdown may have begun.
   */
  public boolean drain(DrainTerms terms, Deadline deadline) throws IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    try {
      if (running.isEmpty()
          || (terms.onlyIfBusy() && !Checkpoints.isPrimaryBusy(instance.session()))) {
        return false;
      }
      Position end = new Attempt(running.get(), terms.target()).run(deadline);
      drained = Optional.of(new Drained(running.get().incarnation(), end));
      LOGGER.info(
          "PostgreSQL has sent all its WAL, up to {}, and stops without a checkpoint", end.lsn());
      return true;
    } catch (SQLException | IOException e) {
      LOGGER.warn(
          "the agent cannot stop PostgreSQL without a checkpoint, so writes wait longer: {}",
          FailureText.describe(e));
      return false;
    }
  }

  /** One drain of one start of the server. */
  private final class Attempt {
    private final Postmaster postmaster;
    private final String target;
    private final ServerState state;
    private final SuperuserSession session;
    private final int ownPid;
    private Set<Integer> admitted = Set.of();
    private Set<Integer> cannotCommit = Set.of();
    private Optional<Deadline> gracePeriod = Optional.empty();
    private Lsn end = Lsn.ZERO;
    private String obstacle = "the postmaster does not begin its shutdown";

    Attempt(Postmaster postmaster, String target) throws SQLException, IOException {
      this.postmaster = postmaster;
      this.target = target;
      this.state = instance.readState();
      this.session = instance.session();
      this.ownPid = session.queryOne("select pg_backend_pid()", row -> row.getInt(1));
    }

    Position run(Deadline deadline) throws SQLException, IOException {
      int timeline = state.timeline().orElseThrow(() -> new IOException("it runs as a standby"));
      Deadline limit = deadline.limitTo(DRAIN_TIMEOUT);
      archiver.hold(postmaster);
      refuseNewClients(limit);
      require(limit.await(INTERVAL, this::runRound));
      archiver.releaseCommand(postmaster, deadline);
      postmaster.signal(Libc.SIGQUIT);
      // The end of the agent's own backend shows that the postmaster starts no more workers.
      obstacle = "its sessions do not end after the immediate shutdown";
      admitted = Set.of(ownPid);
      require(deadline.await(INTERVAL, () -> listPossibleWriters().isEmpty()));
      var records =
          new CompleteWalRecords(
              instance.directory().walDirectory(), state.settings().segmentBytes());
      return new Position(
          instance.directory().historyFiles().readLineage(timeline).current(),
          findEndOfCommits(records, timeline, end));
    }

    private void require(boolean isInTime) throws IOException {
      if (!isInTime) {
        throw new IOException(obstacle);
      }
    }

    /** A client that connected earlier may still log in, and is in no view of PostgreSQL yet. */
    private void refuseNewClients(Deadline deadline) throws IOException {
      postmaster.signal(Libc.SIGTERM);
      require(
          deadline.await(
              INTERVAL,
              () -> instance.findPostmaster().filter(Postmaster::acceptsSessions).isEmpty()));
      admitted =
          postmaster.listChildren().stream()
              .map(RunningProcesses.ProcessInfo::pid)
              .collect(Collectors.toSet());
    }

    /** Takes the next step. Returns true if none is left. */
    private boolean runRound() throws SQLException, IOException {
      cannotCommit = new HashSet<>(session.query(CANNOT_COMMIT, row -> row.getInt(1)));
      List<Integer> writers = listPossibleWriters().stream().filter(pid -> pid != ownPid).toList();
      if (!writers.isEmpty()) {
        // The signal is repeated, because a session whose client reads nothing needs a second one.
        writers.forEach(Postmaster::terminateChild);
        obstacle = "the process with the PID %d does not end".formatted(writers.getFirst());
        return false;
      }
      List<Lsn> positions =
          session.queryOne(
              FLUSHED_END,
              row -> List.of(Lsn.parse(row.getString(1)), Lsn.parse(row.getString(2))));
      end = positions.getFirst();
      if (!end.equals(positions.getLast())) {
        session.execute(FLUSH);
        obstacle = "its WAL keeps growing";
        return false;
      }
      obstacle = "the target has not flushed all WAL";
      return isAllWalDelivered();
    }

    private boolean isAllWalDelivered() throws SQLException, IOException {
      List<Walsender> all =
          session.query(
              WALSENDERS,
              row ->
                  new Walsender(
                      row.getString(1), Lsn.parse(row.getString(2)), Lsn.parse(row.getString(3))));
      List<Walsender> ofTarget = all.stream().filter(w -> w.name().equals(target)).toList();
      if (ofTarget.isEmpty()) {
        // The target cannot connect again either, because the server refuses new connections.
        throw new IOException("the target does not stream");
      }
      if (ofTarget.stream().allMatch(w -> w.flushed().isBefore(end))) {
        return false;
      }
      gracePeriod = gracePeriod.or(() -> Optional.of(Deadline.after(WALSENDER_GRACE_PERIOD)));
      return all.stream().noneMatch(w -> w.sent().isBefore(end)) || gracePeriod.get().hasPassed();
    }

    /** A process without any title is exiting. It may take seconds to release the shared memory. */
    private List<Integer> listPossibleWriters() throws IOException {
      return postmaster.listChildren().stream()
          .map(RunningProcesses.ProcessInfo::pid)
          .filter(pid -> !cannotCommit.contains(pid))
          .filter(pid -> {
            String title = RunningProcesses.readTitle(pid).strip();
            return !TITLE_WITHOUT_DATABASE.matcher(title).matches()
                && (admitted.contains(pid) ? !title.isEmpty() : TITLE.matcher(title).matches());
          })
          .toList();
    }
  }

  /**
   * Returns {@code end}, or the end of the WAL files if they have a later commit. A background
   * worker may have started after the last round.
   */
  static Lsn findEndOfCommits(CompleteWalRecords records, int timeline, Lsn end)
      throws IOException {
    Lsn last = records.findIntactEnd(timeline, end, new Lsn(Long.MAX_VALUE));
    return records.hasNoCommit(timeline, end, last) ? end : last;
  }
}
