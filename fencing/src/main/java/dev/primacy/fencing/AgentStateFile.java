package dev.primacy.fencing;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.os.DirectoryLock;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * The file in which an agent saves its {@link AgentMemory}, the state that must survive a restart.
 * The agent writes it durably before it answers any order (I5, I8).
 *
 * <p>There are two copies, which are overwritten in place. The older copy is written first. So one
 * complete copy always exists, and no save needs free space: a full disk stops no failover.
 *
 * <p>An agent whose copies are both missing or damaged starts like a new one: it is evidence for no
 * grant and learns the epoch from the managers. A file of another node or cluster is an error,
 * because the directory then belongs to another agent. A file of a newer version of Primacy is an
 * error, too, if this version does not understand all of it: the agent could break a promise. Only
 * one process at a time can hold the file.
 */
public final class AgentStateFile implements AutoCloseable {

  /** The copies grow in steps of this size, which leaves room for a longer history. */
  private static final int STEP_BYTES = 32 * 1024;

  private final Path directory;
  private final ClusterId cluster;
  private final NodeId node;
  private final DirectoryLock lock;
  private final List<Path> copies;
  private List<String> known = List.of("", "");
  private int durable; // index of the copy that was synced last
  private long saves;

  private AgentStateFile(Path directory, ClusterId cluster, NodeId node, DirectoryLock lock) {
    this.directory = directory;
    this.cluster = cluster;
    this.node = node;
    this.lock = lock;
    this.copies =
        List.of(
            directory.resolve(AgentFile.PROMISE.fileName("1")),
            directory.resolve(AgentFile.PROMISE.fileName("2")));
  }

  /** Locks the directory. Creates it with mode 0700 if it is missing. */
  public static AgentStateFile open(Path directory, ClusterId cluster, NodeId node)
      throws IOException {
    Files.createDirectories(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Optional<DirectoryLock> lock =
        DirectoryLock.tryAcquire(directory.resolve(AgentFile.PROMISE.fileName("lock")));
    if (lock.isEmpty()) {
      throw new IOException(
          directory
              + " is in use by another agent; stop the other agent or give this agent its own state_dir");
    }
    return new AgentStateFile(directory, cluster, node, lock.get());
  }

  /**
   * Reads the saved state; {@link AgentMemory#UNENROLLED} if both copies are missing or damaged.
   *
   * @throws IOException also if the file belongs to another agent, or a newer version wrote it
   */
  public AgentMemory load() throws IOException {
    known = read();
    long first = AgentStateText.parseSequenceNumber(known.get(0));
    long second = AgentStateText.parseSequenceNumber(known.get(1));
    saves = Math.max(first, second);
    durable = first >= second ? 0 : 1;
    if (saves == 0) {
      return AgentMemory.UNENROLLED;
    }
    String newest = known.get(durable);
    AgentMemory memory = AgentStateText.parse(newest, cluster, node);
    // The previous process may have ended before it had synced both copies. The newest copy must be
    // durable before the other copy is overwritten.
    try (FileChannel copy = FileChannel.open(copies.get(durable), StandardOpenOption.WRITE)) {
      copy.force(true);
    }
    write(copies.get(1 - durable), newest, true);
    known = List.of(newest, newest);
    return memory;
  }

  /**
   * Whether a copy holds something that this process neither read nor wrote, as when its volume was
   * mounted after the agent had started.
   */
  public boolean isReplaced() throws IOException {
    List<String> found = read();
    return IntStream.range(0, found.size())
        .anyMatch(i -> !found.get(i).isEmpty() && !found.get(i).equals(known.get(i)));
  }

  /** Reads the saved state from another process than the agent, and changes nothing. */
  public static AgentMemory peek(Path directory, ClusterId cluster, NodeId node)
      throws IOException {
    String first = read(directory.resolve(AgentFile.PROMISE.fileName("1")));
    String second = read(directory.resolve(AgentFile.PROMISE.fileName("2")));
    String newest =
        AgentStateText.parseSequenceNumber(first) >= AgentStateText.parseSequenceNumber(second)
            ? first
            : second;
    return AgentStateText.parseSequenceNumber(newest) == 0
        ? AgentMemory.UNENROLLED
        : AgentStateText.parse(newest, cluster, node);
  }

  private List<String> read() throws IOException {
    return List.of(read(copies.get(0)), read(copies.get(1)));
  }

  private static String read(Path copy) throws IOException {
    try {
      String text = new String(Files.readAllBytes(copy), StandardCharsets.UTF_8).stripTrailing();
      AgentStateText.requireKnownLayout(text);
      return text;
    } catch (NoSuchFileException e) {
      return "";
    }
  }

  /**
   * Saves the state durably: when this method returns, it survives a power cut.
   *
   * @throws IOException also if another process has changed the file since this one last read or
   *     wrote it; it may contain promises that {@code memory} lacks
   */
  public void save(AgentMemory memory) throws IOException {
    if (isReplaced()) {
      throw new IOException(
          copies.get(0)
              + " was changed by another program, perhaps because its volume was mounted late;"
              + " start the agent again");
    }
    saves++;
    String text = AgentStateText.format(saves, memory, cluster, node);
    int older = 1 - durable;
    write(copies.get(older), text, true);
    // From here on the state is safe. The other copy protects it against damage of the first.
    write(copies.get(durable), text, false);
    durable = older;
    known = List.of(text, text);
  }

  private void write(Path copy, String text, boolean durably) throws IOException {
    boolean isNew = Files.notExists(copy);
    try (FileChannel channel =
        FileChannel.open(
            copy,
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      int steps = bytes.length / STEP_BYTES + 1;
      byte[] padded = new byte[(int) Math.max(channel.size(), (long) steps * STEP_BYTES)];
      Arrays.fill(padded, (byte) '\n');
      System.arraycopy(bytes, 0, padded, 0, bytes.length);
      ByteBuffer buffer = ByteBuffer.wrap(padded);
      while (buffer.hasRemaining()) {
        channel.write(buffer);
      }
      if (durably) {
        channel.force(isNew);
      }
    }
    if (durably && isNew) {
      DurableFiles.syncDirectory(directory);
    }
  }

  @Override
  public void close() throws IOException {
    lock.release();
  }
}
