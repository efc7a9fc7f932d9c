package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A directory for waiting segments that are older than this node's slot. A slot cannot begin in the
 * past, and a standby removes old segments whatever their status files say. The directory stays in
 * its place when the data are replaced.
 */
record RetainedSegments(Path wal) {

  static final String DIRECTORY = AgentFile.UNARCHIVED_WAL.fileName();
  private static final Logger LOGGER = LoggerFactory.getLogger(RetainedSegments.class);
  private static final int SYSTEM_ID_OFFSET = 24; // in the header of a segment's first page

  /** Writes a segment to a file, and returns whether it is complete. */
  interface Source {
    boolean copyTo(Path draft) throws IOException, SQLException;
  }

  Set<String> list() throws IOException {
    return Files.isDirectory(directory())
        ? Set.copyOf(DurableFiles.listNames(directory()))
        : Set.of();
  }

  /** Leaves out unfinished copies. */
  List<String> listSegments() throws IOException {
    return list().stream().filter(WalFileNames::isSegment).sorted().toList();
  }

  boolean has(String name) {
    return Files.exists(directory().resolve(name));
  }

  /**
   * Adds a segment, unless that would leave less free space than the waiting WAL takes. That WAL
   * may have filled the disk of its source.
   */
  void add(String name, long bytes, Source source) throws IOException, SQLException {
    long waiting = 1L + list().size() + new ArchiveStatus(wal).read().ready().size();
    if (CopySpace.lacksSpace(wal, waiting * bytes)) {
      throw new IOException("the disk of " + wal + " has too little space for more waiting WAL");
    }
    write(name, source);
  }

  /**
   * Copies what may be the only copy of a segment, for which any free space is good enough. An
   * unreadable segment is left out, because it would hold up every rebuild.
   */
  void addCopyOf(Path segment) throws IOException, SQLException {
    String name = String.valueOf(segment.getFileName());
    if (!has(name)) {
      CopySpace.require(wal, Files.size(segment));
      try {
        write(name, draft -> copyFile(segment, draft));
      } catch (IOException e) {
        if (isReadable(segment)) {
          throw e;
        }
        LOGGER.warn(
            "cannot read {}, so the agent does not keep it; the archive keeps a hole, so take a new backup: {}",
            segment,
            FailureText.describe(e));
      }
    }
  }

  private static boolean isReadable(Path segment) {
    try (InputStream content = Files.newInputStream(segment)) {
      content.transferTo(OutputStream.nullOutputStream());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void create() throws IOException {
    if (!Files.isDirectory(directory())) {
      Files.createDirectory(directory());
      DurableFiles.syncDirectory(wal);
    }
  }

  private void write(String name, Source source) throws IOException, SQLException {
    create();
    Path draft = Files.createTempFile(directory(), name, ".draft");
    try {
      if (source.copyTo(draft)) {
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
          channel.force(true);
        }
        DurableFiles.move(draft, directory().resolve(name));
      }
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  /**
   * Copies a segment of {@code pg_wal}. PostgreSQL would overwrite a hard link when it reuses it.
   */
  void addOwn(String name, long bytes) throws IOException, SQLException {
    add(name, bytes, draft -> copyFile(wal.resolve(name), draft));
  }

  private static boolean copyFile(Path segment, Path draft) throws IOException {
    Files.copy(segment, draft, StandardCopyOption.REPLACE_EXISTING);
    return Files.exists(segment);
  }

  void moveAllFromWal(List<String> names) throws IOException {
    create();
    moveAll(names, wal, directory());
  }

  void moveAllIntoWal(List<String> names) throws IOException {
    moveAll(names, directory(), wal);
  }

  /** Syncs only once, because there may be tens of thousands of files. */
  private static void moveAll(List<String> names, Path from, Path to) throws IOException {
    for (String name : names) {
      DurableFiles.moveWithoutSync(from.resolve(name), to.resolve(name));
    }
    DurableFiles.syncDirectory(to);
    DurableFiles.syncDirectory(from);
  }

  /** Another database, such as that after a major upgrade, uses the same names for other WAL. */
  void deleteUnlessOfDatabase(long systemId) throws IOException {
    for (String name : listSegments()) {
      ByteBuffer id = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
      try (FileChannel channel = FileChannel.open(directory().resolve(name))) {
        if (channel.read(id, SYSTEM_ID_OFFSET) == Long.BYTES && id.getLong(0) == systemId) {
          return; // all segments come from one database
        }
      } catch (IOException e) {
        continue; // an unreadable segment must not hold up a rebuild, and the next one tells
      }
      delete(name);
    }
  }

  void moveIntoWal(String name) throws IOException {
    DurableFiles.move(directory().resolve(name), wal.resolve(name));
  }

  void delete(String file) throws IOException {
    Files.deleteIfExists(directory().resolve(file));
  }

  Path directory() {
    return wal.resolve(DIRECTORY);
  }
}
