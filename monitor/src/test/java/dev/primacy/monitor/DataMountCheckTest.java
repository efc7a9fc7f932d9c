package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses paths that exist on every Linux: /proc is a mount point, /etc is not. */
class DataMountCheckTest {

  @TempDir Path state;
  private DataMountCheck volume = new DataMountCheck(Path.of(""));

  @BeforeEach
  void begin() {
    volume = new DataMountCheck(state.resolve("data.volume"));
  }

  @Test
  void itIsWhereTheDataLieAndIsThere() throws IOException {
    volume.remember(Path.of("/proc/sys/kernel"));
    assertThat(volume.note()).hasContent("/proc");
    assertThat(volume.missing()).isEmpty();
  }

  @Test
  void withoutItsFileSystemItIsMissing() throws IOException {
    for (String point : new String[] {"/etc", "/etc/no/such/directory"}) {
      Files.writeString(volume.note(), point + "\n");
      assertThat(volume.missing()).hasValue(Path.of(point));
    }
  }

  @Test
  void dataOnTheRootFileSystemAreAlwaysMounted() throws IOException {
    Files.writeString(volume.note(), "/etc\n");
    volume.remember(Path.of("/etc"));
    assertThat(volume.note()).doesNotExist();
    assertThat(volume.missing()).isEmpty();
  }
}
