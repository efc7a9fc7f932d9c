package dev.primacy.monitor;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.disk.SeparateWalDisk;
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

/** Measures the free space on the disks of a server, an agent or a manager. */
public final class DiskSpace {

  private static final long MAX_RESERVE_BYTES = 1L << 30;
  private static final long TWO_SEGMENTS = 32L << 20;
  private static final long MIN_FREE_INODES = 16;
  private static final String STATE = "state";

  private DiskSpace() {}

  /**
   * Returns each file system once, also while the data are being rewound. One that cannot be read
   * is left out.
   */
  public static List<Disk> measure(LocalServerSettings config) {
    return List.copyOf(measureByDevice(config).values());
  }

  /** Also returns the disk of the agent's state directory, if that is another one. */
  public static List<Disk> measureWithState(LocalServerSettings config) {
    Map<Object, Disk> byDevice = measureByDevice(config);
    measureByDevice(STATE, config.stateDir()).forEach(byDevice::putIfAbsent);
    return List.copyOf(byDevice.values());
  }

  /** Returns the disk of a manager's data directory; empty if it cannot be read. */
  public static Optional<Disk> measureDataDirectory(Path directory) {
    return measureByDevice("data", directory).values().stream().findFirst();
  }

  private static Map<Object, Disk> measureByDevice(String content, Path directory) {
    Map<Object, Disk> byDevice = new LinkedHashMap<>();
    try {
      add(byDevice, content, directory);
    } catch (IOException e) {
      // The disk is left out. The next write to the directory reports the error.
    }
    return byDevice;
  }

  private static Map<Object, Disk> measureByDevice(LocalServerSettings config) {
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
    return byDevice;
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
              .setOutOfInodes(Libc.countFreeInodes(real).orElse(MIN_FREE_INODES) < MIN_FREE_INODES)
              .build(),
          (first, _) ->
              first.getContent().contains(content)
                  ? first
                  : first.toBuilder().setContent(first.getContent() + " and " + content).build());
    }
  }

  /** Returns how much of a disk the agent's copies leave free. */
  public static long computeReserve(long totalBytes) {
    return Math.min(MAX_RESERVE_BYTES, totalBytes / 20);
  }

  /** Whether the disk has the agent's state directory, but no data of the server. */
  public static boolean hasOnlyState(Disk disk) {
    return disk.getContent().equals(STATE);
  }

  /** Whether writes to the disk may already fail. */
  public static boolean isExhausted(Disk disk) {
    return disk.getOutOfInodes() || disk.getFreeBytes() < TWO_SEGMENTS;
  }

  public static boolean isLow(Disk disk) {
    return disk.getFreeBytes() < disk.getTotalBytes() / 10;
  }

  /** Whether the disk is full, or may be so within seconds. */
  public static boolean isFull(Disk disk) {
    return isExhausted(disk) || disk.getFreeBytes() < computeReserve(disk.getTotalBytes());
  }

  /** Returns a sentence such as "the WAL disk (/wal) is full, with 2.0 MB of 50 GB free". */
  public static String describe(Disk disk) {
    return "the %s disk (%s) is %s, with %s of %s free%s"
        .formatted(
            disk.getContent(),
            disk.getPath(),
            isExhausted(disk) ? "full" : "nearly full",
            Amounts.formatBytes(disk.getFreeBytes()),
            Amounts.formatBytes(disk.getTotalBytes()),
            disk.getOutOfInodes() ? ", but no inodes (see df -i)" : "");
  }

  /** Describes the disks that are full; empty if none is. */
  public static Optional<String> describeFull(List<Disk> disks) {
    return disks.stream()
        .filter(DiskSpace::isFull)
        .map(DiskSpace::describe)
        .reduce((one, next) -> one + "; " + next);
  }
}
