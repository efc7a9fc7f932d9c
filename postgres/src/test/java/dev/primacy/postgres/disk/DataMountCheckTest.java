package dev.primacy.postgres.disk;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses paths that exist on every Linux: /proc is a mount point, /etc is not. */
class DataMountCheckTest {

  @TempDir Path root;

  @Test
  void aSavedMountPointWithoutItsFileSystemIsMissing() throws IOException {
    DataMountCheck volumes = new DataMountCheck(Files.writeString(root.resolve("note"), "/proc\n"));
    assertThat(volumes.findMissingMount()).isEmpty();
    for (String point : List.of("/etc", "/etc/no/such/directory")) {
      Files.writeString(volumes.note(), "/proc\n" + point + "\n");
      volumes.saveMountPoints(
          new DataDirectory(root)); // without their WAL, the data change no note
      assertThat(volumes.findMissingMount().orElseThrow()).contains("mounted at " + point + ",");
    }
  }

  @Test
  void aNewNodeKnowsItsMountPointsFromTheHostsList() throws IOException {
    Path fstab =
        Files.writeString(
            root.resolve("fstab"),
            "#a /usr ext4\n\nb / ext4\nproc /proc proc\nc\t/etc  xfs nofail\n");
    assertThat(
            DataMountCheck.findUnmounted(
                List.of(Path.of("/proc/sys"), Path.of("/usr/data")), fstab))
        .isEmpty();
    Path link = Files.createSymbolicLink(root.resolve("link"), Path.of("/etc"));
    assertThat(DataMountCheck.findUnmounted(List.of(link.resolve("data")), fstab).orElseThrow())
        .contains("mounted at /etc,");
  }
}
