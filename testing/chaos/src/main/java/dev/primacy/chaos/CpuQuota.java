package dev.primacy.chaos;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A control group whose processes, and all that they start, share a part of one core. */
public final class CpuQuota implements AutoCloseable {

  private static final Path VERSION_1 = Path.of("/sys/fs/cgroup/cpu");
  private static final Path VERSION_2 = Path.of("/sys/fs/cgroup");
  private static final long PERIOD_MICROS = 100_000; // the kernel's default

  private final Path group;

  private CpuQuota(Path group) {
    this.group = group;
  }

  /**
   * Creates an empty group. It has a high weight, so that other work on this machine does not make
   * it slower still.
   */
  public static CpuQuota create(String name, int percentOfCore) {
    boolean isVersion1 = Files.exists(VERSION_1.resolve("cpu.shares"));
    Path group =
        (isVersion1 ? VERSION_1 : VERSION_2)
            .resolve("primacy-bench-%d-%s".formatted(ProcessHandle.current().pid(), name));
    String micros = Long.toString(PERIOD_MICROS * percentOfCore / 100);
    try {
      Files.createDirectory(group);
      Files.writeString(group.resolve(isVersion1 ? "cpu.cfs_quota_us" : "cpu.max"), micros);
      Files.writeString(group.resolve(isVersion1 ? "cpu.shares" : "cpu.weight"), "10000");
      return new CpuQuota(group);
    } catch (IOException e) {
      boolean _ = group.toFile().delete();
      throw new CommandFailure(
          Exit.CONFIGURATION,
          "cannot limit CPU time (%s); run this as root, on a host whose control groups have the controller 'cpu'"
              .formatted(e));
    }
  }

  /** Moves a process and its descendants into the group. */
  public void add(long pid) {
    move(pid, group);
    ProcessHandle.of(pid).stream()
        .flatMap(ProcessHandle::descendants)
        .forEach(child -> move(child.pid(), group));
  }

  private static void move(long pid, Path to) {
    try {
      Files.writeString(to.resolve("cgroup.procs"), Long.toString(pid));
    } catch (IOException e) {
      if (ProcessHandle.of(pid).isPresent()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Lets the processes run without a limit again, and removes the group. */
  @Override
  public synchronized void close() {
    try {
      // A process may start another one before it is moved.
      for (int round = 0; round < 1000 && Files.exists(group); round++) {
        for (String pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
          move(Long.parseLong(pid), group.resolve(".."));
        }
        boolean _ = group.toFile().delete();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
