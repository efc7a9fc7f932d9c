package dev.primacy.agent.server.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.ProcessStatus;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Uses processes with a backend's title for the moments that no real backend stays in. */
final class StoppedBackendsTest {

  private final List<Process> processes = new ArrayList<>();
  private final StoppedBackends backends = new StoppedBackends((int) ProcessHandle.current().pid());

  @AfterEach
  void end() throws IOException {
    backends.close();
    processes.forEach(Process::destroyForcibly);
  }

  @Test
  void onlyABackendWhoseTitleEndsWithAnUnconfirmedPositionIsStopped() throws IOException {
    int waiting = start("postgres: app shop [local] COMMIT waiting for 0/20");
    int confirmed = start("postgres: app shop [local] COMMIT waiting for 0/10");
    int released = start("postgres: x waiting for F/0 shop [local] COMMIT");

    backends.stop(Map.of(waiting, true, confirmed, true, released, true), new Lsn(0x10));

    await().until(() -> isStopped(waiting));
    assertThat(List.of(confirmed, released)).noneMatch(StoppedBackendsTest::isStopped);
  }

  @Test
  void aBackendThatHasLeftItsWaitEventIsResumedAlthoughItKeepsItsTitle() throws IOException {
    int leaving = start("postgres: app shop [local] COMMIT waiting for 0/20");
    backends.stop(Map.of(leaving, true), Lsn.ZERO);
    await().until(() -> isStopped(leaving));

    backends.resumeAllBut(Map.of());

    assertThat(isStopped(leaving)).isFalse();
  }

  @Test
  void withoutARenewalTheSwitchTerminatesSessionsAndOnlyResumesWorkers() throws IOException {
    int session = start("session");
    int worker = start("worker");
    int released = start("released");
    List<Integer> both = List.of(session, worker);
    both.forEach(pid -> Libc.kill(pid, Libc.SIGSTOP));

    try (DeadManSwitch deadManSwitch = new DeadManSwitch(Duration.ofSeconds(1))) {
      deadManSwitch.arm(List.of(released), List.of(released));
      deadManSwitch.arm(List.of(session), both);
      await().until(() -> RunningProcesses.find(session).isEmpty() && !isStopped(worker));
    }

    assertThat(processes).extracting(Process::isAlive).endsWith(true, true);
  }

  private int start(String title) throws IOException {
    Process process = new ProcessBuilder("bash", "-c", "exec -a \"$0\" cat", title).start();
    processes.add(process);
    int pid = (int) process.pid();
    await().until(() -> RunningProcesses.readTitle(pid).startsWith(title));
    return pid;
  }

  private static boolean isStopped(int pid) {
    return ProcessStatus.find(pid).orElseThrow().isPending(Libc.SIGSTOP)
        || RunningProcesses.find(pid).orElseThrow().state() == 'T';
  }
}
