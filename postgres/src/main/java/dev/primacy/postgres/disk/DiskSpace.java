package dev.primacy.postgres.disk;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.node.VolumeSample;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Measures the free space on the disks of the data, the WAL and the tablespaces. */
public final class DiskSpace {

  private static final long LARGEST_RESERVE = 1L << 30;
  private static final long TWO_SEGMENTS = 32L << 20;

  private DiskSpace() {}

  /**
   * Returns each file system once, also while the data are being rewound. One that cannot be read
   * is left out.
   */
  public static List<Disk> measure(LocalServerSettings config) {
    Map<Object, Disk> byDevice = new LinkedHashMap<>();
    try {
      add(byDevice, "data", config.dataDir());
      DataDirectory data =
          ReplacementPaths.of(config).journal().findInterruptedRewind().orElse(config.directory());
      add(
          byDevice,
          "WAL",
          Files.exists(data.walDirectory())
              ? data.walDirectory()
              : SeparateWalDisk.chooseWalLocation(config).orElse(config.dataDir()));
      for (Path tablespace : new Tablespaces(data).readLinks().values()) {
        add(byDevice, VolumeSample.TABLESPACE, tablespace);
      }
    } catch (IOException | NumberFormatException e) {
      // The data are being moved, or they are damaged, which the observation reports.
    }
    return List.copyOf(byDevice.values());
  }

  /**
   * Returns where the data directory and its links lead. It touches no tablespace, which may hang.
   */
  public static Set<Path> listDirectories(LocalServerSettings config) throws IOException {
    Set<Path> all = new TreeSet<>(new Tablespaces(config.directory()).readLinks().values());
    all.add(config.dataDir().toRealPath());
    all.add(config.directory().walDirectory().toRealPath());
    return all;
  }

  private static void add(Map<Object, Disk> byDevice, String content, Path directory)
      throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    Path real = directory.toRealPath();
    while (real.toString().contains(ReplacementPaths.WORK)) {
      real = DurableFiles.parentOf(real);
    }
    File file = real.toFile();
    long free = file.getUsableSpace();
    long total = file.getTotalSpace() - file.getFreeSpace() + free;
    if (total > 0) {
      byDevice.merge(
          Files.getAttribute(real, "unix:dev"),
          Disk.newBuilder()
              .setContent(content)
              .setPath(real.toString())
              .setFreeBytes(free)
              .setTotalBytes(total)
              .build(),
          (first, _) ->
              first.getContent().contains(content)
                  ? first
                  : first.toBuilder().setContent(first.getContent() + " and " + content).build());
    }
  }

  /** Returns how much of a disk the agent's copies leave free. */
  public static long computeReserve(long totalBytes) {
    return Math.min(LARGEST_RESERVE, totalBytes / 20);
  }

  public static boolean isLow(Disk disk) {
    return disk.getFreeBytes() < disk.getTotalBytes() / 10;
  }

  /** Whether the disk is full, or may be so within seconds. */
  public static boolean isFull(Disk disk) {
    return disk.getFreeBytes() < Math.max(TWO_SEGMENTS, computeReserve(disk.getTotalBytes()));
  }

  /** Returns a sentence such as "the WAL disk (/wal) is full, with 2.0 MB of 50 GB free". */
  public static String describe(Disk disk) {
    return "the %s disk (%s) is %s, with %s of %s free"
        .formatted(
            disk.getContent(),
            disk.getPath(),
            disk.getFreeBytes() < TWO_SEGMENTS ? "full" : "nearly full",
            Amounts.formatBytes(disk.getFreeBytes()),
            Amounts.formatBytes(disk.getTotalBytes()));
  }

  /** Describes the disks that are full; empty if none is. */
  public static Optional<String> describeFull(List<Disk> disks) {
    return disks.stream()
        .filter(DiskSpace::isFull)
        .map(DiskSpace::describe)
        .reduce((one, next) -> one + "; " + next);
  }
}
