package dev.primacy.os.linux;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Reads the kernel's counters for the device of a file system. That never waits for the device.
 *
 * @param own the device's directory in sysfs
 * @param disks the directories of the whole disks under it
 */
public record BlockDevice(Path own, Set<Path> disks) {

  // The columns of the file "stat".
  private static final int READS = 0;
  private static final int SECTORS_READ = 2;
  private static final int WRITES = 4;
  private static final int SECTORS_WRITTEN = 6;
  private static final int IN_FLIGHT = 8;
  private static final int DISCARDS = 11;
  private static final int SECTORS_DISCARDED = 13;
  private static final int SECTOR_BYTES = 512;

  /**
   * The counters at one moment. Writes are in sectors, because an empty flush is no progress. They
   * include discards.
   *
   * @param diskOperations the reads, writes and discards of the whole disks
   * @param diskBytes the size of those operations
   */
  public record Reading(
      long written,
      long inFlight,
      long writtenByDisks,
      long diskOperations,
      long diskBytes,
      long atNanos) {
    /** Whether the device has written, or its requests queue behind another volume's writes. */
    public boolean hasAdvancedSince(Reading earlier) {
      return written != earlier.written
          || (inFlight > 0 && writtenByDisks != earlier.writtenByDisks);
    }
  }

  /** Finds the device with this number, as {@code stat} gives it for a file. */
  public static Optional<BlockDevice> find(long number) {
    return find(Path.of("/sys/dev/block"), number);
  }

  static Optional<BlockDevice> find(Path all, long number) {
    long major = (number >> 8) & 0xfff;
    long minor = (number & 0xff) | ((number >> 12) & 0xfff00);
    try {
      Path own = all.resolve(major + ":" + minor).toRealPath();
      return Optional.of(new BlockDevice(own, listDisks(own)));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static Set<Path> listDisks(Path device) throws IOException {
    if (Files.exists(device.resolve("partition"))) {
      return listDisks(DurableFiles.parentOf(device));
    }
    Set<Path> disks = new TreeSet<>();
    Path below = device.resolve("slaves");
    if (Files.exists(below)) {
      for (String name : DurableFiles.listNames(below)) {
        disks.addAll(listDisks(below.resolve(name).toRealPath()));
      }
    }
    return disks.isEmpty() ? Set.of(device) : disks;
  }

  /** Returns empty if a device was removed. */
  public Optional<Reading> read(long nowNanos) {
    try {
      long[] ofOwn = readColumns(own);
      long operations = 0;
      long read = 0;
      long written = 0;
      for (Path disk : disks) {
        long[] columns = disk.equals(own) ? ofOwn : readColumns(disk);
        operations += columns[READS] + columns[WRITES] + columns[DISCARDS];
        read += columns[SECTORS_READ];
        written += columns[SECTORS_WRITTEN] + columns[SECTORS_DISCARDED];
      }
      return Optional.of(
          new Reading(
              ofOwn[SECTORS_WRITTEN] + ofOwn[SECTORS_DISCARDED],
              ofOwn[IN_FLIGHT],
              written,
              operations,
              (read + written) * SECTOR_BYTES,
              nowNanos));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static long[] readColumns(Path device) throws IOException {
    long[] columns =
        Stream.of(Files.readString(device.resolve("stat")).strip().split(" ", -1))
            .filter(column -> !column.isEmpty())
            .mapToLong(Long::parseUnsignedLong)
            .toArray();
    return Arrays.copyOf(columns, SECTORS_DISCARDED + 1); // older kernels count no discards
  }
}
