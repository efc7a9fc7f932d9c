package dev.primacy.agent.replication.copy;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.Disk;
import dev.primacy.core.units.Amounts;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.Deadline;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Ends a copy before it fills the disk. {@code pg_basebackup} says how large the copy will be as
 * soon as it begins.
 */
public final class CopySpace {

  private static final long MEGABYTE = 1L << 20;

  /** On these, files need less space than their size. */
  private static final Set<String> COMPRESSING = Set.of("btrfs", "zfs");

  private final List<Path> places;
  private final Optional<Path> wal;
  private final Path signal;
  private volatile Optional<String> shortage = Optional.empty();

  /**
   * @param places an existing directory on each disk that gets a part of the copy
   * @param wal the directory on another disk that gets its WAL; empty if there is none
   * @param signal the file with which an operator lets the old data be deleted first
   */
  public CopySpace(List<Path> places, Optional<Path> wal, Path signal) {
    this.places = List.copyOf(places);
    this.wal = wal.filter(Files::exists);
    this.signal = signal;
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

  private static long computeReserveBytes(FileStore disk) throws IOException {
    return DiskSpace.computeReserve(disk.getTotalSpace());
  }

  /** Returns true once a line of the program's output shows that the rest will not fit. */
  public boolean isTooSmall(String line) {
    try {
      Optional<Copying> progress = CopyProgress.parse(line);
      if (progress.isPresent() && shortage.isEmpty()) {
        Copying copy = progress.get();
        shortage = describeShortage(copy.getTotalBytes() - copy.getDoneBytes());
      }
      return shortage.isPresent();
    } catch (IOException e) {
      return false; // then the copy will fail with a better reason
    }
  }

  private Optional<String> describeShortage(long rest) throws IOException {
    Set<FileStore> disks = listDisks();
    long free = 0;
    for (FileStore disk : disks) {
      free += Math.max(0, disk.getUsableSpace() - computeReserveBytes(disk));
    }
    if (free < rest && disks.stream().noneMatch(d -> COMPRESSING.contains(d.type()))) {
      return Optional.of(describe(rest, disks));
    }
    // Each disk gets only a part of the copy, and how much is not known beforehand.
    for (Path place : Stream.concat(places.stream(), wal.stream()).toList()) {
      if (lacksSpace(place, 0)) {
        return Optional.of("the disk of %s is nearly full; %s".formatted(place, describeRemedy()));
      }
    }
    return Optional.empty();
  }

  private Set<FileStore> listDisks() throws IOException {
    Set<FileStore> disks = new HashSet<>();
    for (Path place : places) {
      disks.add(Files.getFileStore(place));
    }
    return disks;
  }

  /** Describes a copy that filled a disk before its size was known. */
  public String describeFullDisk(List<Disk> disks, String failure) {
    return "%s; %s (%s)"
        .formatted(
            DiskSpace.describeFull(disks).orElse("the copy does not fit beside the old data"),
            describeRemedy(),
            failure);
  }

  private String describeRemedy() {
    return "free some space; or, to have this node's old data deleted before the next attempt, type on its host: touch "
        + signal;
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
    return shortage.<EffectOutcome>map(EffectOutcome::failed).orElse(EffectOutcome.DONE);
  }
}
