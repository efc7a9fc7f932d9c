package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * The first fields of {@code global/pg_control}. Their layout has been the same since version 9.4.
 *
 * @param state whether the server runs, or how it ended; one of PostgreSQL's {@code DBState}
 * @param checkpoint start of the last checkpoint record
 * @param redo where recovery from that checkpoint begins
 * @param timeline timeline of that checkpoint
 * @param isIntact whether the checksum is right. It may also be wrong while a server writes it.
 */
record ControlFile(
    long systemId, int state, Lsn checkpoint, Lsn redo, int timeline, boolean isIntact) {

  private static final int SHUT_DOWN_AS_PRIMARY = 1;
  private static final int SHUT_DOWN_AS_STANDBY = 2;
  private static final int SHUTTING_DOWN_AS_PRIMARY = 3;
  private static final int IN_ARCHIVE_RECOVERY = 5;
  private static final int IN_PRODUCTION = 6;
  private static final int STATE = 16;
  private static final int CHECKPOINT = 32;
  private static final int REDO = 40;
  private static final int TIMELINE = 48;
  private static final int READ = 52;
  private static final int MAX_USED_BYTES = 512;

  static ControlFile read(Path file) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(readBytes(file)).order(ByteOrder.nativeOrder());
    return new ControlFile(
        bytes.getLong(0),
        bytes.getInt(STATE),
        new Lsn(bytes.getLong(CHECKPOINT)),
        new Lsn(bytes.getLong(REDO)),
        bytes.getInt(TIMELINE),
        findChecksumOffset(bytes).isPresent());
  }

  private static byte[] readBytes(Path file) throws IOException {
    try (InputStream content = Files.newInputStream(file)) {
      byte[] bytes = content.readNBytes(MAX_USED_BYTES);
      if (bytes.length < READ) {
        throw new IOException(
            file
                + " is cut short; to clone this node while another is primary, empty its data directory");
      }
      return bytes;
    }
  }

  /** Changes the checkpoint's timeline, and the checksum. */
  static void setTimeline(Path file, int timeline) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(readBytes(file)).order(ByteOrder.nativeOrder());
    int at =
        findChecksumOffset(bytes)
            .orElseThrow(() -> new IOException(file + " has a wrong checksum"));
    bytes.putInt(TIMELINE, timeline);
    bytes.putInt(at, computeChecksum(bytes, at));
    Files.write(file, bytes.array(), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
  }

  /** Its place depends on the version. */
  private static OptionalInt findChecksumOffset(ByteBuffer bytes) {
    return IntStream.iterate(
            READ, at -> at + Integer.BYTES <= bytes.limit(), at -> at + Integer.BYTES)
        .filter(at -> bytes.getInt(at) == computeChecksum(bytes, at))
        .findFirst();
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
    if (state != SHUT_DOWN_AS_PRIMARY || !isIntact) {
      return Optional.empty();
    }
    Optional<Lsn> end = directory.segments().findEndOfRecord(timeline, checkpoint);
    return end.isEmpty()
        ? Optional.empty()
        : Optional.of(new Position(directory.historyFiles().readTimeline(timeline), end.get()));
  }
}
