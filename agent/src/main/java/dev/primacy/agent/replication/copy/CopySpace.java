package dev.primacy.agent.replication.copy;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.Disk;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Ends a copy before it fills the disk. {@code pg_basebackup} says how large the data will be as
 * soon as it begins, but the WAL that it receives grows until its end. If that WAL does not fit and
 * there is an archive, the WAL is deleted instead: the source keeps each segment until it is
 * archived.
 */
public final class CopySpace {

  private static final long MEGABYTE = 1L << 20;
  private static final long MIN_FREE_WAL_BYTES = 32 * MEGABYTE;
  private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(1);
  // How pg_basebackup names a segment that it cannot write.
  private static final Pattern WAL_FILE = Pattern.compile("(WAL|write-ahead log) file");

  /** The file systems on which files need less space than their size. */
  private static final Set<String> COMPRESSING = Set.of("btrfs", "zfs");

  private final List<Path> places;
  private final Path wal;
  private final boolean hasArchive;
  private final Optional<OldData> oldData;

  private volatile Optional<String> shortage = Optional.empty();
  private volatile boolean hasDeletedWal;

  /**
   * The data that the copy replaces.
   *
   * @param signal the file with which an operator lets them be deleted first
   */
  public record OldData(Path wal, Path signal) {}

  /**
   * @param places an existing directory on each disk that gets a part of the copy's data
   * @param wal the copy's {@code pg_wal}, which {@code pg_basebackup} creates
   */
  public CopySpace(List<Path> places, Path wal, boolean hasArchive, Optional<OldData> oldData) {
    this.places = List.copyOf(places);
    this.wal = wal;
    this.hasArchive = hasArchive;
    this.oldData = oldData;
  }

  /**
   * Whether {@code bytes} more would nearly fill the disk. A full disk would do more harm than a
   * node that comes back later.
   */
  public static boolean lacksSpace(Path place, long bytes) throws IOException {
    return measureUsableBytes(place) < bytes;
  }

  /** Throws if {@link #lacksSpace} holds. */
  public static void require(Path place, long bytes) throws IOException {
    long missing = bytes - measureUsableBytes(place);
    if (missing > 0) {
      throw new NoSpaceException(
          "the disk of %s is nearly full, and needs %s more"
              .formatted(place, Amounts.formatBytes(missing)));
    }
  }

  /** Returns how many bytes may still be written there; negative if the disk is nearly full. */
  public static long measureUsableBytes(Path place) throws IOException {
    FileStore disk = Files.getFileStore(place);
    return disk.getUsableSpace() - computeReserveBytes(disk);
  }

  /** Returns the size of a directory's files, as far as they can be counted in time. */
  public static long measureSize(Path path, Deadline deadline) {
    if (!Files.isDirectory(path)) {
      return path.toFile().length();
    }
    long bytes = 0;
    // The names of a million files would not fit into the agent's heap.
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
      for (Path entry : entries) {
        if (deadline.hasPassed()) {
          break;
        }
        bytes += measureSize(entry, deadline);
      }
    } catch (IOException | DirectoryIteratorException e) {
      // The directory was removed meanwhile, or belongs to another user.
    }
    return bytes;
  }

  /** Returns how many bytes a copy leaves free on the disk. */
  public static long computeReserveBytes(FileStore disk) throws IOException {
    return DiskSpace.computeReserve(disk.getTotalSpace());
  }

  /** Returns true once a line of the program's output shows that the rest will not fit. */
  public boolean isTooSmall(String line) {
    try {
      Optional<Copying> progress = CopyProgress.parse(line);
      if (progress.isPresent() && shortage.isEmpty()) {
        if (hasArchive && (hasDeletedWal || describeShortage(progress.get()).isPresent())) {
          deleteCompleteSegments();
        }

        shortage = describeShortage(progress.get());
      }
      return shortage.isPresent();
    } catch (IOException e) {
      return false; // then the copy will fail with a better reason
    }
  }

  /** Whether the copy needs the archive, because its own WAL is incomplete. */
  public boolean hasDeletedWal() {
    return hasDeletedWal;
  }

  private void deleteCompleteSegments() throws IOException {
    for (Path segment : listCompleteSegments()) {
      hasDeletedWal = true;
      Files.delete(segment);
    }
  }

  /** Leaves out the newest segment, which {@code pg_basebackup} still writes. */
  private List<Path> listCompleteSegments() throws IOException {
    return DurableFiles.listNames(wal, WalFileNames::isSegment).stream()
        .sorted(Comparator.reverseOrder())
        .skip(1)
        .map(wal::resolve)
        .toList();
  }

  private Optional<String> describeShortage(Copying copy) throws IOException {
    long rest = copy.getTotalBytes() - copy.getDoneBytes();
    Set<FileStore> disks = listDisks();
    long free = 0;
    for (FileStore disk : disks) {
      free += Math.max(0, disk.getUsableSpace() - computeReserveBytes(disk));
    }

    boolean fits = free >= rest || disks.stream().anyMatch(d -> COMPRESSING.contains(d.type()));
    if (!disks.contains(Files.getFileStore(wal))) {
      if (lacksSpace(wal, MIN_FREE_WAL_BYTES)) {
        long oldWal =
            oldData.map(old -> measureSize(old.wal(), Deadline.after(COUNT_TIMEOUT))).orElse(0L);
        return Optional.of(describeWalShortage(copy, oldWal));
      }
    } else if (!fits && free + measureWalBytes() >= rest) {
      return Optional.of(describeWalShortage(copy, copy.getTotalBytes()));
    }

    if (!fits) {
      return Optional.of(describe(rest, disks));
    }

    // Each disk gets only a part of the copy, and how much is not known beforehand.
    for (Path place : places) {
      if (lacksSpace(place, 0)) {
        return Optional.of("the disk of %s is nearly full; %s".formatted(place, describeRemedy()));
      }
    }

    return Optional.empty();
  }

  private long measureWalBytes() throws IOException {
    return listCompleteSegments().stream().mapToLong(file -> file.toFile().length()).sum();
  }

  /**
   * @param oldBytes how much the old data take on the disk of the WAL
   */
  private String describeWalShortage(Copying copy, long oldBytes) throws IOException {
    long received = measureWalBytes();
    double expected =
        (double) received
            * (copy.getTotalBytes() - copy.getDoneBytes())
            / Math.max(1, copy.getDoneBytes());
    return "the disk of %s is nearly full, and has no room for the WAL that the source writes during the copy (%s so far); %s%s"
        .formatted(
            wal.toRealPath(),
            Amounts.formatBytes(received),
            describeWalRemedy(),
            oldBytes > expected ? describeDeletion() : "");
  }

  private String describeWalRemedy() {
    return hasArchive
        ? "free some space there"
        : "enlarge that disk, or archive the WAL and set backup.restore_command, so that the copy need not keep it";
  }

  private Set<FileStore> listDisks() throws IOException {
    Set<FileStore> disks = new HashSet<>();
    for (Path place : places) {
      disks.add(Files.getFileStore(place));
    }
    return disks;
  }

  /** Describes a copy that filled a disk before its size was known. */
  public String describeFullDisk(List<Disk> disks, boolean hasWalDisk, String failure) {
    if (hasWalDisk && WAL_FILE.matcher(failure).find()) {
      return "the WAL that the source writes during the copy has filled its disk; %s (%s)"
          .formatted(describeWalRemedy(), failure);
    }

    return "%s; %s (%s)"
        .formatted(
            DiskSpace.describeFull(disks).orElse("the copy does not fit beside the old data"),
            describeRemedy(),
            failure);
  }

  private String describeRemedy() {
    return "free some space" + describeDeletion();
  }

  private String describeDeletion() {
    return oldData
        .map(old ->
            "; or, to have this node's old data deleted before the next attempt, type on its host: touch "
                + old.signal())
        .orElse("");
  }

  private String describe(long rest, Set<FileStore> disks) throws IOException {
    long free = 0;
    for (FileStore disk : disks) {
      free += disk.getUsableSpace();
    }
    String where = places.stream().map(Path::toString).collect(Collectors.joining(" and "));
    return "the copy needs %d MB beside the old data, but only %d MB are free at %s; %s"
        .formatted(rest / MEGABYTE, free / MEGABYTE, where, describeRemedy());
  }

  /** Fails if the copy was ended because of too little space. */
  public EffectOutcome failIfOutOfSpace() {
    return shortage
        .<EffectOutcome>map(
            reason -> new EffectOutcome.Failed(reason, EffectOutcome.Cause.NO_SPACE))
        .orElse(EffectOutcome.DONE);
  }
}
