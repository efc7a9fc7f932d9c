package dev.primacy.agent.archive;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Fetches files from the WAL archive with {@code backup.restore_command}. A fetch blocks, so it
 * must run outside the agent's loop and lock. Several threads may fetch at once.
 *
 * <p>No exit code proves that a file is missing. {@code cp} ends with 1 if the archive is not
 * mounted, WAL-G with 1 for any error, and Barman with 2 if SSH fails. So "not found" is believed
 * only while another file can be fetched.
 */
public final class WalArchive {

  // 1: cp, pgBackRest and Barman. 2: a shell that cannot open its input. 74: WAL-G.
  private static final Set<Integer> NOT_FOUND_CODES = Set.of(1, 2, 74);
  private static final int CONNECTION_ERROR_OF_BARMAN = 2;
  private static final int SYSTEM_ID_OFFSET = 24;

  private final Supplier<Optional<String>> restoreCommand;
  private final Path dataDir;
  private volatile Optional<Fetched> lastFetched = Optional.empty();

  private record Fetched(String command, String name) {}

  /**
   * Remembers the exit code with which the command has reported a file that was really missing.
   * Fetches that share it believe that code without another download.
   */
  static final class Proof {
    private volatile Optional<Proven> proven = Optional.empty();
  }

  private record Proven(Optional<String> command, int exitCode) {}

  /** One run of the command. Its answer is the one that the exit code suggests. */
  private record Attempt(Answer answer, int exitCode) {}

  /** The result of a fetch. The command's {@code output} may hold secrets. */
  public sealed interface Answer {

    /** The file is at the target. It is not synced to disk. */
    record Found(Path file) implements Answer {}

    /** The archive answers, and lacks the file. */
    record NotFound(String output) implements Answer {}

    /** The command is not set, fails, does not end in time, or finds no file at all. */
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
   * Fetches one file, for a caller that knows of no other file in the archive.
   *
   * @param target is replaced, and exists afterwards only if the file was found. It is incomplete
   *     meanwhile, so it must not be a name that PostgreSQL reads.
   */
  public Answer fetch(String name, Path target, Deadline deadline) throws IOException {
    return fetch(name, target, ExpectedFiles.UNKNOWN, deadline);
  }

  /** Fetches one file. If it seems to be missing, this takes at least two more fetches. */
  public Answer fetch(String name, Path target, ExpectedFiles expected, Deadline deadline)
      throws IOException {
    return fetch(name, target, expected, new Proof(), () -> deadline);
  }

  /** Fetches one file of a series. Each run of the command asks for its own deadline. */
  Answer fetch(
      String name, Path target, ExpectedFiles expected, Proof proof, Supplier<Deadline> deadlines)
      throws IOException {
    Optional<String> command = restoreCommand.get();
    Attempt first = run(name, target, deadlines.get());
    if (first.answer() instanceof Answer.Found
        || proof.proven.equals(Optional.of(new Proven(command, first.exitCode())))) {
      return first.answer();
    }

    proof.proven = Optional.empty();
    if (!(first.answer() instanceof Answer.NotFound(String output))) {
      return first.answer();
    }

    Optional<String> known = findLastFetched();
    for (String other : listOthers(name, known, expected)) {
      Answer answer = run(other, target, deadlines.get()).answer();
      if (answer instanceof Answer.Found) {
        Attempt second = run(name, target, deadlines.get()); // an outage may have ended meanwhile
        if (second.answer() instanceof Answer.NotFound && second.exitCode() == first.exitCode()) {
          proof.proven = Optional.of(new Proven(command, second.exitCode()));
        }
        return second.answer();
      }
      if (answer instanceof Answer.NoAnswer) {
        return answer;
      }
    }

    return expected.mayBeEmpty()
            && known.isEmpty()
            && first.exitCode() != CONNECTION_ERROR_OF_BARMAN
        ? first.answer()
        : new Answer.NoAnswer(
            "backup.restore_command does not find it, nor any file that the archive should have",
            output);
  }

  /**
   * Fetches one file with a single run of the command, for a caller that concludes nothing from a
   * failure. Returns whether the file is at the target.
   */
  public boolean tryFetch(String name, Path target, Deadline deadline) throws IOException {
    return run(name, target, deadline).answer() instanceof Answer.Found;
  }

  private Optional<String> findLastFetched() {
    return lastFetched
        .filter(last -> restoreCommand.get().equals(Optional.of(last.command())))
        .map(Fetched::name);
  }

  /** History files come first, because they are small. */
  private static List<String> listOthers(
      String name, Optional<String> known, ExpectedFiles expected) {
    return Stream.concat(known.stream(), expected.names().stream())
        .filter(other -> !other.equals(name))
        .distinct()
        .sorted(Comparator.comparing(other -> !WalFileNames.isHistory(other)))
        .toList();
  }

  private Attempt run(String name, Path target, Deadline deadline) throws IOException {
    Files.deleteIfExists(target);
    Optional<String> command = restoreCommand.get();
    if (command.isEmpty()) {
      return new Attempt(new Answer.NoAnswer("backup.restore_command is not set", ""), 0);
    }

    // pgBackRest takes a relative path only in the data directory.
    Map<Character, String> values = Map.of('f', name, 'p', target.toAbsolutePath().toString());
    // In asynchronous mode, pgBackRest leaves a process behind, which holds the archiver's lock.
    // WAL-G would download further segments beside the target.
    ShellCommand.Ended ended =
        new ShellCommand(ShellCommand.fillPlaceholders(command.get(), values))
            .withData(dataDir)
            .withEnvironment(
                Map.of(
                    "PGBACKREST_ARCHIVE_ASYNC",
                    "n",
                    "WALG_DOWNLOAD_CONCURRENCY",
                    "1",
                    "PGBACKREST_PG1_PATH",
                    dataDir.toString()))
            .run(deadline);
    int exitCode = ended.exitCode().orElse(0);
    if (ended.failure().isEmpty() && Files.isRegularFile(target) && Files.size(target) > 0) {
      lastFetched = Optional.of(new Fetched(command.get(), name));
      return new Attempt(new Answer.Found(target), exitCode);
    }

    Files.deleteIfExists(target);
    String failure = ended.failure().orElse("succeeded, but wrote nothing to %p");
    return new Attempt(
        NOT_FOUND_CODES.contains(exitCode)
            ? new Answer.NotFound(ended.output())
            : new Answer.NoAnswer("backup.restore_command " + failure, ended.output()),
        exitCode);
  }
}
