package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Child;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.os.linux.SharedMemory;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Stops the server reliably: the postmaster and every process that is attached to its shared
 * memory. A busy backend can outlive a killed postmaster. In a test, it committed and was
 * acknowledged 53 s later.
 */
public record ServerStopper(LocalInstance instance) {

  private static final Duration INTERVAL = Duration.ofMillis(1);
  private static final int MANY_PROCESSES = 100;

  public EffectOutcome stop(Deadline deadline) throws SQLException, IOException {
    if (instance.isVolumeStalled()) {
      killLastSeen();
    }
    Optional<Postmaster> running = instance.findPostmaster(); // also reads the memory key
    if (running.isPresent()) {
      stopImmediately(running.get(), deadline);
      if (running.get().isAlive()) {
        killOneByOne(running.get(), deadline);
      }
    }
    boolean dead = awaitEndWhileManyExit(deadline);
    if (!dead) {
      killSharedMemoryHolders();
      dead = deadline.await(INTERVAL.multipliedBy(5), instance::hasEnded);
    }
    return dead
        ? EffectOutcome.DONE
        : EffectOutcome.failed(
            "some processes do not exit%s; a process in state D waits for a disk"
                .formatted(instance.describeSurvivingProcesses()));
  }

  /**
   * Begins a fast shutdown and returns without waiting. The postmaster writes a last checkpoint and
   * sends the remaining WAL to its standbys. Later observations notice its end.
   */
  public EffectOutcome beginCleanStop() throws IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    boolean signalled = running.isEmpty() || running.get().signal(Libc.SIGINT);
    return EffectOutcome.doneIf(signalled, "the postmaster cannot be signalled");
  }

  /**
   * Terminates the sessions and walsenders for which a begun shutdown waits. The stop stays clean,
   * but their clients may miss the last WAL.
   */
  public void terminateAwaitedClients() throws IOException {
    Optional<Postmaster> running = instance.findPostmaster();
    if (running.isPresent()) {
      ShutdownWaitReader.read(instance, running.get()).processes().stream()
          .filter(Child::isSessionOrWalsender)
          .forEach(child -> Postmaster.terminateChild(child.pid()));
    }
  }

  /** Requests an immediate stop and returns without waiting. May be called from any thread. */
  public void requestImmediateShutdown() {
    // Reading postmaster.pid may hang or fail, and a lease must end the server all the same.
    if (instance.isVolumeStalled()) {
      killLastSeen();
    }
    instance.findLastSeenProcess().ifPresent(p -> Libc.kill((int) p.pid(), Libc.SIGQUIT));
    findPostmaster().ifPresent(p -> p.signal(Libc.SIGQUIT));
  }

  /**
   * Kills the server's processes without touching a disk. A postmaster that is asked to stop writes
   * first. On a hung volume, it would then keep its sessions and its port.
   */
  public void killLastSeen() {
    instance
        .findLastSeenProcess()
        .ifPresent(postmaster -> {
          Libc.kill((int) postmaster.pid(), Libc.SIGSTOP);
          postmaster.children().forEach(child -> Libc.kill((int) child.pid(), Libc.SIGKILL));
          Libc.kill((int) postmaster.pid(), Libc.SIGKILL);
        });
  }

  /**
   * Requests a fast shutdown of one incarnation and returns without waiting. Returns false if that
   * one does not run any more. May be called from any thread.
   */
  public boolean requestFastShutdown(long incarnation) {
    return findPostmaster()
        .filter(p -> p.incarnation() == incarnation)
        .filter(p -> p.signal(Libc.SIGINT))
        .isPresent();
  }

  private Optional<Postmaster> findPostmaster() {
    try {
      return Postmaster.of(instance.config().dataDir());
    } catch (IOException e) {
      throw new UncheckedIOException("postmaster.pid cannot be read", e);
    }
  }

  private void stopImmediately(Postmaster postmaster, Deadline deadline)
      throws SQLException, IOException {
    if (isFrozen(postmaster)) {
      return; // a frozen postmaster would act on the signal only after it is resumed
    }
    postmaster.signal(Libc.SIGQUIT);
    deadline
        .limitTo(instance.config().times().immediate())
        .await(INTERVAL, () -> !postmaster.isAlive());
  }

  private static boolean isFrozen(Postmaster postmaster) {
    return RunningProcesses.find(postmaster.pid()).filter(p -> p.state() == 'T').isPresent();
  }

  /**
   * Kills the child processes and then the postmaster. The children have left its process group, so
   * they are found by their parent. The postmaster is frozen first, so that it starts no new ones.
   */
  private static void killOneByOne(Postmaster postmaster, Deadline deadline)
      throws SQLException, IOException {
    postmaster.signal(Libc.SIGSTOP);
    deadline.await(
        INTERVAL,
        () -> {
          List<RunningProcesses.ProcessInfo> living =
              postmaster.listChildren().stream().filter(p -> !p.isZombie()).toList();
          living.forEach(child -> Libc.kill(child.pid(), Libc.SIGKILL));
          return living.isEmpty();
        });
    postmaster.signal(Libc.SIGKILL);
  }

  /**
   * The search for survivors reads the memory map of each process, which takes longer than its
   * exit.
   */
  private boolean awaitEndWhileManyExit(Deadline deadline) throws SQLException, IOException {
    Optional<SharedMemory> memory = instance.lastSharedMemory();
    long before = Long.MAX_VALUE;
    while (!deadline.limitTo(INTERVAL.multipliedBy(50)).await(INTERVAL, instance::hasEnded)) {
      long left = memory.isPresent() ? memory.get().countAttachedProcesses() : 0;
      if (left < MANY_PROCESSES || left >= before || deadline.hasPassed()) {
        return false;
      }
      before = left;
    }
    return true;
  }

  /** Kills the processes that remain after only the postmaster was killed. */
  private void killSharedMemoryHolders() throws IOException {
    if (instance.findPostmaster().isPresent()) {
      return;
    }
    Optional<SharedMemory> memory = instance.lastSharedMemory();
    if (memory.isPresent()) {
      memory.get().listAttachedPids().forEach(pid -> Libc.kill(pid, Libc.SIGKILL));
    }
  }
}
