package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopiedDataDirectory;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.HostFileBackup;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AgentFile.Fates;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Makes a {@link FinishedCopy} fit to be moved into place, whichever way has produced its files.
 * Each step can be repeated, also with another source.
 *
 * @param source empty in a standby cluster that has only an archive
 */
record CopyCompletion(
    LocalInstance instance,
    CloneSlots slots,
    Optional<Address> source,
    Consumer<Copying> progress,
    Deadline deadline) {
  private static final int FIRST_THAT_VERIFIES_WITH_PROGRESS = 16;

  /**
   * Verifies the copy, gives it this host's settings, and lets it catch up. After a failure the
   * copy is given up, unless the failure says nothing about it: a cancellation, or an error of this
   * host or of the source.
   */
  EffectOutcome complete(FinishedCopy copy) throws SQLException, IOException {
    copy.save(instance);

    EffectOutcome outcome;
    try {
      outcome = RewindAttempts.retryWhileSourceStalls(() -> runSteps(copy), deadline);
    } catch (IOException e) {
      outcome = EffectOutcome.failed(FailureText.describe(e), e);
    }

    if (outcome instanceof EffectOutcome.Failed failed
        && !HostErrors.isCauseOf(failed)
        && !deadline.isCancelled()) {
      FinishedCopy.forget(instance);
    }

    return outcome;
  }

  private EffectOutcome runSteps(FinishedCopy first) throws SQLException, IOException {
    // An earlier round may have received more WAL.
    FinishedCopy copy = FinishedCopy.find(instance).orElse(first);
    if (ServerProcesses.hasPostgresIn(copy.data().path())) {
      progress.accept(CopyProgress.ofPhase("waiting until an earlier replay has ended"));
      throw new SQLTransientException("a process of PostgreSQL still uses " + copy.data().path());
    }

    if (copy.isRewound()) {
      // Rewound data become consistent only at the next record, which an idle source never writes.
      new CopySource(instance.config(), source.orElseThrow())
          .advanceWalPast(
              ControlData.of(instance.config(), copy.data(), deadline).consistentFrom());
    }

    try (RebuildWalReceiver receiver =
        new RebuildWalReceiver(instance, slots, source, copy, progress, deadline)) {
      receiver.start();
      return verify(copy)
          .then(() -> adopt(copy))
          .then(() ->
              canStartInPlace(copy, receiver)
                  ? EffectOutcome.DONE
                  : new RebuildCatchUp(instance, slots, source, copy.data(), progress, deadline)
                      .run(copy.lastSegment().map(_ -> receiver)));
    }
  }

  /**
   * Checks a base backup against its manifest, and writes it to disk. The check also finds files
   * that a crash of this host has cut short.
   */
  private EffectOutcome verify(FinishedCopy copy) throws SQLException, IOException {
    if (Files.notExists(copy.manifestFile())) {
      return EffectOutcome.DONE;
    }

    String phase = "verifying the copy";
    progress.accept(CopyProgress.ofPhase(phase));

    List<String> command = new ArrayList<>();
    command.add(instance.config().binaryPath("pg_verifybackup").toString());
    if (copy.data().readMajorVersion() >= FIRST_THAT_VERIFIES_WITH_PROGRESS) {
      command.add("--progress");
    }
    if (copy.lastSegment().isEmpty()) {
      command.add("--no-parse-wal");
    }
    command.add(copy.data().path().toString());

    return EffectOutcome.of(
            new ProgramRunner(command)
                .endingWithThisProcess()
                .withEnglishOutput()
                .onLine(line ->
                    CopyProgress.parse(line)
                        .ifPresent(
                            done -> progress.accept(done.toBuilder().setMethod(phase).build())))
                .run(deadline))
        .then(() -> {
          progress.accept(CopyProgress.ofPhase("writing the data to disk"));
          copy.data().sync();
          DurableFiles.delete(copy.manifestFile());
          return EffectOutcome.DONE;
        });
  }

  private EffectOutcome adopt(FinishedCopy copy) throws SQLException, IOException {
    progress.accept(CopyProgress.ofPhase("writing the data to disk"));
    LocalServerSettings config = instance.config();

    new HostFileBackup(config).save();
    AgentFile.deleteStale(
        copy.isRewound() ? Fates::atRewind : Fates::atClone,
        AgentFile.Place.DATA,
        copy.data().path());
    new CopiedDataDirectory(copy.data()).adopt(config, source, copy.token());

    // The copy's own links now name its tablespaces.
    DurableFiles.delete(AgentFile.CLONE_TABLESPACES.pathIn(config));
    return EffectOutcome.DONE;
  }

  /**
   * Whether the ordinary start can do the one replay that the data need. A replay beforehand would
   * cost time, because that start repeats all WAL since the last checkpoint.
   */
  private boolean canStartInPlace(FinishedCopy copy, RebuildWalReceiver receiver)
      throws SQLException, IOException {
    if (source.isEmpty() || !receiver.hasWalForConsistency()) {
      return false;
    }

    CopySource server = new CopySource(instance.config(), source.get());
    RecoveryWal recovery = RecoveryWal.read(instance, copy.data());
    return RebuildCatchUp.isBacklogShort(
        server,
        server.identifySystem().end().bytesSince(recovery.start()),
        recovery.control().segmentBytes());
  }
}
