package dev.primacy.agent.replication.prewarm;

import static dev.primacy.core.reconciliation.PrewarmPass.PAGE_BYTES;

import dev.primacy.core.reconciliation.PrewarmPass;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * Reads pages into the kernel's cache, for one pass. It bypasses PostgreSQL, so it takes no lock
 * and cannot conflict with replay. {@code pg_prewarm} would do both, and would need an extension in
 * each database.
 */
final class PageReader {

  private final Path dataDir;
  private final PrewarmPass pass;
  private final long byteLimit;
  private final Deadline deadline;
  private final ByteBuffer buffer = ByteBuffer.allocate(PrewarmPass.MAX_READ_BYTES);
  private long cachedBytes;

  PageReader(Path dataDir, PrewarmPass pass, long byteLimit, Deadline deadline) {
    this.dataDir = dataDir;
    this.pass = pass;
    this.byteLimit = byteLimit;
    this.deadline = deadline;
  }

  /**
   * Reads the pages that are not cached yet. Returns why it has left some out, in words.
   *
   * @param progress receives the bytes of the list that are done
   */
  Optional<String> read(PrimaryPages list, LongConsumer progress) throws IOException {
    long done = 0;
    Optional<String> problem = Optional.empty();
    while (list.hasNext()) {
      PrimaryPages.Region region = list.takeNext();
      long before = done;
      try (FileChannel file = FileChannel.open(dataDir.resolve(region.path()))) {
        if (!readRegion(file, region, bytes -> progress.accept(before + bytes))) {
          return Optional.of(
              cachedBytes >= byteLimit
                  ? "its host has memory for only " + Amounts.formatBytes(byteLimit)
                  : "it needs more than %d minutes; if its disk allows, raise prewarm.max_rate"
                      .formatted(PrewarmPass.TIMEOUT.toMinutes()));
        }
      } catch (NoSuchFileException e) {
        // The table is unlogged, or was dropped, or replay has not created it yet.
      } catch (IOException e) {
        problem =
            Optional.of("it cannot read %s: %s".formatted(region.path(), FailureText.describe(e)));
      }
      done += (long) region.pages().cardinality() * PAGE_BYTES;
      progress.accept(done);
    }
    return problem;
  }

  /**
   * Returns false at a limit. The mapping is never touched, because replay may truncate the file.
   */
  private boolean readRegion(FileChannel file, PrimaryPages.Region region, LongConsumer progress)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), arena);
      long done = 0;
      for (PrewarmPass.Read read : PrewarmPass.planReads(region.pages())) {
        if (deadline.hasPassed() || cachedBytes >= byteLimit) {
          return false;
        }
        long offset = region.offset() + (long) read.firstPage() * PAGE_BYTES;
        long bytes = Math.min((long) read.pages() * PAGE_BYTES, mapped.byteSize() - offset);
        if (bytes > 0) {
          readUnlessCached(file, offset, mapped.asSlice(offset, bytes));
        }
        done += region.pages().get(read.firstPage(), read.firstPage() + read.pages()).cardinality();
        progress.accept(done * PAGE_BYTES);
      }
      return true;
    }
  }

  private void readUnlessCached(FileChannel file, long offset, MemorySegment part)
      throws IOException {
    cachedBytes += part.byteSize();
    if (!part.isLoaded()) {
      long began = System.nanoTime();
      Libc.prefetch(part); // a read alone would make the kernel read ahead, beyond the rate
      file.read(buffer.clear().limit((int) part.byteSize()), offset);
      LockSupport.parkNanos(
          pass.computeRest(part.byteSize(), Duration.ofNanos(System.nanoTime() - began)).toNanos());
    }
  }
}
