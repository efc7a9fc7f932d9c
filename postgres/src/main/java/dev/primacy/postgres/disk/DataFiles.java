package dev.primacy.postgres.disk;

import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.Tablespaces;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells the files of PostgreSQL and Primacy from those of the host, such as logs and certificates.
 * Only the first kind is ever replaced or deleted.
 */
public final class DataFiles {

  // The last line names extensions that keep data or their keys outside base/.
  private static final Pattern DATA =
      Pattern.compile(
          """
          base | global | pg_(commit_ts|dynshmem|logical|multixact|notify|replslot|serial)
          | pg_(snapshots|stat|subtrans|tblspc|twophase|xact)
          | postgresql\\.conf | postgresql\\.auto\\.conf(\\.tmp)? | pg_hba\\.conf
          | postmaster\\.(pid|opts) | current_logfiles | (standby|recovery)\\.signal | promote
          | (backup_label|tablespace_map)(\\.old)? | backup[._]manifest | primacy\\.[a-z-]+
          | pg_tde | pg_cryptokeys | pg_encryption | orioledb_(data|undo) | cstore_fdw | pg_foreign_file
          """,
          Pattern.COMMENTS);

  private static final Pattern WAL =
      Pattern.compile(
          "[0-9A-F]{8}\\..*|[0-9A-F]{24}(\\..*)?|archive_status|summaries|RECOVERY(XLOG|HISTORY)|(primacy|xlogtemp)\\..*");

  private static final Set<PosixFilePermission> GROUP_DIRECTORY =
      PosixFilePermissions.fromString("rwxr-x---");
  private static final Set<PosixFilePermission> GROUP_FILE =
      PosixFilePermissions.fromString("rw-r-----");

  private DataFiles() {}

  /** Returns the data in a data directory, but for {@code PG_VERSION} and {@code pg_wal}. */
  static List<Path> listIn(Path directory) throws IOException {
    return list(directory, DATA.asMatchPredicate());
  }

  static List<Path> listInWal(DataDirectory data) throws IOException {
    return list(data.walDirectory(), DataFiles::isWal);
  }

  /** The segments that wait for the archive outlast the data, so they count as the host's. */
  static boolean isWal(String name) {
    return WAL.matcher(name).matches()
        && !name.contains("\uFFFD")
        && !name.equals(AgentFile.UNARCHIVED_WAL.fileName());
  }

  /** Returns what stays in a data directory. {@code pg_stat_tmp} does: it is often a RAM disk. */
  public static List<Path> listHostFiles(Path directory) throws IOException {
    return list(
        directory,
        name ->
            !DATA.matcher(name).matches()
                && !name.matches("PG_VERSION|pg_wal")
                && !DataDirectory.isIgnored(name));
  }

  static List<Path> list(Path directory, Predicate<String> names) throws IOException {
    if (Files.notExists(directory)) {
      return List.of();
    }
    // A name that is not in this process's encoding could not be written to the log of a move.
    try (Stream<Path> entries = Files.list(directory)) {
      return entries
          .filter(entry -> !entry.toString().contains("\uFFFD"))
          .filter(entry -> names.test(String.valueOf(entry.getFileName())))
          .sorted()
          .toList();
    }
  }

  /** Lets the group read new data if it may read the data directory, as backup tools may need. */
  public static void keepGroupAccess(Path dataDir, DataDirectory draft) throws IOException {
    if (!Files.getPosixFilePermissions(dataDir).equals(GROUP_DIRECTORY)) {
      return;
    }
    Files.setPosixFilePermissions(draft.path(), GROUP_DIRECTORY);
    List<Path> roots = new ArrayList<>(listIn(draft.path()));
    roots.addAll(
        list(draft.path(), name -> name.matches("PG_VERSION|pg_(stat_tmp|ident.conf|hosts.conf)")));
    roots.add(draft.walDirectory().toRealPath());
    Tablespaces tablespaces = new Tablespaces(draft);
    for (Path place : tablespaces.readLinks().values()) {
      roots.addAll(tablespaces.listOwnEntries(place));
    }
    for (Path root : roots) {
      try (Stream<Path> all = Files.walk(root)) {
        for (Iterator<Path> files = all.iterator(); files.hasNext(); ) {
          Path file = files.next();
          if (!Files.isSymbolicLink(file)) {
            Files.setPosixFilePermissions(
                file, Files.isDirectory(file) ? GROUP_DIRECTORY : GROUP_FILE);
          }
        }
      } catch (UncheckedIOException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }
}
