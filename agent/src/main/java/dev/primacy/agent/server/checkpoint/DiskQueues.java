package dev.primacy.agent.server.checkpoint;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures how long a write waits on the volumes that hold tables. */
final class DiskQueues implements AutoCloseable {
  private final List<FileChannel> files = new ArrayList<>();
  private final ByteBuffer block = ByteBuffer.allocate(4096);

  void addVolume(Path directory) throws IOException {
    files.add(
        FileChannel.open(AgentFile.TEST_WRITE.pathIn(directory), CREATE, WRITE, DELETE_ON_CLOSE));
  }

  /** Writes one block on each volume, and returns the time that all have taken. */
  Duration measure() throws IOException {
    long began = System.nanoTime();
    for (FileChannel file : files) {
      file.write(block.clear().putLong(0, began), 0);
      file.force(false);
    }
    return Duration.ofNanos(System.nanoTime() - began);
  }

  @Override
  public void close() throws IOException {
    for (FileChannel file : files) {
      file.close();
    }
  }
}
