package dev.primacy.harness;

import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.os.linux.RunningProcesses.ProcessInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Slows down the replay of all servers, so that megabytes take as long as gigabytes. It lets {@code
 * strace} delay each read. SIGSTOP could stop the process while it holds a spinlock, and so freeze
 * the whole server.
 */
public final class SlowReplay implements AutoCloseable {
  /** Outlasts the two minutes for which commands wait by default. */
  private static final Duration WINDOW = Duration.ofSeconds(165);

  private static final Duration INTERVAL = Duration.ofMillis(20);

  private final ChaosCluster cluster;
  private final Duration delay;
  private volatile Deadline end = Deadline.after(Duration.ZERO);

  /**
   * @param delay for each read of 8 kB
   */
  public SlowReplay(ChaosCluster cluster, Duration delay) {
    this.cluster = cluster;
    this.delay = delay;
  }

  public void begin() {
    end = Deadline.after(WINDOW);
    for (PlannedNode node : cluster.plan().nodes()) {
      Thread.ofPlatform().name("slow-replay-" + node.id()).daemon().start(() -> keepSlow(node));
    }
  }

  public boolean isActive() {
    return !end.hasPassed();
  }

  /** Returns at once unless the replay is slow. */
  public void awaitEnd() throws InterruptedException {
    Thread.sleep(end.remaining());
  }

  private void keepSlow(PlannedNode node) {
    while (isActive()) {
      findStartupProcess(node).ifPresent(this::delayReads);
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  private Optional<Integer> findStartupProcess(PlannedNode node) {
    Optional<ProcessHandle> postmaster = cluster.server(node.id()).findPostmaster();
    try {
      return postmaster.isEmpty()
          ? Optional.empty()
          : RunningProcesses.listChildrenOf(
                  (int) postmaster.get().pid(),
                  pid -> RunningProcesses.readTitle(pid).matches("postgres: (\\S+ )?startup.*"))
              .stream()
              .map(ProcessInfo::pid)
              .findFirst();
    } catch (IOException e) {
      return Optional.empty(); // the server has just ended
    }
  }

  /** Returns when the process ends, or the slow replay. */
  private void delayReads(int pid) {
    var _ =
        new ProgramRunner(
                List.of(
                    "strace",
                    "--output=/dev/null",
                    "--trace=pread64",
                    "--inject=pread64:delay_enter=%dms".formatted(delay.toMillis()),
                    "--attach=" + pid))
            .runWithInput("", Deadline.after(WINDOW, () -> !isActive()));
  }

  @Override
  public void close() {
    end = Deadline.after(Duration.ZERO);
  }
}
