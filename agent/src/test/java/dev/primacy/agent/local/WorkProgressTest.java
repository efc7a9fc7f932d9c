package dev.primacy.agent.local;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shell stands in for the postmaster. Each line that it reads is the title of a new child. */
final class WorkProgressTest {
  private static final ObservedServer CLOSED = new ObservedServer.Unresponsive("starting");

  private final WorkProgress progress = new WorkProgress();
  private MonoTime now = new MonoTime(0);
  private Path data;
  private Process shell;

  @BeforeEach
  void startShell(@TempDir Path directory) throws IOException {
    data = directory;
    shell =
        new ProcessBuilder("bash", "-c", "while read -r t; do (exec -a \"$t\" sleep 600) & done")
            .start();
  }

  @AfterEach
  void stopShell() {
    endChildren();
    shell.destroy();
  }

  @Test
  void aStandbyThatAcceptsNoSessionsAdvancesWithEachWalFile() throws IOException {
    replaceChild("startup recovering 000000010000000000000007");
    assertThat(observe(CLOSED, "starting")).containsEntry("replay", 0L);
    assertThat(observe(CLOSED, "starting")).containsEntry("replay", 0L);

    replaceChild("startup recovering 000000010000000000000008");
    assertThat(observe(CLOSED, "starting")).containsEntry("replay", 1L);

    addChild("walreceiver streaming 0/9000000");
    assertThat(observe(CLOSED, "starting")).isEmpty();
  }

  @Test
  void anOpenStandbyAdvancesOnlyWithItsLocalWal() throws IOException {
    assertThat(observeReplayed(100)).containsEntry("replay", 0L);
    assertThat(observeReplayed(200)).containsEntry("replay", 1L);
    assertThat(observeReplayed(200)).containsEntry("replay", 1L);

    Files.writeString(data.resolve("postgresql.auto.conf"), "restore_command = 'cp a b'\n");
    assertThat(observeReplayed(300)).isEmpty();
  }

  @Test
  void aShutdownAdvancesWithItsCheckpointer() throws IOException {
    replaceChild("checkpointer");
    assertThat(observe(CLOSED, "stopping")).containsEntry("shutdown", 0L);

    replaceChild("checkpointer"); // with other counters
    assertThat(observe(CLOSED, "stopping")).containsEntry("shutdown", 1L);
  }

  @Test
  void aRebuildAdvancesWithItsBytesOrElseForALimitedTime() {
    Copying copy = Copying.newBuilder().setDoneBytes(5).setTotalBytes(9).build();
    assertThat(rebuild(copy, 0)).containsEntry("rebuild", 5L);
    assertThat(rebuild(copy, 1)).containsEntry("rebuild", 5L);

    Copying verification = Copying.newBuilder().setMethod("verifying").build();
    assertThat(rebuild(verification, 1)).containsEntry("rebuild verifying", 0L);
    assertThat(rebuild(verification, 2)).containsEntry("rebuild verifying", 3600L);
    assertThat(rebuild(verification, 9)).containsEntry("rebuild verifying", 7200L);
  }

  private Map<String, Long> rebuild(Copying copying, int hours) {
    ServerDetails.Builder details = ServerDetails.newBuilder().setCopying(copying);
    progress.addTo(details, now.plus(Duration.ofHours(hours)));
    return details.getProgressMap();
  }

  private Map<String, Long> observeReplayed(long lsn) throws IOException {
    return observe(aStandby().at("1:900").replayed(lsn).build(), "ready");
  }

  private Map<String, Long> observe(ObservedServer server, String status) throws IOException {
    now = now.plus(Duration.ofSeconds(1));
    Postmaster running = new Postmaster((int) shell.pid(), data, 1, Optional.empty(), status);
    progress.observe(server, Optional.of(running), now);
    ServerDetails.Builder details = ServerDetails.newBuilder();
    progress.addTo(details, now);
    return details.getProgressMap();
  }

  private void replaceChild(String title) throws IOException {
    endChildren();
    TestCluster.await().until(() -> shell.children().findAny().isEmpty());
    addChild(title);
  }

  private void addChild(String title) throws IOException {
    shell.outputWriter().append("postgres: " + title + "\n").flush();
    TestCluster.await()
        .until(() ->
            shell
                .children()
                .anyMatch(child -> RunningProcesses.readTitle((int) child.pid()).contains(title)));
  }

  private void endChildren() {
    shell.descendants().forEach(ProcessHandle::destroyForcibly);
  }
}
