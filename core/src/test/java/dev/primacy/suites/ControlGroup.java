package dev.primacy.suites;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A control group at the top of the hierarchy, in version 1 or 2. Unlike a process tree, it also
 * counts the CPU time of a server that has detached itself from its parent.
 */
record ControlGroup(String name) {

  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final boolean IS_VERSION_1 = Files.exists(ROOT.resolve("cpu/cpu.shares"));

  /**
   * Moves this JVM, and so all processes that it starts from now on, into the group.
   *
   * @param weight the group's share of busy cores, in multiples of an ordinary group's share
   */
  void enter(int weight) throws IOException {
    for (Path group : List.of(resolve("cpu"), resolve("cpuacct"))) {
      Files.createDirectories(group);
      Files.writeString(group.resolve("cgroup.procs"), "" + ProcessHandle.current().pid());
    }
    Path share = resolve("cpu").resolve(IS_VERSION_1 ? "cpu.shares" : "cpu.weight");
    if (Files.exists(share)) { // a container may lack the controller
      Files.writeString(share, "" + weight * (IS_VERSION_1 ? 1024 : 100));
    }
  }

  /** Returns the CPU time of all processes that were ever in the group; 0 if it does not exist. */
  Duration readCpuTime() throws IOException {
    Path file = resolve("cpuacct").resolve(IS_VERSION_1 ? "cpuacct.usage" : "cpu.stat");
    if (Files.notExists(file)) {
      return Duration.ZERO;
    }
    // Version 1 has only the nanoseconds. Version 2 begins with "usage_usec" and the microseconds.
    long time = Long.parseLong(Files.readAllLines(file).getFirst().replace("usage_usec ", ""));
    return Duration.ofNanos(IS_VERSION_1 ? time : time * 1000);
  }

  private Path resolve(String controller) {
    return (IS_VERSION_1 ? ROOT.resolve(controller) : ROOT).resolve(name);
  }
}
