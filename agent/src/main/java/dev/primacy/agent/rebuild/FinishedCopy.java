package dev.primacy.agent.rebuild;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Cloned, restored or rewound data that have all their files, but are not in place yet. Their
 * verification and replay may take hours. The record is saved, so that the next attempt for the
 * same order goes on with them, also after a change of primary or a restart of the agent.
 *
 * @param lastSegment the newest WAL segment of the data, which may be incomplete. They have all
 *     earlier WAL that their recovery needs. It is empty if they may lack some.
 */
record FinishedCopy(long token, DataDirectory data, Optional<String> lastSegment) {
  private static final Pattern LINE = Pattern.compile("(\\d{1,18}) ([\\w-]+) ([0-9A-F]{24})?\n");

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
                Long.parseLong(line.group(1)), data, Optional.ofNullable(line.group(3))))
        : Optional.empty();
  }

  /** Must be called before the data are deleted, or before another copy or rewind changes them. */
  static void forget(LocalInstance instance) throws IOException {
    DurableFiles.delete(AgentFile.FINISHED_COPY.pathIn(instance.config()));
  }

  void save(LocalInstance instance) throws IOException {
    DurableFiles.writeIfChanged(
        AgentFile.FINISHED_COPY.pathIn(instance.config()),
        token + " " + data.path().getFileName() + " " + lastSegment.orElse("") + "\n");
  }

  FinishedCopy withLastSegment(Optional<String> segment) {
    return new FinishedCopy(token, data, segment);
  }

  boolean isRewound() {
    return ReplacementPaths.isRewindDirectory(data.path());
  }

  /**
   * Returns the manifest of a base backup. It exists until the copy is verified and on disk, so a
   * copy that has it is not trusted.
   */
  Path manifestFile() {
    return data.path().resolve("backup_manifest");
  }
}
