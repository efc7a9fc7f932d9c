package dev.primacy.agent.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the supervisor together with the agent's report of it. */
final class BackgroundTasksTest {

  private static final Duration LONG = Duration.ofSeconds(60);

  private final TaskSupervisor tasks = TaskSupervisor.install();
  private final TaskReport report = new TaskReport(tasks);
  private final BackgroundTask task = BackgroundTask.create("slots");
  private final AtomicInteger runs = new AtomicInteger();
  private ObservedServer server = new ObservedServer.Absent();

  @AfterEach
  void close() {
    tasks.close();
  }

  private void runOnce(BackgroundTask.Work work) {
    task.postpone(Duration.ZERO);
    task.start(LONG, work);
    assertThat(task.awaitIdle(LONG)).isTrue();
  }

  private void failRuns(int count) {
    for (int i = 0; i < count; i++) {
      runOnce(() -> {
        throw new SQLException("permission denied");
      });
    }
  }

  private List<String> findingsAfter(int seconds) {
    return report
        .collectFindings(server, Deadline.after(Duration.ofSeconds(seconds)).atNanos())
        .stream()
        .map(finding -> finding.getCause())
        .toList();
  }

  @Test
  void anErrorDoesNotEndASchedule() {
    task.repeat(
        Duration.ZERO,
        Duration.ofMillis(1),
        () -> {
          if (runs.incrementAndGet() < 3) {
            throw new AssertionError("a bug on purpose");
          }
        });

    await().dontCatchUncaughtExceptions().until(() -> runs.get() > 3);
  }

  @Test
  void aTaskThatKeepsFailingIsReportedUntilItSucceeds() {
    failRuns(2);
    assertThat(findingsAfter(31)).isEmpty();
    failRuns(1);
    assertThat(findingsAfter(0)).isEmpty();
    assertThat(findingsAfter(31))
        .singleElement()
        .asString()
        .contains("work on replication slots keeps failing (permission denied)");

    runOnce(() -> {});

    assertThat(findingsAfter(31)).isEmpty();
  }

  @Test
  void aFailedTaskThatIsNoLongerStartedIsNoLongerReported() {
    failRuns(3);

    assertThat(findingsAfter(71)).isEmpty();
  }

  @Test
  void anotherAgentOfTheProcessDoesNotReportIt() {
    try (TaskSupervisor other = TaskSupervisor.install()) {
      failRuns(3);

      assertThat(other.listStatuses(System.nanoTime())).isEmpty();
    }
  }

  @Test
  void requestsDuringARunShareTheNextOne() {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    task.request(end::join);
    task.request(runs::incrementAndGet);
    task.request(runs::incrementAndGet);
    end.complete(true);

    assertThat(task.awaitIdle(LONG)).isTrue();
    assertThat(runs).hasValue(1);
  }

  @Test
  void aCancelledTaskIsIdleOnlyWhenItsRunHasEnded() {
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    task.enqueue(end::join);
    task.enqueue(runs::incrementAndGet);
    await().until(() -> !tasks.listStatuses(System.nanoTime()).isEmpty());

    task.cancel();
    task.enqueue(runs::incrementAndGet);

    assertThat(task.awaitIdle(Duration.ZERO)).isFalse();
    end.complete(true);
    assertThat(task.awaitIdle(LONG)).isTrue();
    assertThat(runs).hasValue(0);
  }

  @Test
  void tasksThatHangInTheFileSystemDelayNoOther(@TempDir Path directory) throws Exception {
    Path pipe = directory.resolve("pipe"); // opening it blocks in the kernel, like a hung disk
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    int count = Runtime.getRuntime().availableProcessors() + 1;
    try {
      for (int i = 0; i < count; i++) {
        BackgroundTask.create("hangs").enqueue(() -> Files.newInputStream(pipe).close());
      }
      await().until(() -> tasks.listStatuses(System.nanoTime()).size() == count);

      runOnce(() -> {});
      assertThat(TaskSupervisor.supplyAsync("fence", () -> true)).succeedsWithin(LONG);
    } finally {
      new RandomAccessFile(pipe.toFile(), "rw").close();
    }
  }

  @Test
  void aServerThatHangsIsNotReportedOnceForEachTask() {
    failRuns(3);
    server = new ObservedServer.Unresponsive("it hangs");

    assertThat(findingsAfter(31)).isEmpty();
  }
}
