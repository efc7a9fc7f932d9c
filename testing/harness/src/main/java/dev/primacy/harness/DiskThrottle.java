package dev.primacy.harness;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Limits block devices with control groups of version 1 or 2. Requests over the limit wait in a
 * queue without a bound.
 *
 * @param root where the control groups are mounted
 */
record DiskThrottle(Path root) {
  static final DiskThrottle OF_THIS_MACHINE = new DiskThrottle(Path.of("/sys/fs/cgroup"));
  static final long NO_LIMIT = 0;

  /**
   * Sets the same limits for reads and for writes.
   *
   * @param device its major and minor number, such as {@code 7:0}
   */
  void set(String device, long iops, long bytesPerSecond) {
    try {
      if (Files.isDirectory(root.resolve("blkio"))) {
        setInVersion1(device, iops, bytesPerSecond);
      } else {
        Files.writeString(
            enterGroup().resolve("io.max"),
            "%1$s riops=%2$s wiops=%2$s rbps=%3$s wbps=%3$s"
                .formatted(device, format(iops), format(bytesPerSecond)));
      }
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          "cannot limit a disk (%s); run this as root, on a host whose control groups have the controller 'io' or 'blkio'"
              .formatted(e));
    }
  }

  private static String format(long limit) {
    return limit == NO_LIMIT ? "max" : Long.toString(limit);
  }

  /** Write-back is charged to the root group, whose limits do not hold for the groups below it. */
  private void setInVersion1(String device, long iops, long bytesPerSecond) throws IOException {
    Path group = root.resolve("blkio");
    moveThisProcessTo(group);
    for (String prefix : List.of("blkio.throttle.read", "blkio.throttle.write")) {
      Files.writeString(group.resolve(prefix + "_iops_device"), device + " " + iops);
      Files.writeString(group.resolve(prefix + "_bps_device"), device + " " + bytesPerSecond);
    }
  }

  /**
   * The root group of version 2 takes no limits, so all runs share one below it. Write-back is
   * charged to that group only if it also has the memory controller.
   */
  private Path enterGroup() throws IOException {
    Files.writeString(root.resolve("cgroup.subtree_control"), "+io +memory");
    Path group = Files.createDirectories(root.resolve("primacy-bench-disks"));
    moveThisProcessTo(group);
    return group;
  }

  /** Only processes that this one starts from now on are in the group too. */
  private static void moveThisProcessTo(Path group) throws IOException {
    Files.writeString(group.resolve("cgroup.procs"), Long.toString(ProcessHandle.current().pid()));
  }
}
