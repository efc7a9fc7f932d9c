package dev.primacy.agent.archive.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.postgres.Findings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackupWatchTest {

  private static final AgentReport PRIMARY = report(PrimaryBuilder.aPrimary().build());

  private final Path program;
  private final BackupWatch watch;

  BackupWatchTest(@TempDir Path home) {
    program = home.resolve("check backups");
    watch = new BackupWatch(program, new ClusterId("orders"));
  }

  @AfterEach
  void close() {
    watch.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # program                           | ended | warning | finding
          echo 7; echo "problem: $1 late; go" | 7000  | false   | orders late; go
          echo 7; echo SECRET; exit 3         | 7000  | false   | failed with exit code 3
          date +%s000                         | 0     | false   | ends in the future
          echo SECRET                         | 0     | true    | no backup yet
          """)
  void reportsWhatIsWrongButNoOtherOutput(String text, long ended, boolean isWarning, String said)
      throws IOException {
    write(text);
    watch.check();

    assertThat(details().getLastBackupMillis()).isEqualTo(ended);
    assertThat(details().getFindingsList()).hasSize(1);
    ServerFinding finding = details().getFindings(0);
    assertThat(finding.getWarning()).isEqualTo(isWarning);
    assertThat(Findings.describe(finding)).contains(said).doesNotContain("SECRET");
  }

  @Test
  void aBackupCountsOnlyWhileTheProgramNamesIt() throws IOException {
    write("echo 7");
    watch.check();
    assertThat(details()).isEqualTo(ServerDetails.newBuilder().setLastBackupMillis(7000).build());

    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rw-------"));
    watch.check();
    assertThat(details().hasLastBackupMillis()).isFalse();
    assertThat(details().getFindings(0).getWarning()).isFalse();

    Files.delete(program);
    watch.check();
    assertThat(details()).isEqualTo(ServerDetails.getDefaultInstance());
  }

  @Test
  void aProgramOfAnotherUserIsNotRun() throws IOException {
    write("echo 7");
    var wary = new BackupWatch(program, new ClusterId("orders"), List.of("somebody else"));
    ServerDetails.Builder details = ServerDetails.newBuilder();

    wary.check();

    wary.addDetails(PRIMARY, details);
    assertThat(details.hasLastBackupMillis()).isFalse();
    assertThat(Findings.describe(details.getFindings(0))).contains("is not run");
  }

  @Test
  void aProblemOutlastsAStallButNotTheRoleOfPrimary() throws IOException {
    write("exit 1");
    watch.onReport(PRIMARY);
    await().atMost(Duration.ofMinutes(1)).until(() -> details().getFindingsCount() == 1);

    watch.onReport(report(new ObservedServer.Unresponsive("hangs")));
    assertThat(details().getFindingsList()).hasSize(1);
    watch.onReport(report(StandbyBuilder.aStandby().build()));
    assertThat(details().getFindingsList()).isEmpty();
  }

  private void write(String text) throws IOException {
    Files.writeString(program, "#!/bin/sh\n" + text);
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
  }

  private ServerDetails details() {
    ServerDetails.Builder details = ServerDetails.newBuilder();
    watch.addDetails(PRIMARY, details);
    return details.build();
  }

  private static AgentReport report(ObservedServer server) {
    return new AgentReport(
        new NodeId("a"),
        NodeSettings.forAddress("a"),
        new Incarnation(1, 1),
        MemoryBuilder.aMemory().build(),
        FactsBuilder.facts(server).build(),
        new MonoTime(0));
  }
}
