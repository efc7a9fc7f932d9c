package dev.primacy.agent.clients.role;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.agent.config.RoleChangeCommand;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RoleWatchTest {

  private static final Duration SOON = Duration.ofMinutes(1);
  private static final NodeId NODE = new NodeId("a");
  private static final ObservedServer STANDBY =
      StandbyBuilder.aStandby().streamingFrom("b", "a_1").build();
  private static final ObservedServer PRIMARY = PrimaryBuilder.aPrimary().marker(2).build();

  @TempDir private Path home;
  private final RoleWatch watch = new RoleWatch(new ClusterId("orders"), NODE, Optional.empty());

  @AfterEach
  void close() {
    watch.close();
  }

  @Test
  void aPrimaryCountsOnlyWhileItIsConfirmed() throws IOException {
    command("", SOON);
    sees(STANDBY);
    awaitCalls(1);
    confirm("a", 1);
    sees(PRIMARY);
    command("true", SOON); // runs for the present role
    awaitCalls(2);
    confirm("a", 2);
    awaitCalls(3);
    sees(new ObservedServer.Unresponsive("hangs"));
    confirm("b", 3);
    assertThat(awaitCalls(4))
        .containsExactly(
            "on_role_change replica orders unknown>standby a 2",
            "on_role_change replica orders standby>standby a 2",
            "on_role_change primary orders standby>primary a 2",
            "on_stop stopped orders primary>stopped a 2");
  }

  @Test
  void aServerThatFollowsNobodyIsNoReplicaYet() throws IOException {
    sees(new ObservedServer.Down(false));
    sees(StandbyBuilder.aStandby().build());
    command("", SOON);
    assertThat(awaitCalls(1)).containsExactly("on_stop stopped orders unknown>stopped a 2");
  }

  @Test
  void anObservedServerHasNoRole() throws IOException {
    sees(STANDBY, MemoryBuilder.aMemory().goal(new Goal.Observe(false, true)));
    sees(StandbyBuilder.aStandby().build()); // would keep the role
    command("", SOON);
    await().during(Duration.ofMillis(300)).until(() -> Files.notExists(home.resolve("calls")));
    sees(STANDBY);
    assertThat(awaitCalls(1)).containsExactly("on_role_change replica orders unknown>standby a 2");
  }

  @Test
  void aNewNodeHasNothingToStop() throws InterruptedException {
    command("", SOON);
    sees(new ObservedServer.Absent(), MemoryBuilder.aMemory().unenrolled());
    sees(new ObservedServer.Down(false));
    watch.onHostShutdown(); // waits for all runs
    assertThat(home.resolve("calls")).doesNotExist();
  }

  @Test
  void aRoleThatHasPassedDuringARunIsLeftOut() throws IOException {
    command("until [ -e go ]; do sleep 0.05; done", SOON);
    sees(STANDBY);
    awaitCalls(1);
    confirm("a", 2);
    sees(PRIMARY);
    sees(new ObservedServer.Down(false));
    Files.createFile(home.resolve("go"));
    assertThat(awaitCalls(2).getLast()).contains("standby>stopped");
  }

  @Test
  void aFailureIsShownUntilARunSucceeds() throws IOException {
    command("exec sleep 600", Duration.ofMillis(100));
    sees(STANDBY);
    awaitFailure("did not end in 100 ms, and was killed");
    String endlessLine = "head -c 1000000 /dev/zero; cat; test -e go";
    command(endlessLine, SOON);
    awaitFailure("failed with exit code 1");
    Files.createFile(home.resolve("go"));
    command(endlessLine, SOON);
    awaitFailure("");
  }

  @Test
  void killsOrphansAndChildrenInOtherSessions() throws IOException {
    command(
        "(sleep 600 & echo $! >>calls); setsid sh -c 'echo $$ >>calls; exec sleep 600' & wait",
        Duration.ofHours(1));
    sees(STANDBY);
    List<String> children = awaitCalls(3).subList(1, 3);
    watch.close();
    await()
        .atMost(SOON)
        .until(
            () -> children.stream().noneMatch(pid -> Files.exists(Path.of("/proc", pid, "exe"))));
  }

  private void command(String body, Duration timeout) {
    String note =
        "echo \"$* $PRIMACY_PREVIOUS_ROLE>$PRIMACY_ROLE $PRIMACY_NODE $PRIMACY_EPOCH\" >>calls";
    watch.setCommand(
        Optional.of(
            new RoleChangeCommand(
                "cd " + home + "; run() { " + note + "\n" + body + "\n}; run", timeout)));
  }

  private void sees(ObservedServer server) {
    sees(server, MemoryBuilder.aMemory());
  }

  private void sees(ObservedServer server, MemoryBuilder memory) {
    watch.onReport(
        new AgentReport(
            NODE,
            NodeSettings.forAddress("a"),
            new Incarnation(1, 1),
            memory.accepted(2, 1, 1).build(),
            FactsBuilder.facts(server).build(),
            new MonoTime(0)));
  }

  private void confirm(String primary, long epoch) {
    watch.onConfirmation(
        ReportsReceived.newBuilder()
            .setStanding(
                NodeStanding.newBuilder()
                    .setEpoch(epoch)
                    .setPrimary(primary)
                    .setConfirmedPrimary(primary.equals(NODE.name())))
            .build());
  }

  private List<String> awaitCalls(int count) throws IOException {
    Path calls = home.resolve("calls");
    await()
        .atMost(SOON)
        .until(() -> Files.exists(calls) && Files.readAllLines(calls).size() >= count);
    return Files.readAllLines(calls);
  }

  private void awaitFailure(String cause) {
    await()
        .atMost(SOON)
        .until(() -> watch.failure().map(ServerFinding::getCause).orElse("").equals(cause));
  }
}
