package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.wal.Position;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a detached standby's recycled WAL segments before its promotion. PostgreSQL would delete
 * them too, but with an fsync for each, while writes wait: seconds on a busy disk.
 *
 * <p>The files stay open until the promotion has ended, because freeing their blocks takes time
 * too.
 */
final class RecycledSegments implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(RecycledSegments.class);
  private static final int MAX_OPEN_FILES = 8192;

  private final List<FileChannel> deleted = new ArrayList<>();

  /**
   * Deletes the recycled segments after the end of the WAL. After an error, it leaves the rest to
   * PostgreSQL.
   */
  void delete(Segments wal, Position end, long segmentBytes) {
    try {
      List<Path> segments = wal.listRecycledAfter(end, segmentBytes);
      for (Path segment : segments.stream().sorted().limit(MAX_OPEN_FILES).toList()) {
        deleted.add(FileChannel.open(segment));
        Files.delete(segment);
      }
    } catch (IOException e) {
      LOGGER.debug("cannot delete all recycled WAL segments", e);
      closeFiles(); // the promotion may need the file descriptors
    }
  }

  /** Returns at once. */
  @Override
  public void close() {
    TaskSupervisor.spawn("recycled-segments", this::closeFiles);
  }

  private void closeFiles() {
    for (FileChannel file : deleted) {
      try {
        file.close();
      } catch (IOException e) {
        LOGGER.debug("cannot close a deleted WAL segment", e);
      }
    }
  }
}
