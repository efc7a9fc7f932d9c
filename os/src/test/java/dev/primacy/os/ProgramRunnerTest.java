package dev.primacy.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ProgramRunnerTest {

  private static final Duration LIMIT = Duration.ofMinutes(1);

  @Test
  void aFailureNamesTheProgramAndItsLastLines() {
    ProgramRunner.Ended ended =
        ProgramRunner.run(List.of("/bin/sh"), "seq 99999; echo no >&2; exit 1", LIMIT);
    assertThat(ended.failure()).contains("sh failed: 99996 / 99997 / 99998 / 99999 / no");
    assertThat(ended.output()).hasSizeLessThan(200_000);
  }

  @Test
  void anEndlessLineIsTruncatedWhileItIsRead() {
    List<Integer> lengths = new CopyOnWriteArrayList<>();
    ProgramRunner.Ended ended =
        new ProgramRunner(List.of("sh"))
            .onLine(line -> lengths.add(line.length()))
            .runWithInput(
                "head -c 1000000 /dev/zero; printf '\\r\\na\\r\\rend'; exit 1",
                Deadline.after(LIMIT));

    assertThat(lengths).containsExactly(1 << 16, 1, 0, 3);
    assertThat(ended.failure().orElseThrow()).hasSizeLessThan(2000).endsWith("end");
  }

  @Test
  void aProgramIsKilledWhenItsDeadlineIsCancelled() throws IOException {
    CompletableFuture<ProcessHandle> started = new CompletableFuture<>();
    ProgramRunner.Ended ended =
        new ProgramRunner(List.of("sh", "-c", "echo $$; exec sleep 600"))
            .onLine(pid -> started.complete(ProcessHandle.of(Long.parseLong(pid)).orElseThrow()))
            .run(Deadline.after(LIMIT, started::isDone));
    assertThat(ended.failure()).contains("sh was cancelled");
    assertThat(started.thenCompose(ProcessHandle::onExit)).succeedsWithin(LIMIT);
  }

  /** With systemd's variables, PostgreSQL would report for the agent's unit. */
  @Test
  void programsDoNotGetTheVariablesForThisProcess() throws IOException {
    String java = ProcessHandle.current().info().command().orElseThrow();
    ProcessBuilder agent =
        new ProcessBuilder(
            java, "-cp", System.getProperty("java.class.path"), Agent.class.getName());
    agent
        .environment()
        .putAll(
            Map.of(
                "NOTIFY_SOCKET",
                "/run/systemd/notify",
                "WATCHDOG_USEC",
                "1000",
                "WATCHDOG_PID",
                "1",
                "PGDATA",
                "/data",
                "FOR_ALL",
                "1",
                "PGBACKREST_STANZA",
                "main"));
    try (var output = agent.redirectErrorStream(true).start().getInputStream()) {
      assertThat(new String(output.readAllBytes(), StandardCharsets.UTF_8))
          .contains("FOR_ALL=1", "PGBACKREST_STANZA=main")
          .doesNotContain("NOTIFY_SOCKET", "WATCHDOG_", "PGDATA");
    }
  }

  /** Lowering the score needs a privilege, so this parent differs from 0 in the other direction. */
  @Test
  void aLongProgramDoesNotInheritTheOomScore() {
    String java = ProcessHandle.current().info().command().orElseThrow();
    String script = "f=/proc/self/oom_score_adj; echo 777 >$f; (echo 0 2>&- >$f; cat $f); \"$@\"";
    String classes = System.getProperty("java.class.path");
    List<String> command =
        List.of("sh", "-c", script, "sh", java, "-cp", classes, ScoredAgent.class.getName());
    List<String> scores = ProgramRunner.run(command, "", LIMIT).output().lines().toList();
    assertThat(scores).hasSize(2).containsOnly(scores.getFirst());
  }

  @Test
  void aProgramAndItsChildEndWithAParentThatIsKilled() throws IOException {
    String java = ProcessHandle.current().info().command().orElseThrow();
    Process agent =
        new ProcessBuilder(
                java, "-cp", System.getProperty("java.class.path"), CopyingAgent.class.getName())
            .start();
    List<ProcessHandle> programs =
        Stream.of(agent.inputReader().readLine().split(" "))
            .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
            .toList();

    agent.destroyForcibly();

    try {
      // A process that has ended has no command, even if nobody has collected its exit code.
      assertThat(
              Deadline.after(LIMIT)
                  .await(
                      Duration.ofMillis(10),
                      () ->
                          programs.stream()
                              .allMatch(program -> program.info().command().isEmpty())))
          .isTrue();
    } finally {
      programs.forEach(ProcessHandle::destroyForcibly);
    }
  }

  /** Runs a silent program with a child, like {@code pg_basebackup} before its checkpoint. */
  static final class CopyingAgent {
    public static void main(String[] arguments) throws IOException {
      var _ =
          new ProgramRunner(List.of("sh", "-c", "sleep 600 & echo $$ $!; wait"))
              .endingWithThisProcess()
              .onLine(System.out::println)
              .run(Deadline.after(LIMIT.multipliedBy(2)));
    }
  }

  static final class ScoredAgent {
    public static void main(String[] arguments) throws IOException {
      System.out.print(
          new ProgramRunner(List.of("cat", "/proc/self/oom_score_adj"))
              .endingWithThisProcess()
              .run(Deadline.after(LIMIT))
              .output());
    }
  }

  /** Starts a program in the same way as an agent starts PostgreSQL. */
  static final class Agent {
    public static void main(String[] arguments) {
      System.out.print(ProgramRunner.run(List.of("env"), "", LIMIT).output());
    }
  }
}
