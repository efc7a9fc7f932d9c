package dev.primacy.agent.rebuild;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Cloned or rewound data that have all their files, but are not in place yet. Their verification
 * and replay may take hours. The record is saved, so that the next attempt for the same order goes
 * on with them, also after a change of primary or a restart of the agent.
 *
 * @param lastSegment the WAL file with which a base backup ends; empty for other data
 */
record FinishedCopy(long token, DataDirectory data, Stage stage, String lastSegment) {
  private static final Pattern LINE =
      Pattern.compile("(\\d{1,18}) ([\\w-]+) (UNVERIFIED|HAS_WAL|LACKS_WAL) ([0-9A-F]{24}|)\n");

  enum Stage {
    /** A base backup that may not be on disk yet. Its verification shows what a crash has lost. */
    UNVERIFIED,
    /** The data are on disk, with the WAL that makes them consistent. */
    HAS_WAL,
    /** The data are on disk, and need WAL from the archive. */
    LACKS_WAL
  }

  /** Returns nothing if the record is missing or damaged, or if its data are gone. */
  static Optional<FinishedCopy> find(LocalInstance instance) throws IOException {
    Matcher line =
        LINE.matcher(
            DurableFiles.read(AgentFile.FINISHED_COPY.pathIn(instance.config())).orElse(""));
    if (!line.matches()) {
      return Optional.empty();
    }
    DataDirectory data =
        new DataDirectory(instance.replacementPaths().workDirectory().resolve(line.group(2)));
    // It reads no file of the data, because a crash may have cut an unverified one short.
    return Files.exists(data.path().resolve("PG_VERSION"))
        ? Optional.of(
            new FinishedCopy(
                Long.parseLong(line.group(1)), data, Stage.valueOf(line.group(3)), line.group(4)))
        : Optional.empty();
  }

  /** Must be called before the data are deleted, or before another copy or rewind changes them. */
  static void forget(LocalInstance instance) throws IOException {
    DurableFiles.delete(AgentFile.FINISHED_COPY.pathIn(instance.config()));
  }

  void save(LocalInstance instance) throws IOException {
    DurableFiles.writeIfChanged(
        AgentFile.FINISHED_COPY.pathIn(instance.config()),
        token + " " + data.path().getFileName() + " " + stage + " " + lastSegment + "\n");
  }

  boolean isRewound() {
    return ReplacementPaths.isRewindDirectory(data.path());
  }

  /**
   * Runs the remaining steps, and gives the data up if these fail. A cancellation or an error of
   * the source's session says nothing about the data.
   */
  static EffectOutcome forgetIfFails(
      LocalInstance instance, EffectOutcome.Attempt steps, Deadline deadline)
      throws SQLException, IOException {
    EffectOutcome outcome;
    try {
      outcome = steps.run();
    } catch (IOException e) {
      outcome = EffectOutcome.failed(FailureText.describe(e), e);
    }
    if (outcome instanceof EffectOutcome.Failed && !deadline.isCancelled()) {
      forget(instance);
    }
    return outcome;
  }
}
