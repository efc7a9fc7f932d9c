package dev.primacy.benchmarks.load;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps the clients' table in the page cache of some hosts until it is closed. A virtual machine
 * may evict pages although memory is free, and one tool's target would then be colder than the
 * other's.
 */
final class PinnedTable implements AutoCloseable {

  private final Arena mappings = Arena.ofConfined();

  void pinOn(List<BenchHost> hosts) throws IOException {
    for (BenchHost host : hosts) {
      Path first =
          host.cluster()
              .disks()
              .dataDirectory(host.node())
              .resolve(host.execute("select pg_relation_filepath('pgbench_accounts')"));
      Path segment = first;
      for (int next = 1; Files.exists(segment); next++) {
        try (FileChannel file = FileChannel.open(segment)) {
          lock(file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), mappings));
        }
        segment = Path.of(first + "." + next);
      }
    }
  }

  @SuppressWarnings("restricted") // native access is granted on the command line
  private static void lock(MemorySegment pages) throws IOException {
    Linker linker = Linker.nativeLinker();
    int result;
    try {
      result =
          (int)
              linker
                  .downcallHandle(
                      linker.defaultLookup().findOrThrow("mlock"),
                      FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG))
                  .invokeExact(pages, pages.byteSize());
    } catch (Throwable e) {
      throw new IOException("cannot call mlock", e);
    }
    if (result != 0) {
      throw new IOException("cannot keep the table in memory; choose a lower --scale");
    }
  }

  @Override
  public void close() {
    mappings.close();
  }
}
