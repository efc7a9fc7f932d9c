package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Fetches the next segments from the archive while the server replays one. With one fetch at a
 * time, a distant archive can be slower than the primary writes. Not thread-safe.
 */
final class SegmentPrefetcher implements AutoCloseable {
  private final WalArchive archive;
  private final SortedMap<String, CompletableFuture<Optional<Path>>> fetches = new TreeMap<>();
  private volatile boolean closed;

  SegmentPrefetcher(WalArchive archive) {
    this.archive = archive;
  }

  /** Begins to fetch a segment into the directory, under a name that PostgreSQL does not read. */
  void begin(String name, Path directory, Deadline deadline) {
    Deadline limit = new Deadline(deadline.atNanos(), () -> closed || deadline.isCancelled());
    Path file = directory.resolve("ahead-" + name);
    var _ =
        fetches.computeIfAbsent(
            name, _ -> TaskSupervisor.supplyAsync("prefetch", () -> tryFetch(name, file, limit)));
  }

  private Optional<Path> tryFetch(String name, Path file, Deadline deadline) {
    try {
      return archive.fetch(name, file, deadline) instanceof WalArchive.Answer.Found
          ? Optional.of(file)
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // it is tried again, and reported, if replay needs this segment
    }
  }

  /**
   * Takes the segment that was fetched ahead, or else fetches it now. Deletes those that replay has
   * passed.
   */
  WalArchive.Answer fetch(String name, Path target, Deadline deadline) throws IOException {
    for (String passed : List.copyOf(fetches.headMap(name).keySet())) {
      Optional<Path> unused = awaitFile(passed);
      if (unused.isPresent()) {
        Files.delete(unused.get());
      }
    }
    Optional<Path> file = awaitFile(name);
    return file.isPresent()
        ? new WalArchive.Answer.Found(
            Files.move(file.get(), target, StandardCopyOption.REPLACE_EXISTING))
        : archive.fetch(name, target, deadline);
  }

  private Optional<Path> awaitFile(String name) {
    return Optional.ofNullable(fetches.remove(name)).flatMap(CompletableFuture::join);
  }

  /** Terminates the running commands, so that their directory can be deleted. */
  void cancelAll() {
    closed = true;
    fetches.values().forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    cancelAll();
  }
}
