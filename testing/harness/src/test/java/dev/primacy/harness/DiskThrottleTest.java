package dev.primacy.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A machine limits disks with only one version of control groups, which {@link LoopDiskIT} tests.
 */
class DiskThrottleTest {
  @Test
  void version2GetsAGroupWithThisProcessAndTheLimits(@TempDir Path root) {
    new DiskThrottle(root).set("7:3", 5, DiskThrottle.NO_LIMIT);

    Path group = root.resolve("primacy-bench-disks");
    assertThat(group.resolve("io.max")).hasContent("7:3 riops=5 wiops=5 rbps=max wbps=max");
    assertThat(group.resolve("cgroup.procs")).hasContent("" + ProcessHandle.current().pid());
  }
}
