package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.reconciliation.backlog.StatusFiles;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.Queries;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;

/** Reads the backlog and the waiting segments of another node, with the rights of a rewind. */
final class PeerWal implements AutoCloseable {

  private static final String KEPT = "pg_wal/" + RetainedSegments.DIRECTORY;
  private static final int PIECE = 256 * 1024;

  private final Address address;
  private final Connection connection;

  PeerWal(LocalServerSettings config, Address address) throws SQLException, IOException {
    this.address = address;
    this.connection = new CopySource(config, address).connect();
  }

  Address address() {
    return address;
  }

  boolean isArchiving() throws SQLException {
    return queryColumn("select pg_catalog.current_setting(?)", "archive_mode").contains("on");
  }

  /**
   * Also reads the node's status files, so the answer is up to date even if its agent does not run.
   */
  Optional<Backlog> readBacklog(SegmentChain chain) throws SQLException, IOException {
    Optional<Backlog> saved = Backlog.parse(readText(AgentFile.BACKLOG.path()));
    Optional<Long> token = saved.flatMap(Backlog::owner).map(Backlog.Owner::token);
    return token.isPresent() && readText(DataDirectory.TOKEN).strip().equals(token.get().toString())
        ? Optional.of(saved.orElseThrow().withProgress(chain, token.get(), readStatus()))
        : saved;
  }

  /** The node's waiting files. Only these are known to be complete. */
  record Waiting(Set<String> ready, Set<String> kept) {
    static final Waiting NONE = new Waiting(Set.of(), Set.of());

    /** Returns null if the file does not wait. */
    @Nullable String findPath(String name) {
      if (kept.contains(name)) {
        return KEPT + "/" + name;
      }
      return ready.contains(name) ? "pg_wal/" + name : null;
    }

    Set<String> listNames() throws IOException {
      WalNames all = new WalNames();
      for (Set<String> names : List.of(ready, kept)) {
        for (String name : names) {
          all.include(name);
        }
      }
      return all;
    }
  }

  Waiting listWaiting() throws IOException {
    Set<String> ready = readStatus().ready();
    WalNames kept = new WalNames();
    forEachName(KEPT, kept::include);
    return new Waiting(ready, kept);
  }

  /** Copies a segment. Returns false if the node has removed or reused it meanwhile. */
  boolean copy(String path, long bytes, Path target) throws SQLException, IOException {
    try (OutputStream out = Files.newOutputStream(target)) {
      for (long at = 0; at < bytes; at += PIECE) {
        byte[] piece = readBytes(path, at, PIECE);
        if (piece.length < PIECE) {
          return false;
        }
        out.write(piece);
      }
    }
    return readBytes(path, 0, 1).length == 1;
  }

  private StatusFiles readStatus() throws IOException {
    return ArchiveStatus.parse(visitor -> forEachName("pg_wal/archive_status", visitor));
  }

  private void forEachName(String directory, DurableFiles.NameVisitor visitor) throws IOException {
    try {
      var rows =
          connection
              .unwrap(PGConnection.class)
              .getCopyAPI()
              .copyOut(
                  "copy (select pg_catalog.pg_ls_dir('%s', true, false)) to stdout"
                      .formatted(directory));
      for (byte[] row = rows.readFromCopy(); row != null; row = rows.readFromCopy()) {
        visitor.visit(new String(row, StandardCharsets.UTF_8).strip());
      }
    } catch (SQLException | IOException e) {
      close(); // the rest of the answer is unread
      throw new IOException(
          "cannot list %s on %s: %s".formatted(directory, address, FailureText.describe(e)), e);
    }
  }

  private List<String> queryColumn(String query, String argument) throws SQLException {
    return Queries.queryAll(connection, query, row -> row.getString(1), argument);
  }

  private String readText(String path) throws SQLException {
    return new String(readBytes(path, 0, PIECE), StandardCharsets.UTF_8);
  }

  private byte[] readBytes(String path, long from, long length) throws SQLException {
    String query = "select coalesce(pg_catalog.pg_read_binary_file(?, ?, ?, true), '')";
    return Queries.queryAll(connection, query, row -> row.getBytes(1), path, from, length)
        .getFirst();
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      // The connection is lost already.
    }
  }
}
