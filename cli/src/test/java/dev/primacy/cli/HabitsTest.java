package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.Answers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Checks what all commands have in common, and what becomes of the words of {@code patronictl}. */
final class HabitsTest extends CommandFixture {

  private static final Duration SOON = Duration.ofMinutes(1);
  private static final List<CommandSpec> COMMANDS =
      below(Main.buildCommandLine(CommandContext.of(System.out, System.err, Map.of(), false)))
          .toList();

  private static Stream<CommandSpec> below(CommandLine command) {
    return Stream.concat(
        Stream.of(command.getCommandSpec()),
        command.getSubcommands().values().stream().flatMap(HabitsTest::below));
  }

  @Test
  void theClusterIsAlwaysTheFirstArgument() {
    assertThat(COMMANDS)
        .hasSizeGreaterThan(30)
        .allSatisfy(command -> {
          assertThat(command.optionsMap()).doesNotContainKey("--cluster");
          assertThat(command.positionalParameters().stream().skip(1))
              .noneMatch(later -> later.paramLabel().contains("CLUSTER"));
          if (command.userObject() instanceof RemoteCommand
              && !command.qualifiedName().matches("primacy (managers.*|cert .*|page)")) {
            assertThat(command.positionalParameters().getFirst().paramLabel())
                .as(command.qualifiedName())
                .matches("\\[?CLUSTER.*|NAME");
          }
        });
  }

  @Test
  void timesTakeAUnit() {
    assertThat(COMMANDS.stream().flatMap(command -> command.options().stream()))
        .noneMatch(option -> option.paramLabel().equals("SECONDS"));
    assertThat(Stream.of("0", "30", "30s", "2min", "500ms").map(new Seconds()::convert))
        .containsExactly(0, 30, 30, 120, 1);
  }

  @Test
  void noTypoLeadsToAWordThatDestroysData() {
    List<String> sentences = new ArrayList<>();
    for (CommandSpec command : COMMANDS) {
      Stream.concat(command.subcommands().keySet().stream(), command.optionsMap().keySet().stream())
          .forEach(word -> sentences.add(UnknownWord.describe(word + "x", command)));
    }
    assertThat(sentences)
        .anyMatch(sentence -> sentence.endsWith("mean 'switchover'?"))
        .noneMatch(sentence ->
            sentence.matches(
                ".*mean '.*(reinit|remove|delete|replace|recover|failover|loss|give-up|gone|down).*"));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          list orders -e                                    | 0 | orders  writes work  epoch 2
          list --format=json                                | 0 | ROLE_PRIMARY
          history -f pretty                                 | 0 | n1 crashed
          show-config --help                                | 0 | primacy config show
          edit-config --help                                | 0 | primacy config edit
          switchover orders --leader n2 --candidate n1 --force | 0 | n2 -> n1: done
          switchover orders --leader n3 --candidate n1 --force | 1 | the primary is n2, not n3
          failover --candidate n1 --force                   | 1 | nothing was done
          switchover --force --scheduled 2030-01-01T03:00   | 2 | schedules nothing
          edit-config -p work_mem=8MB                       | 2 | config set CLUSTER parameters.
          restart orders n1                                 | 2 | --node NODE
          reinit orders n1 n3 --force                       | 2 | one node at a time
          reinit --wait orders n1                           | 2 | needs --yes
          flush orders restart                              | 2 | nothing to discard
          remove orders                                     | 2 | maintenance.md
          query -c select                                   | 2 | primacy dsn
          -d etcd://a list                                  | 2 | --managers
          -c /no/such.yml list                              | 78 | /no/such.yml: does not exist
          status --timeout soon                             | 2 | like 30s
          """)
  void aHabitWorksOrLeadsToTheRightCommand(String line, int exit, String answer) {
    int code = run(line.split(" ", -1));
    assertThat(out() + err()).contains(answer);
    assertThat(code).isEqualTo(exit);
    assertThat(manager.acceptedRequests()).isEqualTo(answer.endsWith(": done") ? 1 : 0);
  }

  private CompletableFuture<Integer> start(String line) {
    return CompletableFuture.supplyAsync(
        () -> run(line.split(" ", -1)), Thread::startVirtualThread);
  }

  @Test
  void anEarlyRequestWaitsAndSaysWhyOnce() {
    manager.refuse(Refusal.Reason.TOO_EARLY, "a standby catches up");
    CompletableFuture<Integer> exit = start("cluster create x --timeout 1min");
    await().atMost(SOON).until(() -> !err().isEmpty());
    manager.acceptAgain();
    assertThat(exit.join()).isZero();
    assertThat(err()).containsOnlyOnce("waiting for up to 60 s: a standby catches up");
  }

  @Test
  void aSwitchoverWaitsForTheEndOfAnotherOperation() {
    StatusResponse.Builder busy = Answers.status().toBuilder();
    busy.getClustersBuilder(0).setPhase(Phase.PHASE_PROMOTING);
    manager.reportStatus(busy.build());
    CompletableFuture<Integer> exit = start("switchover --to n1 --yes");
    await().atMost(SOON).until(() -> err().contains("is under way"));
    assertThat(manager.acceptedRequests()).isZero();
    manager.reportStatus(Answers.status());
    assertThat(exit.join()).isZero();
  }

  @Test
  void aWatchOutlivesTheManagers() throws InterruptedException {
    Thread watch = Thread.startVirtualThread(() -> run("list", "-w", "1"));
    try {
      await().atMost(SOON).until(() -> out().contains("orders  writes work  epoch 2"));
      manager.close();
      await()
          .atMost(SOON)
          .until(
              () -> out().lines().filter(line -> line.contains("status is unknown")).count() >= 2);
      assertThat(out()).doesNotContain("\033");
    } finally {
      watch.interrupt();
      watch.join();
    }
  }
}
