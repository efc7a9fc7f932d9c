package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.os.ProgramRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** These cases need root. */
final class PlaygroundDirectoryIT {

  @TempDir private Path home;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mkdir -p a/b; chown nobody a/b",
        "mkdir a; chown nobody a",
        "mkdir -m 777 a",
        "mkdir a; mkdir -m 1777 a/b",
        "mkdir c; ln -s c a; chown -h nobody a"
      })
  void rootRefusesADirectoryThatAnotherUserCanChange(String script) {
    var prepared =
        ProgramRunner.run(List.of("sh", "-e"), "cd " + home + "\n" + script, Duration.ofMinutes(1));
    assertThat(prepared.failure()).isEmpty();

    assertThatThrownBy(() -> PlaygroundDirectory.choose(Optional.of(home.resolve("a/b"))))
        .hasMessageContaining("another user can change");
  }
}
