package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Disk;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that each cause is named, and ends when it is removed. No server runs. */
final class ServerWatchTest {

  private static final LocalFacts STANDBY =
      FactsBuilder.facts(
              new ObservedServer.Unresponsive(
                  "", Optional.of(new ObservedServer.Upstream("b:5432", "a_1"))))
          .trouble("closed")
          .incarnation(1)
          .build();

  private final ServerDetails.Builder details = ServerDetails.newBuilder();
  private LocalServerSettings config;
  private ServerWatch watch;

  @BeforeEach
  void createWatch(@TempDir Path root) throws IOException {
    config = TestServer.config(TestPostgres.selected(), root, "a", false);
    watch = new ServerWatch(config, "orders");
  }

  @ParameterizedTest
  @CsvSource({
    "60000,500000,none",
    "5000,500000,warning",
    "900,500000,problem",
    "200,400,none",
    "30,200,problem"
  })
  void onlyADiskThatIsAboutToBeFullIsAProblem(
      long freeMegabytes, long totalMegabytes, String severity) {
    Disk disk =
        Disk.newBuilder()
            .setFreeBytes(freeMegabytes << 20)
            .setTotalBytes(totalMegabytes << 20)
            .build();
    assertThat(
            ServerWatch.review(disk)
                .map(f -> f.getWarning() ? "warning" : "problem")
                .orElse("none"))
        .isEqualTo(severity);
  }

  @Test
  void aCrashIsNamedAtOnceAndUntilTheServerWorks() throws IOException {
    log("PANIC:  an earlier crash");
    assertThat(watch.addCrashCause(STANDBY, TestServer.WAIT_TIMEOUT)).isEqualTo(STANDBY);
    log("PANIC:  no space");
    LocalFacts down = FactsBuilder.facts(new ObservedServer.Down(false)).incarnation(0).build();
    assertThat(
            watch
                .addCrashCause(down, TestServer.WAIT_TIMEOUT)
                .stop()
                .shutdown()
                .orElseThrow()
                .crashCause())
        .isEqualTo("PANIC: no space");
    var _ = watch.addCrashCause(STANDBY, TestServer.WAIT_TIMEOUT);
    assertThat(watch.addCrashCause(down, TestServer.WAIT_TIMEOUT))
        .as("a later stop")
        .isEqualTo(down);
    assertThat(runRounds(4)).contains("PANIC: no space");
    details.getReplayPaceBuilder().setStreaming(true);
    assertThat(runRounds(2)).isEmpty();
  }

  @Test
  void aLastingErrorOfTheReceiverIsNamedUntilItStreams() throws IOException {
    assertThat(runRounds(1)).isEmpty();
    log("FATAL:  could not start WAL streaming: no slot");
    assertThat(runRounds(3)).isEmpty();
    assertThat(runRounds(1)).contains("no slot");
    details.getReplayPaceBuilder().setStreaming(true).setInConflict(true);
    assertThat(runRounds(4)).contains("recovery conflict").doesNotContain("no slot");
  }

  @Test
  void replacedProgramsAreNamedUntilTheRestart() throws IOException {
    String older = InstalledVersion.readMajor(config) + "beta1";
    details.setServerVersion(older);
    assertThat(runRounds(1)).endsWith("but " + older + " still runs");
    details.setServerVersion("14.19");
    assertThat(runRounds(1)).endsWith("would not start again");
    details.setServerVersion(InstalledVersion.read(config));
    assertThat(runRounds(1)).isEmpty();
  }

  @Test
  void aDeletedSocketIsNamed() throws IOException {
    LocalFacts mute = FactsBuilder.facts(new ObservedServer.Unresponsive("no answer")).build();
    Files.createDirectories(config.dataDir());
    Files.writeString(config.dataDir().resolve("postmaster.pid"), "7\n\n1\n\n\n\n\nready\n");
    assertThat(describeObstacles(mute))
        .contains(config.socketPath() + " is missing", "pg_ctl stop -D " + config.dataDir())
        .doesNotContain("load");

    Files.createDirectories(config.admin().socketDir());
    Files.createFile(config.socketPath());
    assertThat(describeObstacles(mute)).contains("no answer", "load").doesNotContain("pg_ctl");
  }

  private String describeObstacles(LocalFacts facts) {
    for (int i = 0; i < 4; i++) {
      watch.check(facts, details.build());
    }
    return watch.findings().stream()
        .map(found -> found.getCause() + "; " + found.getRemedy())
        .collect(Collectors.joining());
  }

  private void log(String line) throws IOException {
    Files.writeString(
        config.serverLog(), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private String runRounds(int count) {
    for (int i = 0; i < count; i++) {
      watch.check(STANDBY, details.build());
    }
    return watch.findings().stream().map(ServerFinding::getCause).collect(Collectors.joining());
  }
}
