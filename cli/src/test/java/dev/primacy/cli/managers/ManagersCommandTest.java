package dev.primacy.cli.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.Refusal;
import dev.primacy.cli.FakeOperators;
import dev.primacy.cli.Main;
import dev.primacy.cli.command.CommandContext;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What an operator sees who has lost managers, and what the commands say that he is told to type.
 */
final class ManagersCommandTest {

  private FakeOperators manager;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @BeforeEach
  void startManager() throws IOException {
    manager = FakeOperators.start();
  }

  @AfterEach
  void stopManager() {
    manager.close();
  }

  private String run(String line) {
    out.reset();
    err.reset();
    PrintStream standard = new PrintStream(out, true, StandardCharsets.UTF_8);
    PrintStream error = new PrintStream(err, true, StandardCharsets.UTF_8);
    Map<String, String> environment =
        Map.of("PRIMACY_MANAGERS", manager.address(), "PRIMACY_CLIENT_FILE", "none");
    CommandContext shell = CommandContext.of(standard, error, environment, false);
    shell.progress().hideWaits();
    int exit = Main.run(line.split(" ", -1), shell);
    return "%s%s(%d)".formatted(utf8(out), utf8(err), exit);
  }

  private static String utf8(ByteArrayOutputStream bytes) {
    return bytes.toString(StandardCharsets.UTF_8);
  }

  @Test
  void oneLostManagerIsShownWithTheCommandThatReplacesIt() {
    manager.recovery().lose("m1");
    assertThat(run("managers"))
        .isEqualTo(
            """
            managers
              MANAGER  ADDRESS          ROLE      VERSION
              m1       m1.example:7400  waiting   0.1.0
              m2       m2.example:7400  follower  0.1.0
              m3       m3.example:7400  leader    0.1.0
              m1 does not take part: /data is empty; to add it to the group: primacy managers replace m1
            (0)\
            """);
    assertThat(run("managers replace m1"))
        .isEqualTo("m1 takes part in the group again, as a new member\n(0)");
    assertThat(run("managers replace m1"))
        .isEqualTo("m1 already takes part in the group; nothing was done\n(0)");
  }

  @Test
  void aRefusedRepetitionDoesNotHideThatTheFirstAttemptMayStillSucceed() {
    manager.recovery().refuseOnce(Refusal.Reason.OUTCOME_UNKNOWN, "not confirmed");
    manager.recovery().refuseOnce(Refusal.Reason.NOT_READY, "busy");
    assertThat(run("managers replace m1")).contains("not confirmed", "busy").endsWith("(4)");
  }

  @Test
  void statusSaysThatNoFailoverIsPossibleWhereMostManagersAreLost() {
    manager.recovery().lose("m1", "m2");
    assertThat(run("status"))
        .contains("The managers have no leader: 1 of 3 take part, and 2 are needed (seen by m3).")
        .contains("Without a leader there is no failover")
        .contains("primacy managers recover");
  }

  @Test
  void aNewGroupTakesOverWhatTheAgentsKeep() {
    manager.recovery().lose("m1", "m2");
    assertThat(run("managers recover --dry-run"))
        .startsWith("The Raft log of the old group is left only on m3.")
        .endsWith("(0)");
    assertThat(run("managers recover")).as("nobody can be asked").contains("needs --yes");
    assertThat(run("managers recover --yes"))
        .endsWith(
            """
            the new group has a leader
            orders: the agents of n1 and n2 keep a copy of the cluster state: primary n1, epoch 4
            orders: the managers have taken it over, and failovers are possible again
            (0)\
            """);
    assertThat(run("managers recover --yes")).startsWith("nothing to recover");
  }

  @Test
  void missingNodesAreForTheOperatorToDiscard() {
    manager.recovery().lose("m1", "m2", "m3");
    manager.recovery().miss("n3");
    assertThat(run("managers recover --yes"))
        .contains("the agent of n3 does not answer")
        .contains("Commits that only these nodes hold would be lost")
        .contains("primacy managers recover orders --gone n3")
        .contains("has its data but has lost its agent.state_dir, adopt the servers instead")
        .endsWith("(1)");
    assertThat(run("managers recover orders --gone n3 --yes"))
        .endsWith("failovers are possible again\n(0)");
  }
}
