package dev.primacy.postgres.wal;

import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lists the numbers of the history files in {@code pg_wal}. Each observation of a standby needs
 * them, so a large directory is read again only if it has changed.
 */
final class HistoryListing {

  private static final int LARGE_DIRECTORY_BYTES = 64 << 10; // some thousand names

  // Two changes within one tick of the kernel's clock leave the same modification time.
  private static final Duration CLOCK_TICK_MARGIN = Duration.ofMillis(100);

  /**
   * The cached listing of the directory. The numbers are null until a listing has begun after the
   * clock tick of the directory's last change.
   */
  private record Seen(List<Object> version, Deadline tickEnd, @Nullable List<Integer> numbers) {}

  private static volatile @Nullable Seen last;

  private HistoryListing() {}

  static List<Integer> listNumbers(Path wal) throws IOException {
    BasicFileAttributes directory = Files.readAttributes(wal, BasicFileAttributes.class);
    boolean hasCoarseTimes =
        directory.lastModifiedTime().to(TimeUnit.NANOSECONDS) % 1_000_000_000 == 0;
    if (directory.size() < LARGE_DIRECTORY_BYTES || hasCoarseTimes) {
      return read(wal);
    }
    List<Object> version = List.of(directory.fileKey(), directory.lastModifiedTime());
    Seen seen = last;
    if (seen == null || !seen.version().equals(version)) {
      seen = new Seen(version, Deadline.after(CLOCK_TICK_MARGIN), null);
    }
    List<Integer> numbers = seen.numbers();
    if (numbers == null) {
      boolean isFinal = seen.tickEnd().hasPassed();
      numbers = read(wal);
      last = new Seen(version, seen.tickEnd(), isFinal ? numbers : null);
    }
    return numbers;
  }

  private static List<Integer> read(Path wal) throws IOException {
    return DurableFiles.listNames(wal, WalFileNames::isHistory).stream()
        .map(WalFileNames::parseTimeline)
        .toList();
  }
}
