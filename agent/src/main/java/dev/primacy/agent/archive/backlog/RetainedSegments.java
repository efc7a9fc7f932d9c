package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Set;

/**
 * A directory for waiting segments that are older than this node's slot. A slot cannot begin in the
 * past, and a standby removes old segments whatever their status files say.
 */
record RetainedSegments(Path wal) {

  static final String DIRECTORY = AgentFile.UNARCHIVED_WAL.fileName();

  /** Writes a segment to a file, and returns whether it is complete. */
  interface Source {
    boolean copyTo(Path draft) throws IOException, SQLException;
  }

  Set<String> list() throws IOException {
    return Files.isDirectory(directory())
        ? Set.copyOf(DurableFiles.listNames(directory()))
        : Set.of();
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
    if (!Files.isDirectory(directory())) {
      Files.createDirectory(directory());
    }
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
    add(
        name,
        bytes,
        draft -> {
          Files.copy(wal.resolve(name), draft, StandardCopyOption.REPLACE_EXISTING);
          return Files.exists(wal.resolve(name));
        });
  }

  void moveIntoWal(String name) throws IOException {
    DurableFiles.move(directory().resolve(name), wal.resolve(name));
  }

  void delete(String file) throws IOException {
    Files.deleteIfExists(directory().resolve(file));
  }

  private Path directory() {
    return wal.resolve(DIRECTORY);
  }
}
