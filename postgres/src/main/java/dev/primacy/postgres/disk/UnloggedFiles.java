package dev.primacy.postgres.disk;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.Tablespaces;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps hard links to the files of unlogged relations, which PostgreSQL deletes when it starts as a
 * standby. A script links them back at the end of recovery (decision 0046).
 */
public record UnloggedFiles(DataDirectory data) {

  // Each tablespace has a directory of this name for the links. Backup tools skip names with this
  // prefix.
  private static final String LINKS = AgentFile.UNLOGGED_LINKS.fileName();
  private static final String HOME = AgentFile.UNLOGGED_LINKS.path();
  private static final Pattern RELATION_FILE = Pattern.compile("(\\d+)(_fsm|_vm)?(\\.\\d+)?");
  private static final short GIST_PAGE_ID = (short) 0xFF81;

  /**
   * The value for {@code recovery_end_command}. An exit code above 125 ends the server, so no
   * client sees a table without its indexes.
   */
  public static final String COMMAND =
      "[ ! -f %1$s/allowed ] || sh -e %1$s/restore || exit 126".formatted(HOME);

  /** Whether there are any links, even incomplete ones. */
  public boolean hasLinks() {
    return Files.exists(data.path().resolve(HOME));
  }

  /** Returns the WAL end to which the links belong; empty unless they are complete. */
  public Optional<Lsn> readWalEnd() throws IOException {
    return DurableFiles.read(file("end"))
        .filter(text -> text.matches("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}"))
        .map(Lsn::parse);
  }

  /** Links the files of a primary that has stopped cleanly at this WAL end. */
  public void preserveWithHardLinks(Lsn end) throws IOException {
    discard();
    Optional<Path> missing = new Tablespaces(data).findMissingDirectory();
    StringBuilder script = new StringBuilder();
    for (Path tablespace : listTablespaces()) {
      for (Path database : DataFiles.list(tablespace, name -> name.matches("\\d+"))) {
        link(database, tablespace.resolve(LINKS).resolve(database.getFileName()), script);
      }
    }
    if (!script.isEmpty()) {
      if (missing.isPresent()) {
        throw new IOException(
            missing.get() + " lacks its tablespace, which may hold parts of unlogged tables");
      }
      // The last line fails if the links were being deleted meanwhile.
      DurableFiles.write(file("restore"), script + "test -f " + HOME + "/end\n");
      DurableFiles.write(file("end"), end.toString());
    }
  }

  private void link(Path database, Path links, StringBuilder script) throws IOException {
    List<String> initForks = DurableFiles.listNames(database, name -> name.endsWith("_init"));
    if (initForks.isEmpty()) {
      return;
    }
    DurableFiles.createPrivateDirectories(data.path().resolve(HOME));
    DurableFiles.createPrivateDirectories(links);
    Path target = data.path().relativize(database);
    Set<String> relations = new TreeSet<>();
    for (String fork : initForks) {
      String relation = fork.replace("_init", "");
      if (relation.matches("\\d+") && isGist(database.resolve(fork))) {
        // Without any page, the index gives errors instead of wrong answers until it is rebuilt.
        script.append(": >%1$s; sync %1$s\n".formatted(target.resolve(relation)));
        DurableFiles.writeIfChanged(file("reindex-" + database.getFileName()), "");
      } else {
        relations.add(relation);
      }
    }
    DurableFiles.forEachName(
        database,
        name -> {
          Matcher parts = RELATION_FILE.matcher(name);
          if (parts.matches() && relations.contains(parts.group(1))) {
            Files.createLink(links.resolve(name), database.resolve(name));
          }
        });
    DurableFiles.syncDirectory(links);
    script.append(
        "find %1$s ! -type d -exec ln -f -t %2$s {} +; sync %2$s\n"
            .formatted(data.path().relativize(links), target));
  }

  /**
   * The pages of an unlogged GiST index carry values of a counter that recovery sets back. With its
   * old pages, an insert would loop for ever.
   */
  private static boolean isGist(Path initFork) throws IOException {
    try (FileChannel file = FileChannel.open(initFork)) {
      ByteBuffer last = ByteBuffer.allocate(Short.BYTES).order(ByteOrder.nativeOrder());
      return file.size() > Short.BYTES
          && file.read(last, file.size() - Short.BYTES) == Short.BYTES
          && last.getShort(0) == GIST_PAGE_ID;
    }
  }

  /** Whether the script leaves GiST indexes without pages in the database with this OID. */
  public boolean needsReindex(long database) {
    return Files.exists(file("reindex-" + database));
  }

  /** Decides whether the end of recovery runs the script. */
  public void allowRestore(boolean allowed) throws IOException {
    if (allowed) {
      DurableFiles.writeIfChanged(file("allowed"), "");
    } else {
      DurableFiles.delete(file("allowed"));
    }
  }

  /** Deletes all links. It can be repeated after an interruption. */
  public void discard() throws IOException {
    if (hasLinks()) {
      allowRestore(false);
      DurableFiles.delete(file("end"));
      for (Path tablespace : listTablespaces().reversed()) {
        DurableFiles.deleteTree(tablespace.resolve(LINKS));
      }
    }
  }

  /** Returns the directories that contain databases, {@code base} first. */
  private List<Path> listTablespaces() throws IOException {
    List<Path> all = new ArrayList<>(List.of(data.path().resolve("base")));
    String own = "PG_" + data.readMajorVersion() + "_\\d+";
    for (Path link : DataFiles.list(data.path().resolve("pg_tblspc"), n -> n.matches("\\d+"))) {
      all.addAll(DataFiles.list(link, name -> name.matches(own)));
    }
    return all;
  }

  private Path file(String name) {
    return data.path().resolve(HOME).resolve(name);
  }
}
