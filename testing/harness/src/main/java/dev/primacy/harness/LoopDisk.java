package dev.primacy.harness;

import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** An ext4 file system on a loop device. It can be slow, hang, fill up, or lose power. */
public final class LoopDisk {
  /** The usual limits are those of a cloud provider's standard volume. */
  public static final int USUAL_IOPS = 3000;

  public static final long BYTES_PER_SECOND = 125_000_000;

  private static final Duration LIMIT = Duration.ofMinutes(1);
  // If the test ends early, the shell's input ends too, and the shell thaws the disk.
  private static final String FREEZE =
      "fsfreeze -f \"$1\" && echo frozen || exit; read -r end; fsfreeze -u \"$1\"";
  // EXT4_IOC_SHUTDOWN without a flush. It must never reach the file system of the machine itself.
  private static final String SHUT_DOWN =
      """
      open(my $mount, '<', $ARGV[0]) or die $!;
      (stat $mount)[0] == (stat $ARGV[1])[6] or die 'not mounted';
      ioctl($mount, 0x8004587D, my $flags = pack('L', 2)) or die $!;
      """;

  private final Path mount;
  private final String device;
  private final String number;
  private boolean hasLimits; // guarded by this

  private LoopDisk(Path mount, String device) throws IOException {
    this.mount = mount;
    this.device = device;
    this.number = Files.readString(findIn("/sys/block").resolve("dev")).strip();
  }

  /**
   * Mounts an empty disk, with the same owner as the directory above it.
   *
   * @param bytes the size; what is not written takes no room
   */
  public static LoopDisk create(Path mount, long bytes) throws IOException {
    String image = Files.createDirectories(mount) + ".image";
    try (RandomAccessFile file = new RandomAccessFile(image, "rw")) {
      file.setLength(bytes);
    }
    run("mkfs.ext4", "-q", image);
    ProgramRunner.Ended attached =
        ProgramRunner.run(List.of("losetup", "--find", "--show", image), "", LIMIT);
    if (!attached.succeeded()) {
      throw new IOException("no loop device: " + attached.lastLine());
    }
    LoopDisk disk = new LoopDisk(mount, attached.lastLine());
    // This only saves memory, and not every file system allows it.
    var _ = ProgramRunner.run(List.of("losetup", "--direct-io=on", disk.device), "", LIMIT);
    run("mount", disk.device, mount.toString());
    Files.delete(mount.resolve("lost+found")); // a new manager wants an empty directory
    Files.setOwner(mount, Files.getOwner(mount.resolveSibling(".")));
    Files.setPosixFilePermissions(mount, PosixFilePermissions.fromString("rwx------"));
    disk.flush();
    return disk;
  }

  public Path mount() {
    return mount;
  }

  private Path findIn(String directory) {
    return Path.of(directory).resolve(Path.of(device).getFileName());
  }

  /** Sets the usual limits. Call it before the processes that use the disk are started. */
  public synchronized void limit() {
    DiskThrottle.OF_THIS_MACHINE.set(number, USUAL_IOPS, BYTES_PER_SECOND);
    hasLimits = true;
  }

  /** Allows only so many reads, and as many writes, in a second. */
  public synchronized Repair slowTo(int iops) {
    if (!hasLimits) {
      throw new IllegalStateException(mount + " was made without limits");
    }
    DiskThrottle.OF_THIS_MACHINE.set(number, iops, BYTES_PER_SECOND);
    return this::restoreLimits;
  }

  /** After its removal, the device may belong to another program. */
  private synchronized void restoreLimits() {
    if (hasLimits) {
      limit();
    }
  }

  /** What a disk has done so far, or in some time. */
  public record Traffic(long reads, long bytesRead, long writes, long bytesWritten) {
    public Traffic minus(Traffic earlier) {
      return new Traffic(
          reads - earlier.reads,
          bytesRead - earlier.bytesRead,
          writes - earlier.writes,
          bytesWritten - earlier.bytesWritten);
    }
  }

  public Traffic readTraffic() throws IOException {
    long[] fields =
        Stream.of(Files.readString(findIn("/sys/block").resolve("stat")).strip().split(" +"))
            .mapToLong(Long::parseLong)
            .toArray();
    // The throttle counts requests before they are merged.
    return new Traffic(
        fields[0] + fields[1], fields[2] * 512, fields[4] + fields[5], fields[6] * 512);
  }

  /** Takes all space that others than root may use. */
  public Repair fill() {
    String ballast = mount.resolve("ballast").toString();
    // The excess comes from root's reserve, so that deleting a few files frees nothing.
    long bytes = mount.toFile().getUsableSpace() + mount.toFile().getTotalSpace() / 100;
    run("fallocate", "--length", Long.toString(bytes), ballast);
    return () -> {
      run("rm", ballast);
      flush(); // or a power loss would bring it back
    };
  }

  /** Refuses all writes, as after an error of the journal. Only a new mount ends that. */
  public void turnReadOnly() {
    run("mount", "-o", "remount,abort", mount.toString());
  }

  /** Lets all writes wait. Reads go on. */
  public LoopDisks.Hung hang() {
    try {
      Process guard =
          new ProgramRunner(List.of("sh", "-c", FREEZE, "sh", mount.toString())).start();
      // Its only line; it comes, or the guard ends.
      if (!"frozen".equals(guard.inputReader().readLine())) {
        throw new IllegalStateException("cannot freeze a file system");
      }
      return () -> thaw(guard);
    } catch (IOException e) {
      throw new IllegalStateException("cannot freeze a file system", e);
    }
  }

  private static void thaw(Process guard) {
    try {
      guard.outputWriter().close();
      if (!guard.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS) || guard.exitValue() > 1) {
        throw new IllegalStateException("cannot thaw a file system");
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("cannot thaw a file system", e);
    }
  }

  public void flush() {
    run("sync", "--file-system", mount.toString());
  }

  /**
   * Drops all that was not flushed, and mounts the disks again with an empty cache. Kill the
   * processes that use them first.
   */
  public static void cutPower(List<LoopDisk> disks) {
    disks.forEach(disk -> run("perl", "-e", SHUT_DOWN, disk.mount.toString(), disk.device));
    disks.forEach(LoopDisk::mountAgain);
  }

  private void mountAgain() {
    run("umount", "--lazy", mount.toString());
    try {
      Files.delete(mount); // this unmounts it in all other mount namespaces too
      if (!Deadline.after(LIMIT)
          .await(Duration.ofMillis(20), () -> Files.notExists(findIn("/sys/fs/ext4")))) {
        throw new IllegalStateException("a process still uses " + mount);
      }
      run("mount", device, Files.createDirectory(mount).toString());
    } catch (IOException e) {
      throw new IllegalStateException("cannot mount " + mount + " again", e);
    }
  }

  /** Ends a hang and all limits, so that the processes that use the disk can end. */
  public synchronized void release() {
    if (hasLimits) {
      hasLimits = false;
      DiskThrottle.OF_THIS_MACHINE.set(number, DiskThrottle.NO_LIMIT, DiskThrottle.NO_LIMIT);
    }
    var _ = ProgramRunner.run(List.of("fsfreeze", "-u", mount.toString()), "", LIMIT);
  }

  /** Unmounts the disk. Its image stays. */
  public void remove() {
    release();
    try {
      run("umount", "--lazy", mount.toString());
    } finally {
      run("losetup", "--detach", device);
    }
  }

  private static void run(String... command) {
    SetupCommand.require(List.of(command), "", LIMIT);
  }
}
