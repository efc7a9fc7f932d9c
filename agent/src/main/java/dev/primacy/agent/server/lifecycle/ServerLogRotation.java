package dev.primacy.agent.server.lifecycle;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;

/**
 * Keeps the log small that PostgreSQL writes beside the agent's state. The server has the file
 * open, so its content is copied and then removed. Of the lines that it writes meanwhile, some may
 * be lost.
 */
public final class ServerLogRotation {

  private static final long MAX_FILE_BYTES = 64L << 20;
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private final Path logFile;
  private final long largest;
  private final BackgroundTask rotations = BackgroundTask.create("server-log");

  public ServerLogRotation(Path logFile) {
    this(logFile, MAX_FILE_BYTES);
  }

  ServerLogRotation(Path logFile, long largest) {
    this.logFile = logFile;
    this.largest = largest;
  }

  /** Creates a missing log for its owner alone, because statements in it may contain passwords. */
  static void create(Path logFile) throws IOException {
    try {
      Files.createFile(logFile, OWNER_ONLY);
    } catch (FileAlreadyExistsException e) {
      // it continues
    }
  }

  /** Begins to move the content to a second file if there is too much. */
  public void rotateIfNeeded(ChangeGate gate) {
    if (logFile.toFile().length() > largest) {
      rotations.start(INTERVAL, () -> gate.run(ChangeKind.STATE_DIRECTORY, this::move));
    }
  }

  /** Moves the end of the content to the second file, and deletes everything else. */
  void move() throws IOException {
    Path old = logFile.resolveSibling(AgentFile.OLD_SERVER_LOG.fileName());
    Files.deleteIfExists(old);
    try (FileChannel from = FileChannel.open(logFile, READ, WRITE)) {
      long kept = Math.min(from.size(), largest);
      if (!CopySpace.lacksSpace(DurableFiles.parentOf(logFile), kept)) {
        create(old);
        try (FileChannel to = FileChannel.open(old, WRITE)) {
          from.position(from.size() - kept);
          to.transferFrom(from, 0, kept);
        }
      }
      from.truncate(0);
    }
  }
}
