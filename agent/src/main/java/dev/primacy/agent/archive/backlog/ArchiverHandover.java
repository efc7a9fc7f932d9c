package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the archiver out of a switchover's write gap. A shutdown would wait until every file is
 * archived, but the next primary can do that while clients write.
 */
public final class ArchiverHandover {

  private static final Logger LOGGER = LoggerFactory.getLogger(ArchiverHandover.class);
  private static final Pattern WALSENDER = Pattern.compile("postgres: (.*?: )?walsender .*");
  private static final Duration INTERVAL = Duration.ofMillis(5);
  private static final Duration IDLE_ARCHIVER_TIMEOUT = Duration.ofMillis(30);
  private static final Duration CURRENT_FILE_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LAST_COMMAND_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofHours(1);

  private final LocalInstance instance;
  private final WalArchive archive;
  private final BackgroundTask watch = BackgroundTask.create("archiver-handover");
  private volatile Optional<Archiver> held = Optional.empty();
  private volatile boolean preparing;
  private volatile boolean stopping;

  public ArchiverHandover(LocalInstance instance, WalArchive archive) {
    this.instance = instance;
    this.archive = archive;
  }

  /** Lets the archiver go on if the switchover was cancelled. */
  public void recordGoal(Goal goal) {
    preparing = goal instanceof Goal.PrepareSwitchover;
    stopping = goal instanceof Goal.StopPrimary;
    if (!preparing && !stopping && held.isPresent()) {
      instance
          .gate()
          .runUnchecked(ChangeKind.ARCHIVER_CLEANUP, () -> held.ifPresent(Archiver::restart));
      held = Optional.empty();
    }
  }

  /**
   * Is called while clients still write. Without a way to ask the archive, only the archiver's own
   * status file can tell whether its last file arrived. So then it gets a moment to finish that
   * file.
   */
  public void prepare() throws IOException, SQLException {
    Optional<Postmaster> postmaster = Postmaster.of(instance.config().dataDir());
    Optional<Archiver> archiver =
        preparing && postmaster.isPresent() ? Archiver.of(postmaster.get()) : Optional.empty();
    if (archiver.isPresent()
        && instance.gate().run(ChangeKind.ROLE, archiver.get()::stopAfterCurrentFile)) {
      held = archiver;
      if (!archive.isConfigured()) {
        Deadline.after(CURRENT_FILE_TIMEOUT, () -> !preparing)
            .await(INTERVAL, () -> archiver.get().process().children().findAny().isEmpty());
      }
    }
  }

  /** Is called when a drain begins. The archiver starts no further command. */
  public void hold(Postmaster postmaster) throws IOException {
    Archiver.of(postmaster).ifPresent(Archiver::stopAfterCurrentFile);
  }

  /**
   * Is called when a drain has delivered all WAL. An immediate shutdown would end a running {@code
   * archive_command} together with its archiver, so the archiver alone ends first.
   */
  public void releaseCommand(Postmaster postmaster, Deadline deadline) throws IOException {
    Optional<ProcessHandle> archiver =
        Archiver.of(postmaster)
            .map(Archiver::process)
            .filter(process -> process.children().findAny().isPresent());
    if (archiver.isPresent()) {
      killWithoutCommand(archiver.get());
      boolean _ = deadline.await(INTERVAL, () -> !archiver.get().isAlive());
    }
  }

  /** Is called when a clean stop begins. A stop without a successor lets the archiver finish. */
  public void beginStop() throws IOException {
    Optional<Postmaster> postmaster = instance.findPostmaster();
    if (stopping && postmaster.isPresent()) {
      watch.start(
          Duration.ZERO,
          () -> {
            try {
              instance.gate().run(ChangeKind.ROLE, () -> terminateArchiver(postmaster.get()));
            } catch (IOException e) {
              LOGGER.warn(
                  "cannot terminate the archiver, so the stop waits for it: {}",
                  FailureText.describe(e));
            }
          });
    }
  }

  private void terminateArchiver(Postmaster postmaster) throws IOException {
    Optional<Archiver> found = Archiver.of(postmaster);
    if (found.isEmpty()) {
      return;
    }
    found.get().stopAfterCurrentFile();
    ProcessHandle archiver = found.get().process();
    // PostgreSQL takes the end of its archiver for a crash. That must not cut off the last WAL.
    boolean isSent =
        Deadline.after(SHUTDOWN_TIMEOUT, () -> !stopping || !archiver.isAlive())
            .await(
                INTERVAL,
                () ->
                    instance.directory().isShutDown()
                        && Archiver.findChildren(postmaster, WALSENDER).isEmpty());
    if (!isSent
        || Deadline.after(IDLE_ARCHIVER_TIMEOUT).await(INTERVAL, () -> !archiver.isAlive())) {
      return;
    }
    killWithoutCommand(archiver);
  }

  private void killWithoutCommand(ProcessHandle archiver) {
    List<ProcessHandle> command = archiver.descendants().toList();
    archiver.destroyForcibly();
    LOGGER.info(
        "the agent terminated the archiver after the last WAL was sent; the next primary archives the remaining WAL files");
    // The running archive_command may go on for a while, because a killed cp would leave half a
    // file in the archive.
    BackgroundTask.create("archive-command-limit")
        .schedule(
            LAST_COMMAND_TIMEOUT,
            () -> {
              if (command.stream().anyMatch(ProcessHandle::isAlive)) {
                instance
                    .gate()
                    .run(ChangeKind.ARCHIVER_CLEANUP, () -> Libc.killGroup((int) archiver.pid()));
              }
            });
  }
}
