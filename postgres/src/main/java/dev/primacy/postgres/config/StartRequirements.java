package dev.primacy.postgres.config;

import dev.primacy.core.reconciliation.slots.SlotSupport;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.HostMemory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a start needs of the host and of the real data directory. A {@link TrialStart} cannot show
 * it, because it takes little memory, writes no log file, and has no replication slots.
 */
final class StartRequirements {

  // In a slot's file, the database follows the header and the name. A physical slot has none.
  private static final int DATABASE_OFFSET = 16 + 64;

  private final LocalServerSettings config;
  private final Path data;
  private final ConfigurationFiles files;

  StartRequirements(LocalServerSettings config) {
    this.config = config;
    this.data = config.dataDir();
    this.files = new ConfigurationFiles(config, data);
  }

  /** Says what a server with so much shared memory would lack. */
  List<String> findUnmet(long megabytes) throws IOException {
    return Stream.of(checkMemory(megabytes), checkLogDirectory(), checkSlots())
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<String> checkMemory(long needed) throws IOException {
    boolean huge = isOn("huge_pages");
    long host = (huge ? HostMemory.readHugePages() : HostMemory.readTotal()) >> 20;
    return needed <= host
        ? Optional.empty()
        : Optional.of(
            "it needs %d MB of shared memory, and the host has %d MB%s"
                .formatted(
                    needed,
                    host,
                    huge
                        ? " of huge pages (raise vm.nr_hugepages, or write huge_pages=try)"
                        : " (lower shared_buffers)"));
  }

  /**
   * Checks that the server can write its {@code log_directory}. PostgreSQL creates that directory,
   * but not its parent.
   */
  private Optional<String> checkLogDirectory() {
    return ConfigurationFiles.resolve(data, getSetting("log_directory", "log"))
        .filter(_ -> isOn("logging_collector"))
        .map(logs -> Files.exists(logs) ? logs : DurableFiles.parentOf(logs))
        .filter(written -> !written.equals(data) && !Files.isWritable(written))
        .map(written -> "for its log_directory, it must be able to write to " + written)
        .findFirst();
  }

  private Optional<String> checkSlots() throws IOException {
    Path directory = data.resolve("pg_replslot");
    List<String> slots =
        Files.exists(directory)
            ? DurableFiles.listNames(directory).stream()
                .filter(name -> Files.isDirectory(directory.resolve(name)))
                .toList()
            : List.of();
    String most = getSetting("max_replication_slots", "10");
    if (most.matches("\\d{1,9}") && slots.size() > Integer.parseInt(most)) {
      return Optional.of(
          "max_replication_slots is %s, but there are %d slots".formatted(most, slots.size()));
    }
    if (!slots.isEmpty() && !allowsLogicalSlots()) {
      for (String slot : slots) {
        if (isLogical(directory.resolve(slot))) {
          return Optional.of("the replication slot %s needs wal_level=logical".formatted(slot));
        }
      }
    }
    return Optional.empty();
  }

  private boolean allowsLogicalSlots() throws IOException {
    return getSetting("wal_level", "replica").equalsIgnoreCase("logical")
        || config.readMajorVersion() >= SlotSupport.FIRST_THAT_DECODES_ON_DEMAND;
  }

  private static boolean isLogical(Path slot) throws IOException {
    try {
      byte[] state = Files.readAllBytes(slot.resolve("state"));
      return state.length >= DATABASE_OFFSET + Integer.BYTES
          && ByteBuffer.wrap(state).getInt(DATABASE_OFFSET) != 0;
    } catch (NoSuchFileException e) {
      return false; // it is being created or dropped
    }
  }

  private boolean isOn(String name) {
    return getSetting(name, "off").matches("(?i)on|1|t|true|y|yes");
  }

  private String getSetting(String name, String byDefault) {
    return files.findOperatorValue(name).orElse(byDefault);
  }
}
