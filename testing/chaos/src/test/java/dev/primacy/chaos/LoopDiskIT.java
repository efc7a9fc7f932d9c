package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.LoopDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the faults of a disk are real. */
class LoopDiskIT {
  private LoopDisk disk;

  @BeforeEach
  void mount(@TempDir Path directory) throws IOException {
    disk = LoopDisk.create(directory.resolve("disk"), 1L << 26);
  }

  @AfterEach
  void remove() {
    disk.remove();
  }

  @Test
  void aPowerLossKeepsOnlyWhatWasFlushed() throws IOException {
    Path file = Files.writeString(disk.mount().resolve("file"), "old");
    disk.flush();
    Files.writeString(file, "new", StandardOpenOption.WRITE);

    LoopDisk.cutPower(List.of(disk));

    assertThat(file).hasContent("old");
  }

  @Test
  void aSlowDiskLetsFlushesWait() throws IOException {
    Path file = Files.writeString(disk.mount().resolve("file"), "old");
    disk.flush();
    disk.limit();
    Repair _ = disk.slowTo(20);
    long began = System.nanoTime();

    for (int i = 0; i < 20; i++) {
      Files.writeString(file, "new", StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
    }

    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(700));
  }
}
