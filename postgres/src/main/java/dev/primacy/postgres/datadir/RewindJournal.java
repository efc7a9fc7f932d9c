package dev.primacy.postgres.datadir;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.LosslessText;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles;
import dev.primacy.postgres.wal.Segments;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Keeps what is needed to repeat an interrupted rewind: the control file, the WAL since the last
 * common checkpoint, and the size of each relation file.
 *
 * <p>Within a relation file, {@code pg_rewind} overwrites only the blocks that this WAL names. It
 * also extends, shortens, creates and deletes such files. It copies all other files completely. So
 * once the additions are removed, each block is unchanged, or missing, or named by this WAL. The
 * next rewind from the same checkpoint copies the last two kinds, also from another source.
 */
public record RewindJournal(Path path) {

  private static final Pattern RELATION = Pattern.compile("\\d+(\\.\\d+)?");
  private static final Pattern SIZE_LINE = Pattern.compile("\\d{1,18} \\w[^\\x00]*");
  private static final long MAX_BLOCK_BYTES = 32 * 1024;
  private static final String VERSION = "PG_VERSION";

  private Path controlFile() {
    return path.resolve("pg_control");
  }

  private Path walDirectory() {
    return path.resolve("wal");
  }

  private Path sizesFile() {
    return path.resolve("sizes");
  }

  // Written last. Its lines name the directory that is rewound, and the common checkpoint.
  private Path stateFile() {
    return path.resolve("note");
  }

  /** Returns the directory whose rewind can be repeated; empty if there is none. */
  public Optional<DataDirectory> findInterruptedRewind() throws IOException {
    return Files.notExists(stateFile())
        ? Optional.empty()
        : DurableFiles.read(stateFile())
            .flatMap(text -> text.lines().findFirst())
            .filter(name -> name.matches("[\\w-]+"))
            .map(path::resolveSibling)
            .filter(draft -> Files.exists(draft.resolve("base")))
            .map(DataDirectory::new);
  }

  public boolean beginsAt(Lsn checkpoint) throws IOException {
    return DurableFiles.read(stateFile()).orElse("").endsWith("\n" + checkpoint + "\n");
  }

  /**
   * Writes the journal of intact data whose server is down.
   *
   * @param files the WAL segments and history files to keep
   * @param draft where the data will be while they are rewound
   */
  public EffectOutcome write(
      DataDirectory data, List<Path> files, DataDirectory draft, Lsn checkpoint, Deadline deadline)
      throws IOException {
    Files.createDirectories(
        walDirectory(),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Files.copy(data.controlFile(), controlFile());
    Files.copy(data.path().resolve(VERSION), path.resolve(VERSION));
    if (!copy(files, walDirectory(), deadline)) {
      return EffectOutcome.failed("the rewind was cancelled before it began");
    }
    writeSizes(data);
    DurableFiles.write(stateFile(), draft.path().getFileName() + "\n" + checkpoint + "\n");
    return EffectOutcome.DONE;
  }

  /** Makes half rewound data fit for another rewind. A server still must not start on them. */
  public EffectOutcome restore(DataDirectory draft, Deadline deadline) throws IOException {
    DurableFiles.delete(draft.path().resolve("backup_label"));
    removeAdditions(draft);
    // The next attempt may extend a file that the last one has shortened.
    writeSizes(draft);
    DurableFiles.copy(controlFile(), draft.controlFile());
    DurableFiles.copy(path.resolve(VERSION), draft.path().resolve(VERSION));
    DurableFiles.forEachName(
        draft.walDirectory(),
        name -> {
          if (name.matches("[0-9A-F]{8}.*")) {
            Files.delete(draft.walDirectory().resolve(name));
          }
        });
    return EffectOutcome.doneIf(
        copy(
            DurableFiles.listNames(walDirectory()).stream().map(walDirectory()::resolve).toList(),
            draft.walDirectory(),
            deadline),
        "the rewind was cancelled");
  }

  /**
   * Gives rewound data back their WAL from before the fork. Recovery begins there, but {@code
   * pg_rewind} deletes the segments that the source no longer has.
   */
  public void restoreWalBefore(Lsn fork, DataDirectory draft) throws IOException {
    if (Files.notExists(stateFile())) {
      return;
    }
    for (String name : DurableFiles.listNames(walDirectory())) {
      Path kept = walDirectory().resolve(name);
      if (!name.endsWith(".history")
          && !new Segments(walDirectory()).computeEndLsn(kept).isAfter(fork)
          && Files.notExists(draft.walDirectory().resolve(name))) {
        Files.writeString(
            draft.walDirectory().resolve("archive_status").resolve(name + ".done"), "");
        Files.copy(kept, draft.walDirectory().resolve(name));
      }
    }
  }

  public void delete() throws IOException {
    DurableFiles.delete(stateFile());
    DurableFiles.deleteTree(path);
  }

  private static boolean copy(List<Path> files, Path directory, Deadline deadline)
      throws IOException {
    for (Path file : files) {
      if (deadline.hasPassed()) {
        return false;
      }
      Files.copy(file, directory.resolve(file.getFileName()));
    }
    return true;
  }

  private void writeSizes(DataDirectory data) throws IOException {
    Path next = path.resolve("sizes.next");
    try (BufferedWriter lines = Files.newBufferedWriter(next)) {
      forEachRelation(data, (name, size) -> lines.write(size + " " + name + "\n"));
    }
    data.sync(); // the journal is on the same file system
    DurableFiles.move(next, sizesFile());
  }

  private void removeAdditions(DataDirectory draft) throws IOException {
    long[] known = readSortedHashes();
    forEachRelation(
        draft,
        (name, _) -> {
          if (Arrays.binarySearch(known, hash(name)) < 0) {
            Files.delete(draft.path().resolve(name));
          }
        });
    try (BufferedReader lines = Files.newBufferedReader(sizesFile())) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        String[] words = splitSizeLine(line);
        truncate(draft.path().resolve(words[1]), Long.parseLong(words[0]));
      }
    }
  }

  /** The agent's heap has no room for the names of a million files, or for a growing array. */
  private long[] readSortedHashes() throws IOException {
    try (Stream<String> all = Files.lines(sizesFile(), ISO_8859_1);
        BufferedReader lines = Files.newBufferedReader(sizesFile())) {
      long[] hashes = new long[Math.toIntExact(all.count())];
      for (int i = 0; i < hashes.length; i++) {
        hashes[i] = hash(splitSizeLine(lines.readLine())[1]);
      }
      Arrays.sort(hashes);
      return hashes;
    }
  }

  private String[] splitSizeLine(String line) throws IOException {
    if (!SIZE_LINE.matcher(line).matches()) {
      throw new IOException(sizesFile() + " is damaged");
    }
    return line.split(" ", 2);
  }

  private static void truncate(Path file, long before) throws IOException {
    if (Files.exists(file) && Files.size(file) != before) {
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        channel.truncate(Math.min(channel.size(), before) / MAX_BLOCK_BYTES * MAX_BLOCK_BYTES);
      }
    }
  }

  private static long hash(String name) {
    return HistoryFiles.hash(LosslessText.encode(name));
  }

  private interface RelationAction {
    void run(String name, long size) throws IOException;
  }

  private static void forEachRelation(DataDirectory data, RelationAction action)
      throws IOException {
    for (String root : List.of("base", "global", "pg_tblspc")) {
      try (Stream<Path> all = Files.walk(data.path().resolve(root), FileVisitOption.FOLLOW_LINKS)) {
        for (Iterator<Path> files = all.iterator(); files.hasNext(); ) {
          Path file = files.next();
          if (RELATION.matcher(String.valueOf(file.getFileName())).matches()
              && Files.isRegularFile(file)) {
            action.run(data.path().relativize(file).toString(), Files.size(file));
          }
        }
      } catch (UncheckedIOException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }
}
