package dev.primacy.consensus.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The end of a Ratis log on disk: its position, and whether a power cut tore the last entry.
 *
 * <p>Ratis fills the open segment with zeros ahead of its writes. After a power cut during a write,
 * the end of the last entry is still zero. Ratis then finds a wrong checksum and refuses to start,
 * which is right for real damage.
 *
 * <p>A torn entry was never completely synced to disk, so it was never acknowledged and may be
 * removed. It is recognized by its checksum: those four bytes and the rest of the file are zero.
 * Any other damage may concern acknowledged entries.
 *
 * <p>A segment is the header, then for each entry its length as a varint, its bytes, and the
 * CRC-32C of both.
 */
sealed interface RaftLogEndOnDisk {

  /**
   * The log needs no repair.
   *
   * @param lastIndex index of the last entry or snapshot; -1 if there is none
   */
  record Sound(long lastIndex) implements RaftLogEndOnDisk {}

  /** The last entry, which begins at {@code offset}, was being written when the power failed. */
  record Torn(Path segment, long offset, long lastIndex) implements RaftLogEndOnDisk {

    /** Removes the torn entry. */
    void repair() throws IOException {
      try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.WRITE)) {
        channel.truncate(offset);
        channel.force(true);
      }
    }
  }

  /** Entries that may have been acknowledged cannot be read. */
  record Damaged(Path segment, long offset) implements RaftLogEndOnDisk {}

  Pattern CLOSED = Pattern.compile("log_(\\d+)-(\\d+)");
  Pattern OPEN = Pattern.compile("log_inprogress_(\\d+)");
  Pattern SNAPSHOT = Pattern.compile("snapshot\\.(\\d+)_(\\d+)");
  int HEADER = "RaftLog1".length();
  int CHECKSUM = Integer.BYTES;

  /** Examines the directory of one group without changing it. */
  static RaftLogEndOnDisk of(Path group) throws IOException {
    List<Path> segments = listFiles(group.resolve("current"));
    long last =
        Math.max(
            findHighestIndex(segments, CLOSED, 2),
            findHighestIndex(listFiles(group.resolve("sm")), SNAPSHOT, 2));
    for (Path segment : segments) {
      Matcher open = OPEN.matcher(fileNameOf(segment));
      if (open.matches()) {
        return scan(segment, Math.max(last, Long.parseLong(open.group(1)) - 1));
      }
    }
    return new Sound(last);
  }

  static List<Path> listFiles(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  private static String fileNameOf(Path file) {
    return String.valueOf(file.getFileName());
  }

  private static long findHighestIndex(List<Path> files, Pattern pattern, int group) {
    return files.stream()
        .map(file -> pattern.matcher(fileNameOf(file)))
        .filter(Matcher::matches)
        .mapToLong(matcher -> Long.parseLong(matcher.group(group)))
        .max()
        .orElse(-1);
  }

  private static RaftLogEndOnDisk scan(Path segment, long before) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
    if (bytes.capacity() < HEADER || isZeroFrom(bytes, 0)) {
      return new Sound(before); // an incomplete header; Ratis rewrites it
    }
    long last = before;
    for (int at = HEADER; at < bytes.capacity() && bytes.get(at) != 0; ) {
      Frame frame = Frame.readAt(bytes, at);
      if (frame.endOffset() > bytes.capacity()) {
        return new Sound(last); // cut off by the end of the file: Ratis drops it by itself
      }
      if (!frame.isIntact(bytes)) {
        return frame.length() >= 0 && isZeroFrom(bytes, frame.endOffset() - CHECKSUM)
            ? new Torn(segment, at, last)
            : new Damaged(segment, at);
      }
      last = frame.readIndex(bytes);
      at = frame.endOffset();
    }
    return new Sound(last);
  }

  private static boolean isZeroFrom(ByteBuffer bytes, int from) {
    for (int i = from; i < bytes.capacity(); i++) {
      if (bytes.get(i) != 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * One entry as stored in a segment.
   *
   * @param body offset of the entry's first byte
   * @param length number of these bytes; negative if the stored length is invalid
   */
  record Frame(int start, int body, int length) {

    static Frame readAt(ByteBuffer bytes, int start) {
      int length = 0;
      int at = start;
      for (int shift = 0; shift < 32 && at < bytes.capacity(); shift += 7) {
        byte next = bytes.get(at++);
        length |= (next & 0x7f) << shift;
        if (next >= 0) {
          return new Frame(start, at, length);
        }
      }
      return new Frame(start, at, at == bytes.capacity() ? Integer.MAX_VALUE / 2 : -1);
    }

    int endOffset() {
      return Math.max(start, (int) Math.min(Integer.MAX_VALUE, (long) body + length + CHECKSUM));
    }

    boolean isIntact(ByteBuffer bytes) {
      if (length <= 0) {
        return false;
      }
      CRC32C checksum = new CRC32C();
      checksum.update(bytes.slice(start, body + length - start));
      return (int) checksum.getValue() == bytes.getInt(body + length);
    }

    long readIndex(ByteBuffer bytes) throws IOException {
      try {
        return LogEntryProto.parseFrom(bytes.slice(body, length)).getIndex();
      } catch (InvalidProtocolBufferException e) {
        throw new IOException("an entry with a right checksum is not readable", e);
      }
    }
  }
}
