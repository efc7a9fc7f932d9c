package dev.primacy.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FenceCommandTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private Path directory;

  /** A program that notes its input, and runs the shell command of the action. */
  private FenceCommand command(String off, String status) throws IOException {
    Path program =
        Files.writeString(
            directory.resolve("fence_test"),
            """
            #!/bin/sh
            case $(tee -a "$0.input" | tail -n 1) in
              action=off) %s ;;
              action=status) %s ;;
            esac
            """
                .formatted(off, status));
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    Path secrets =
        Files.writeString(directory.resolve("secrets"), "# of the board\npassword=a=b c\n");
    Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rw-------"));
    return new FenceCommand(
        program, new TreeMap<>(Map.of("plug", "7")), Optional.of(secrets), LONG);
  }

  private List<String> input() throws IOException {
    return Files.readAllLines(directory.resolve("fence_test.input"));
  }

  @Test
  void theHostIsOffIfTheStatusAfterTheOrderSaysSo() throws IOException {
    assertThat(command("exit 0", "exit 2").switchOff(Deadline.after(LONG))).isEmpty();
    assertThat(input())
        .containsExactly(
            "plug=7", "password=a=b c", "action=off", "plug=7", "password=a=b c", "action=status");
  }

  @ParameterizedTest
  @CsvSource({
    "exit 0, exit 0, action=status says that the host is still on",
    "exit 0, exit 1, action=status exited with 1",
    "exit 1, exit 2, action=off exited with 1",
    "exit 2, exit 2, action=off exited with 2"
  })
  void anythingElseIsAFailure(String off, String status, String failure) throws IOException {
    assertThat(command(off, status).switchOff(Deadline.after(LONG)))
        .contains("fence_test with " + failure);
  }

  @Test
  void aPowerSwitchThatIsBusyIsAskedAgain() throws IOException {
    assertThat(command("! mkdir $0.asked", "exit 2").switchOff(Deadline.after(LONG))).isEmpty();
  }

  @Test
  void aProgramThatHangsHasFailed() throws IOException {
    assertThat(
            command("exec sleep 600", "exit 2").switchOff(Deadline.after(Duration.ofMillis(200))))
        .isPresent();
  }

  @Test
  void aTestOnlyAsks() throws IOException {
    assertThat(command("exit 0", "exit 0").test()).isEmpty();
    assertThat(command("exit 0", "exit 2").test())
        .contains("fence_test with action=status says that the host is off");
    assertThat(input()).contains("action=monitor").doesNotContain("action=off");
  }

  @Test
  void aByteOrderMarkAndCrlfAreNoPartOfTheSecrets() throws IOException {
    FenceCommand command = command("exit 0", "exit 0");
    Files.writeString(command.secretsFile().orElseThrow(), "\uFEFFpassword=a\r\n");
    assertThat(command.test()).isEmpty();
    assertThat(input()).contains("password=a");
  }

  @Test
  void theSecretsFileCannotChooseTheAction() throws IOException {
    FenceCommand command = command("exit 0", "exit 0");
    Files.writeString(command.secretsFile().orElseThrow(), "action=reboot\n");
    assertThat(command.test().orElseThrow()).contains("secrets_file");
    assertThat(directory.resolve("fence_test.input")).doesNotExist();
  }

  @Test
  void aTestFindsPasswordsThatEveryUserCanRead() throws IOException {
    FenceCommand command = command("exit 0", "exit 0");
    Files.setPosixFilePermissions(
        command.secretsFile().orElseThrow(), PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(command.test().orElseThrow()).contains("chmod");
  }
}
