package dev.primacy.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.linux.SharedMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PostmasterTest {

  private static final List<String> FILE =
      List.of(
          "4711",
          "/var/lib/postgresql/15/main",
          "1795377605",
          "5432",
          "/var/run/postgresql",
          "localhost",
          "  1234567         3",
          "ready   ");

  @TempDir Path directory;

  @Test
  void aWholeFileIsRead() {
    Postmaster postmaster = Postmaster.parse(directory, FILE).orElseThrow();
    assertThat(postmaster.pid()).isEqualTo(4711);
    assertThat(postmaster.memory()).hasValue(new SharedMemory(1234567, 3));
    assertThat(postmaster.acceptsSessions()).isTrue();
  }

  @Test
  void aFileThatIsStillBeingWrittenMeansAStart() {
    Postmaster postmaster = Postmaster.parse(directory, FILE.subList(0, 5)).orElseThrow();
    assertThat(postmaster.status()).isEqualTo("starting");
    assertThat(postmaster.memory()).isEmpty();
    assertThat(Postmaster.parse(directory, FILE.subList(0, 2))).isEmpty();
  }

  @Test
  void aSpoiledFileIsNone() {
    assertThat(Postmaster.parse(directory, List.of("x", "y", "z"))).isEmpty();
  }

  @Test
  void eachStartIsANewIncarnation() {
    List<String> later = new ArrayList<>(FILE);
    later.set(2, "1795377606");
    List<String> other = new ArrayList<>(FILE);
    other.set(0, "4712");
    assertThat(List.of(FILE, later, other))
        .extracting(file -> Postmaster.parse(directory, file).orElseThrow().incarnation())
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @CsvSource({
    "postgres: postgres primacy [local] SELECT waiting, true",
    "postgres: 18/main: walsender postgres postgres [local] startup waiting, true",
    "postgres: postgres primacy [local] idle, false",
    "postgres: app postgres [local] SELECT waiting, false"
  })
  void onlyTheGivenRoleCountsAsWaitingForALock(String title, boolean waits) throws IOException {
    int own = Math.toIntExact(ProcessHandle.current().pid());
    Process session = new ProcessBuilder("bash", "-c", "exec -a \"$0\" cat", title).start();
    try {
      session.getOutputStream().write('x');
      session.getOutputStream().flush();
      assertThat(session.getInputStream().read()).as("it has its title").isEqualTo('x');

      Postmaster postmaster = new Postmaster(own, directory, 1, Optional.empty(), "ready");
      assertThat(postmaster.hasWaitingLocalSession("postgres")).isEqualTo(waits);
    } finally {
      var _ = session.destroyForcibly().onExit().join();
    }
  }

  @Test
  void anotherProcessUnderItsNumberIsNotThePostmaster() {
    int own = Math.toIntExact(ProcessHandle.current().pid());
    assertThat(new Postmaster(own, directory, 1, Optional.empty(), "ready").isAlive()).isFalse();
  }
}
