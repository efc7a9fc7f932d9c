package dev.primacy.agent.archive;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Fetches files from the WAL archive with {@code backup.restore_command}. A fetch blocks, so it
 * must run outside the agent's loop and lock. Several threads may fetch at once.
 */
public final class WalArchive {

  // 1: cp, pgBackRest and Barman. 2: a shell that cannot open its input. 74: WAL-G.
  private static final Set<Integer> NOT_FOUND_CODES = Set.of(1, 2, 74);
  private static final int SYSTEM_ID_OFFSET = 24;

  private final Supplier<Optional<String>> restoreCommand;
  private final Path dataDir;

  /** The result of a fetch. The command's {@code output} may hold secrets. */
  public sealed interface Answer {

    /** The file is at the target. It is not synced to disk. */
    record Found(Path file) implements Answer {}

    /**
     * The command ended as it does for a missing file. {@code cp} does the same if the archive is
     * not mounted. To be sure, also fetch a file that is known to be there.
     */
    record NotFound(String output) implements Answer {}

    /** The command is not set, failed in another way, or did not end in time. */
    record NoAnswer(String reason, String output) implements Answer {}
  }

  public WalArchive(Supplier<Optional<String>> restoreCommand, Path dataDir) {
    this.dataDir = dataDir;
    this.restoreCommand = restoreCommand;
  }

  /** Returns the archive that the cluster's configuration names at the time of each fetch. */
  public static WalArchive of(LocalInstance instance) {
    return of(instance, instance.config().dataDir());
  }

  /**
   * Returns the configured archive for data that are not in their usual place. pgBackRest fetches
   * nothing unless it can read their control file.
   */
  public static WalArchive of(LocalInstance instance, Path dataDir) {
    return new WalArchive(
        () -> instance.config().cluster().postgres().backup().restoreCommand(), dataDir);
  }

  /** Whether a fetched file is a complete WAL segment of this database. */
  public static boolean isSegmentOf(Path file, long systemId, long segmentBytes)
      throws IOException {
    try (InputStream content = Files.newInputStream(file)) {
      return Files.size(file) == segmentBytes
          && ByteBuffer.wrap(content.readNBytes(SYSTEM_ID_OFFSET + Long.BYTES))
                  .order(ByteOrder.nativeOrder())
                  .getLong(SYSTEM_ID_OFFSET)
              == systemId;
    }
  }

  public boolean isConfigured() {
    return restoreCommand.get().isPresent();
  }

  /**
   * Fetches one file.
   *
   * @param target is replaced, and exists afterwards only if the file was found. It is incomplete
   *     meanwhile, so it must not be a name that PostgreSQL reads.
   */
  public Answer fetch(String name, Path target, Deadline deadline) throws IOException {
    Files.deleteIfExists(target);
    Optional<String> command = restoreCommand.get();
    if (command.isEmpty()) {
      return new Answer.NoAnswer("backup.restore_command is not set", "");
    }
    // pgBackRest takes a relative path only in the data directory.
    Map<Character, String> values = Map.of('f', name, 'p', target.toAbsolutePath().toString());
    // In asynchronous mode, pgBackRest leaves a process behind, which holds the archiver's lock.
    ShellCommand.Ended ended =
        new ShellCommand(ShellCommand.fillPlaceholders(command.get(), values))
            .withEnvironment(
                Map.of("PGBACKREST_ARCHIVE_ASYNC", "n", "PGBACKREST_PG1_PATH", dataDir.toString()))
            .run(deadline);
    if (ended.failure().isEmpty() && Files.isRegularFile(target) && Files.size(target) > 0) {
      return new Answer.Found(target);
    }
    Files.deleteIfExists(target);
    return NOT_FOUND_CODES.contains(ended.exitCode().orElse(0))
        ? new Answer.NotFound(ended.output())
        : new Answer.NoAnswer(
            "backup.restore_command "
                + ended.failure().orElse("succeeded, but wrote nothing to %p"),
            ended.output());
  }
}
