package dev.primacy.postgres.disk;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.Tablespaces;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * Makes many renames act like one. They are written to a file first, so that they can be completed
 * after a crash. The first step is on disk before any other, and all others before the last.
 */
record MoveLog(Path file) {

  private static final String SEPARATOR = "\0"; // the only character that no path contains

  enum Action {
    RENAME,
    /** Moves all WAL from one directory to another. A step for each file could fill the heap. */
    MOVE_WAL,
    /** Makes {@code from} a link to {@code to}. */
    LINK,
    /** Deletes a directory that was made for a copy of a tablespace. */
    CLEAR
  }

  /** A step may be repeated. So no step may create a path that an earlier one has renamed. */
  record Step(Action action, Path from, Path to) {

    void run() throws IOException {
      switch (action) {
        case RENAME -> rename();
        case MOVE_WAL -> moveWal();
        case LINK -> {
          Files.deleteIfExists(from);
          Files.createSymbolicLink(from, to);
        }
        case CLEAR -> Tablespaces.clear(from);
      }
    }

    private void rename() throws IOException {
      if (Files.exists(from, LinkOption.NOFOLLOW_LINKS)) {
        DurableFiles.moveWithoutSync(from, to);
      } else if (Files.notExists(to, LinkOption.NOFOLLOW_LINKS)) {
        throw buildMissingFailure(from);
      }
    }

    private void moveWal() throws IOException {
      for (Path directory : List.of(from, to)) {
        if (!Files.isDirectory(directory)) {
          throw buildMissingFailure(directory);
        }
      }
      // Some file systems skip names while a directory changes.
      AtomicBoolean hasMoved = new AtomicBoolean(true);
      while (hasMoved.getAndSet(false)) {
        DurableFiles.forEachName(
            from,
            name -> {
              if (DataFiles.isWal(name)) {
                DurableFiles.moveWithoutSync(from.resolve(name), to.resolve(name));
                hasMoved.set(true);
              }
            });
      }
      DurableFiles.syncDirectory(to);
      DurableFiles.syncDirectory(from);
    }

    private static IOException buildMissingFailure(Path path) {
      return new IOException(
          "%s is missing, so the data cannot be moved; mount its disk; or, if another node is primary and takes writes, empty the data directory to clone this node"
              .formatted(path));
    }
  }

  void write(List<Step> steps) throws IOException {
    DurableFiles.write(
        file,
        steps.stream()
            .map(step -> step.action() + SEPARATOR + step.from() + SEPARATOR + step.to())
            .collect(Collectors.joining(SEPARATOR)));
  }

  List<Step> read() throws IOException {
    String[] words = DurableFiles.read(file).orElse("").split(SEPARATOR, -1);
    List<Step> steps = new ArrayList<>();
    try {
      for (int i = 0; i + 2 < words.length; i += 3) {
        steps.add(new Step(Action.valueOf(words[i]), Path.of(words[i + 1]), Path.of(words[i + 2])));
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(
          file
              + " is damaged; if another node is primary and takes writes, empty the data directory to clone this node",
          e);
    }
    return steps;
  }

  /** Runs the steps in the file, and empties it. */
  void run() throws IOException {
    List<Step> steps = read();
    Set<Path> changed = new TreeSet<>();
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      if (i == 1 || i == steps.size() - 1 || step.action() != Action.RENAME) {
        sync(changed);
      }
      step.run();
      changed.add(DurableFiles.parentOf(step.from()));
      if (step.action() == Action.RENAME) {
        changed.add(DurableFiles.parentOf(step.to()));
      }
    }
    sync(changed);
    DurableFiles.writeIfChanged(file, "");
  }

  private static void sync(Set<Path> directories) throws IOException {
    for (Path directory : directories) {
      if (Files.exists(directory)) { // an earlier run may have cleared it
        DurableFiles.syncDirectory(directory);
      }
    }
    directories.clear();
  }
}
