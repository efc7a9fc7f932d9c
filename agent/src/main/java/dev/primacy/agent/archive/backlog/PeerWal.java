package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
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
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Reads the backlog and the waiting segments of another node, with the rights of a rewind. */
final class PeerWal implements AutoCloseable {

  private static final int MAX_FILES = 50_000;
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
  Optional<Backlog> readBacklog(SegmentChain chain) throws SQLException {
    Optional<Backlog> saved = Backlog.parse(readText(Backlog.FILE));
    Optional<Long> token = saved.flatMap(Backlog::owner).map(Backlog.Owner::token);
    return token.isPresent() && readText(DataDirectory.TOKEN).strip().equals(token.get().toString())
        ? Optional.of(saved.orElseThrow().withProgress(chain, token.get(), readStatus()))
        : saved;
  }

  /** Returns the paths of its waiting files, by name. Only these are known to be complete. */
  Map<String, String> listWaiting() throws SQLException {
    Map<String, String> paths = new TreeMap<>();
    readStatus().ready().forEach(name -> paths.put(name, "pg_wal/" + name));
    String kept = "pg_wal/" + KeptSegments.DIRECTORY;
    list(kept).forEach(name -> paths.put(name, kept + "/" + name));
    return paths;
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

  private StatusFiles readStatus() throws SQLException {
    return StatusFiles.parse(list("pg_wal/archive_status"));
  }

  private List<String> list(String directory) throws SQLException {
    List<String> names =
        queryColumn("select pg_catalog.pg_ls_dir(?, true, false) limit " + MAX_FILES, directory);
    if (names.size() == MAX_FILES) {
      // With a part of the list, a waiting file could pass for archived.
      throw new SQLException(
          "%s on %s has too many files: at least %d".formatted(directory, address, MAX_FILES));
    }
    return names;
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
      // It is lost already.
    }
  }
}
