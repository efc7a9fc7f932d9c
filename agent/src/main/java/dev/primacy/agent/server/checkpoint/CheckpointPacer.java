package dev.primacy.agent.server.checkpoint;

import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.order.Goal;
import dev.primacy.core.speed.CheckpointPace;
import dev.primacy.core.upkeep.ChangeKind;
import dev.primacy.core.upkeep.Schedule;
import dev.primacy.core.upkeep.UpkeepRunner;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.session.BackgroundSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the server's changed pages as fast as the disk allows without a queue, so that an
 * immediate checkpoint has little left to do (decision 0060).
 *
 * <p>PostgreSQL does the writing, in spread checkpoints. Its checkpointer sleeps after each page
 * while it is ahead of its schedule, and a signal ends that sleep. So each signal writes one page.
 * Nothing needs to be undone if the signals stop.
 */
public final class CheckpointPacer {
  private static final Logger LOGGER = LoggerFactory.getLogger(CheckpointPacer.class);
  private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(1);

  private static final Duration STEP = Duration.ofMillis(50);

  private static final String STATE =
      "select pid, coalesce(wait_event, ''), %s::bigint from pg_stat_activity where backend_type = 'checkpointer' and %s"
          .formatted(CheckpointSql.WAL_SINCE_CHECKPOINT, CheckpointSql.COULD_DISTURB);

  // SQL has no other way to ask for a spread checkpoint. The end of the session aborts the backup,
  // which deserves no warning.
  private static final String SPREAD_CHECKPOINT =
      "set log_min_messages = error; set client_connection_check_interval = 500; select pg_backup_start('primacy checkpoint', false)";

  private record Checkpointer(int pid, String waitEvent, long walBytes) {}

  /**
   * The times after which an immediate checkpoint writes the rest.
   *
   * @param longestSlow if all test writes take {@code slowWrite} for so long, clients suffer
   *     anyway, and may need the move
   */
  record Limits(
      Duration longest, Duration atHostShutdown, Duration slowWrite, Duration longestSlow) {
    static final Limits DEFAULT =
        new Limits(
            Duration.ofMinutes(10),
            Duration.ofSeconds(15),
            Duration.ofMillis(100),
            Duration.ofSeconds(10));
  }

  private final LocalInstance instance;
  private final Limits limits;
  private final BackgroundTask requests = BackgroundTask.create("checkpoint-pacer");
  private volatile boolean isSwitchoverOrdered;
  private volatile boolean wasSwitchoverOrdered;
  private volatile boolean isSwitchoverPaced;
  private volatile Deadline nextQuickWrite = Deadline.after(Duration.ZERO);
  private volatile Optional<Deadline> hostShutdown = Optional.empty();

  public CheckpointPacer(LocalInstance instance) {
    this(instance, Limits.DEFAULT);
  }

  CheckpointPacer(LocalInstance instance, Limits limits) {
    this.instance = instance;
    this.limits = limits;
  }

  /**
   * Serves the callers of {@code primacy.checkpoint()}, such as a node that is rewound or cloned.
   */
  public void addTo(UpkeepRunner upkeep) {
    upkeep.addCheck(
        turn ->
            Schedule.every(REQUEST_INTERVAL)
                .onlyIf(turn.primary().isPresent() && !isSwitchoverOrdered),
        _ -> serveRequests());
  }

  private void serveRequests() {
    try {
      if (isRequested(instance.session())) {
        requests.start(Duration.ZERO, () -> pace(CheckpointPacer::isRequested));
      }
    } catch (SQLException | IOException e) {
      // The observation reports a server that does not answer.
    }
  }

  private static boolean isRequested(SuperuserSession session) throws SQLException {
    return session.queryOne(CheckpointSql.IS_REQUESTED, row -> row.getBoolean(1));
  }

  /** May be called from any thread. */
  public void recordGoal(Goal goal) {
    isSwitchoverOrdered = goal instanceof Goal.PrepareSwitchover;
    if (isSwitchoverOrdered) {
      wasSwitchoverOrdered = true;
    }
  }

  /** Shortens the pacing, because systemd waits for the handover only so long. */
  public void recordHostShutdown() {
    hostShutdown = Optional.of(Deadline.after(limits.atHostShutdown()));
  }

  /** Paces while that gains something. Returns false if the switchover was cancelled. */
  public boolean paceForSwitchover() {
    try {
      pace(_ -> {
        isSwitchoverPaced = true;
        return isSwitchoverOrdered;
      });
    } finally {
      isSwitchoverPaced = false;
    }
    return isSwitchoverOrdered || !wasSwitchoverOrdered;
  }

  /** Tells the managers that a switchover waits for the pacing, unless that hangs. */
  public LocalFacts addStage(LocalFacts facts) {
    return isSwitchoverPaced && !nextQuickWrite.hasPassed()
        ? facts.withCheckpoint(LocalFacts.CheckpointStage.PACED)
        : facts;
  }

  private interface Demand {
    boolean lasts(SuperuserSession session) throws SQLException;
  }

  private void pace(Demand demand) {
    LocalServerSettings config = instance.config();
    try (SuperuserSession session = SuperuserSession.open(config, config.times().patience())) {
      if (readCheckpointer(session).isPresent()) {
        instance.gate().run(ChangeKind.CHECKPOINT, () -> runRounds(session, demand));
      }
    } catch (SQLException | IOException e) {
      LOGGER.warn(
          "cannot pace the checkpoint, so it may slow clients down: {}", FailureText.describe(e));
    }
  }

  /**
   * Each checkpoint writes what has changed during the one before. They go on while they get
   * shorter.
   */
  private void runRounds(SuperuserSession session, Demand demand) throws SQLException, IOException {
    session.execute("set application_name = '%s'".formatted(CheckpointSql.PACER));
    Deadline deadline =
        Deadline.after(
            limits.longest(),
            () ->
                !instance.gate().allows(ChangeKind.CHECKPOINT)
                    || hostShutdown.filter(Deadline::hasPassed).isPresent());
    nextQuickWrite = Deadline.after(limits.longestSlow());
    CheckpointPace pace = CheckpointPace.FIRST;
    Optional<BackgroundSession> round = Optional.empty();
    long lastWalBytes = Long.MAX_VALUE;
    try (DiskQueues queues = new DiskQueues()) {
      queues.addVolume(instance.directory().path());
      for (Path tablespace : new Tablespaces(instance.directory()).readLinks().values()) {
        queues.addVolume(tablespace);
      }
      while (!deadline.hasPassed() && !nextQuickWrite.hasPassed() && demand.lasts(session)) {
        boolean hasRoundEnded = round.map(BackgroundSession::hasEnded).orElse(true);
        if (!(readCheckpointer(session).orElse(null)
            instanceof Checkpointer(int pid, String waitEvent, long walBytes))) {
          return;
        }
        if (hasRoundEnded && waitEvent.equals("CheckpointerMain")) {
          if (walBytes > lastWalBytes / 4 * 3) {
            return;
          }
          lastWalBytes = walBytes;
          round = Optional.of(beginSpreadCheckpoint());
        }
        wake(pid, pace);
        Duration testWrite = queues.measure();
        if (testWrite.compareTo(limits.slowWrite()) < 0) {
          nextQuickWrite = Deadline.after(limits.longestSlow());
        }
        pace = pace.adapt(testWrite, waitEvent.equals("CheckpointWriteDelay"));
      }
    } finally {
      round.ifPresent(BackgroundSession::close);
    }
  }

  /** Returns nothing if an immediate checkpoint would disturb nobody. */
  private static Optional<Checkpointer> readCheckpointer(SuperuserSession session)
      throws SQLException {
    return session
        .query(STATE, row -> new Checkpointer(row.getInt(1), row.getString(2), row.getLong(3)))
        .stream()
        .findFirst();
  }

  private BackgroundSession beginSpreadCheckpoint() throws SQLException {
    return BackgroundSession.begin(
        "spread-checkpoint",
        instance.config().times(),
        answer -> SuperuserSession.open(instance.config(), answer),
        session -> session.execute(SPREAD_CHECKPOINT));
  }

  private static void wake(int pid, CheckpointPace pace) {
    Deadline step = Deadline.after(STEP);
    while (!step.hasPassed() && Libc.kill(pid, Libc.SIGUSR1)) {
      LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1) / pace.pagesPerSecond());
    }
  }
}
