package dev.primacy.os.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BlockDeviceTest {
  @Test
  void countsEachWholeDiskUnderALogicalVolumeOnce(@TempDir Path sys) throws IOException {
    Path below = Files.createDirectories(sys.resolve("253:300/slaves"));
    Files.writeString(below.resolveSibling("stat"), "  1 0 1 0  1 0 7 0  2 0 0\n");
    for (String name : List.of("sda/sda1", "sda/sda2", "sdb/sdb1")) {
      Path partition = Files.createDirectories(sys.resolve(name));
      Files.createFile(partition.resolve("partition"));
      Files.writeString(partition.resolveSibling("stat"), " 10 0 100 0  20 0 400 0  0 0 0\n");
      Files.createSymbolicLink(below.resolve(partition.getFileName()), partition);
    }

    assertThat(BlockDevice.find(sys, 0x10fd2c).flatMap(device -> device.read(0)))
        .contains(new BlockDevice.Reading(7, 2, 800, 60, 512_000, 0));
    assertThat(BlockDevice.find(sys, 42)).isEmpty();
  }

  @Test
  void discardsAreWork(@TempDir Path sys) throws IOException {
    Files.writeString(
        Files.createDirectory(sys.resolve("8:0")).resolve("stat"),
        "0 0 0 0  0 0 0 0  1 0 0  5 0 2000 0  0 0\n");

    assertThat(BlockDevice.find(sys, 0x800).flatMap(device -> device.read(0)))
        .contains(new BlockDevice.Reading(2000, 1, 2000, 5, 1_024_000, 0));
  }
}
