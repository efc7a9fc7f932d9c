package dev.primacy.agent.archive.verify;

import dev.primacy.api.v1.Verification;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** The steps of one verification. The caller removes the copy. */
final class TrialRestore {

  private static final int MAX_REPLAYS = 3;

  private final BackupVerifier.Host host;
  private final LocalServerSettings config;
  private final ScratchCopy copy;
  private final BiConsumer<String, String> progress;
  private final ScratchRestore restore;
  private final Deadline deadline;
  private final TargetCommits commits;

  TrialRestore(
      BackupVerifier.Host host, BooleanSupplier cancelled, BiConsumer<String, String> progress) {
    this.host = host;
    this.config = host.config().get();
    this.copy = new ScratchCopy(host.directory());
    this.progress = progress;
    this.restore = new ScratchRestore(host, cancelled, progress, "name another node with --node");
    this.deadline = restore.deadline();
    this.commits = new TargetCommits(host, progress, deadline);
  }

  /** Returns only after a success. Notes the figures in {@code run}. */
  void run(Verification.Builder run) throws VerificationFailure, IOException {
    try {
      restore.prepare();
      var _ = commits.commitAndAwaitArchive(); // a stuck archiver shows now, and not after hours
      long began = System.nanoTime();
      restore.run(Optional.empty());
      run.setRestoreMillis(millisSince(began));
      copy.requireBackupOf(run.getSystemId());
      copy.isolate(config);
      run.setRestoredBytes(restore.measureSize(copy.dataDirectory().path()));
      replay(run);
    } catch (VerificationFailure | IOException e) {
      restore.requireDiskWasNotFull();
      throw e;
    }
  }

  private void replay(Verification.Builder run) throws VerificationFailure, IOException {
    for (int attempt = 1; ; attempt++) {
      TargetCommits.Commit commit = commits.commitAndAwaitArchive();
      run.setTransaction(commit.transaction()).setWalFile(commit.walFile());
      long began = System.nanoTime();
      ReplayLog log =
          new CopyServer(host.config().get(), copy)
              .replay(
                  Map.of("recovery_target_name", commit.restorePoint()),
                  sofar ->
                      progress.accept(
                          "replaying the archive",
                          sofar.describeProgress("up to WAL file " + commit.walFile())),
                  deadline);
      run.setReplayMillis(run.getReplayMillis() + millisSince(began));
      // While a foreign timeline has no WAL files yet, PostgreSQL takes those of its parent.
      if (log.hasReachedTarget()
          && (!log.hasFoundNewerTimeline(commit) || commits.hasPrimaryChanged(commit))) {
        return;
      }
      // A failover may have taken the commit back, or the archive may have been down for a moment.
      Optional<String> missing = log.findMissingFile();
      boolean mayWorkNow =
          attempt < MAX_REPLAYS
              && !deadline.hasPassed()
              && (commits.hasPrimaryChanged(commit)
                  || (missing.isPresent() && commits.isArchived(missing.get())));
      if (!mayWorkNow) {
        throw log.explainFailure(commit, copy.dataDirectory(), config.directory().historyFiles());
      }
    }
  }

  static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }
}
