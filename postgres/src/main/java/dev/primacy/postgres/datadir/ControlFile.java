package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The first fields of {@code global/pg_control}. Their layout has been the same since version 9.4.
 *
 * @param state whether the server runs, or how it ended; one of PostgreSQL's {@code DBState}
 * @param checkpoint start of the last checkpoint record
 * @param timeline timeline of that checkpoint
 */
record ControlFile(long systemId, int state, Lsn checkpoint, int timeline) {

  private static final int SHUT_DOWN_AS_PRIMARY = 1;
  private static final int SHUT_DOWN_AS_STANDBY = 2;
  private static final int SHUTTING_DOWN_AS_PRIMARY = 3;
  private static final int IN_ARCHIVE_RECOVERY = 5;
  private static final int IN_PRODUCTION = 6;
  private static final int STATE = 16;
  private static final int CHECKPOINT = 32;
  private static final int TIMELINE = 48;
  private static final int READ = 52;

  static ControlFile read(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(READ).order(ByteOrder.nativeOrder());
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      while (bytes.hasRemaining() && channel.read(bytes) >= 0) {
        // repeat until the buffer is full or the file ends
      }
    }
    if (bytes.hasRemaining()) {
      throw new IOException(file + " is cut short");
    }
    return new ControlFile(
        bytes.getLong(0),
        bytes.getInt(STATE),
        new Lsn(bytes.getLong(CHECKPOINT)),
        bytes.getInt(TIMELINE));
  }

  /** Changes the checkpoint's timeline, and the checksum, whose place depends on the version. */
  static void setTimeline(Path file, int timeline) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
    for (int at = READ; at + Integer.BYTES <= bytes.limit(); at += Integer.BYTES) {
      if (bytes.getInt(at) == computeChecksum(bytes, at)) {
        bytes.putInt(TIMELINE, timeline);
        bytes.putInt(at, computeChecksum(bytes, at));
        Files.write(file, bytes.array(), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        return;
      }
    }
    throw new IOException(file + " has a wrong checksum");
  }

  private static int computeChecksum(ByteBuffer bytes, int length) {
    CRC32C sum = new CRC32C();
    sum.update(bytes.slice(0, length));
    return (int) sum.getValue();
  }

  /** Whether the server has left recovery since its last start. */
  boolean hasRunAsPrimary() {
    return state == IN_PRODUCTION
        || state == SHUTTING_DOWN_AS_PRIMARY
        || state == SHUT_DOWN_AS_PRIMARY;
  }

  boolean isShutDown() {
    return state == SHUT_DOWN_AS_PRIMARY || state == SHUT_DOWN_AS_STANDBY;
  }

  boolean isInArchiveRecovery() {
    return state == IN_ARCHIVE_RECOVERY;
  }

  /**
   * Returns the WAL end of a primary that was stopped cleanly. It is the end of the last checkpoint
   * record, because a clean stop writes nothing after it.
   */
  Optional<Position> findCleanWalEnd(DataDirectory directory) throws IOException {
    if (state != SHUT_DOWN_AS_PRIMARY) {
      return Optional.empty();
    }
    Optional<Lsn> end = directory.segments().findEndOfRecord(timeline, checkpoint);
    return end.isEmpty()
        ? Optional.empty()
        : Optional.of(new Position(directory.historyFiles().readTimeline(timeline), end.get()));
  }
}
