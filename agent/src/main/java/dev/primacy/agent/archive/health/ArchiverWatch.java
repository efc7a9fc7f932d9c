package dev.primacy.agent.archive.health;

import dev.primacy.api.v1.Archiver;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.WallClock;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.PersistentSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Reads the state of PostgreSQL's archiver in the background, and publishes what is wrong. */
public final class ArchiverWatch implements AutoCloseable {

  private static final String SUBJECT = "its archiver";
  private static final long INTERVAL_MILLIS = 2_000;
  private static final int FILES_PER_MILLI_OF_INTERVAL = 10;

  private final LocalInstance instance;
  private final TrialFetch trial;
  private volatile Optional<Archiver> figures = Optional.empty();
  private volatile boolean closed;

  // Guarded by this, which the agent's loop never takes.
  private final PersistentSession session;
  private ArchiverReview review = new ArchiverReview();
  private long incarnation;
  private final IdleBackoff backoff = new IdleBackoff();
  private Optional<ArchiverStatistics> statistics = Optional.empty();

  public ArchiverWatch(LocalInstance instance) {
    this.instance = instance;
    this.session = new PersistentSession(instance.config(), Optional.empty());
    this.trial = new TrialFetch(instance);
  }

  /** Checks the archiver and the archive in the background. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(_ -> schedule(), _ -> check(), new TaskWorker("archiver-watch"));
    reconciliation.addCheck(
        _ -> trial.schedule(),
        turn -> trial.runRound(turn.server()),
        new TaskWorker("trial-fetch"));
  }

  private Schedule schedule() {
    long interval = Math.clamp(maxDelay().toMillis() / 10, 100, INTERVAL_MILLIS);
    long forLongQueue =
        figures.map(Archiver::getWaitingFiles).orElse(0L) / FILES_PER_MILLI_OF_INTERVAL;
    return Schedule.every(Duration.ofMillis(interval + forLongQueue));
  }

  /** Returns the figures of the last checks. */
  public Optional<Archiver> figures() {
    return figures.map(trial::addTo);
  }

  private Duration maxDelay() {
    return instance.config().cluster().postgres().backup().maxArchiveDelay();
  }

  private synchronized void check() throws SQLException, IOException {
    try {
      long running =
          Postmaster.of(instance.config().dataDir())
              .filter(p -> !closed && p.isAlive() && p.acceptsSessions())
              .filter(_ -> !new DrillMarkerFile(instance.directory()).exists())
              .map(Postmaster::incarnation)
              .orElse(0L);
      if (running != incarnation) {
        incarnation = running;
        review = new ArchiverReview();
        figures = Optional.empty();
      }
      // Only a restart changes archive_mode, so a server without an archive is asked once.
      if (running != 0 && !isOff()) {
        backoff.run(
            figures.filter(last -> last.getWaitingFiles() == 0).isPresent(),
            instance.readWalFingerprint(),
            () ->
                statistics =
                    Optional.of(
                        ArchiverStatistics.read(
                            session.getOrOpen(running, instance.config().times().busyTimeout()))));
        publish(statistics.orElseThrow());
      }
      if (running == 0) {
        instance.findings().publish(SUBJECT, List.of());
      }
      if (running == 0 || isOff()) {
        session.close();
      }
    } finally {
      session.finishRound();
    }
  }

  private boolean isOff() {
    return figures.filter(last -> last.getMode().equals("off")).isPresent();
  }

  private void publish(ArchiverStatistics read) throws IOException {
    var result = new ArchiverReview.Result(Archiver.getDefaultInstance(), Optional.empty());
    if (read.isActive()) {
      long now = WallClock.millis();
      WaitingFiles waiting =
          WaitingFiles.scan(instance.directory().walDirectory().resolve("archive_status"), now);
      result = review.review(read, waiting, now, maxDelay(), findLogFile());
    }
    figures =
        Optional.of(
            result.figures().toBuilder()
                .setMode(read.mode())
                .setCommandSet(read.command() == ArchiverStatistics.Command.SET)
                .build());
    instance.findings().publish(SUBJECT, result.finding().stream().toList());
  }

  /** Returns the file of PostgreSQL's logging collector, if one runs. */
  private Path findLogFile() throws IOException {
    Path data = instance.config().dataDir();
    return DurableFiles.read(data.resolve("current_logfiles"))
        .flatMap(text -> text.lines().findFirst())
        .filter(line -> line.matches("\\p{Print}+"))
        .map(line -> data.resolve(line.substring(line.indexOf(' ') + 1)))
        .orElse(instance.config().serverLog());
  }

  private synchronized void closeSession() {
    session.close();
  }

  @Override
  public void close() {
    closed = true;
    trial.close();
    TaskSupervisor.spawn(
        "close-sessions", this::closeSession); // a check may wait for a server that hangs
  }
}
