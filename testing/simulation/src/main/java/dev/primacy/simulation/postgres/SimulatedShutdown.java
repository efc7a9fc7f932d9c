package dev.primacy.simulation.postgres;

import dev.primacy.core.reconciliation.shutdown.ShutdownWait;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Child;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Stage;
import java.util.ArrayList;
import java.util.List;

/**
 * The shutdown of a simulated primary. It waits for the sessions, writes its last record, and then
 * waits for the standbys and the archiver. It goes on by itself, even if the agent that ordered it
 * has died.
 */
public final class SimulatedShutdown {

  /** What a shutdown would wait for without end. */
  public enum Obstacle {
    NONE,
    /** A client that stays during a smart shutdown. */
    IDLE_SESSION,
    /** A session whose client reads nothing. It needs a second signal. */
    BLOCKED_SESSION,
    /** A session that ends only with the whole server. */
    DEAF_SESSION,
    /** An {@code archive_command} that hangs. */
    ARCHIVER
  }

  static final int LAST_OWN_PID = 3;
  private static final Child POSTMASTER = new Child(1, "postmaster");
  private static final Child ARCHIVER = new Child(2, "archiver");
  private static final Child SESSION = new Child(LAST_OWN_PID, "app orders client(1) idle");

  private final SimulatedInstance server;
  private Obstacle obstacle;
  private boolean checkpointed;
  private boolean isHeldForDrain;

  SimulatedShutdown(SimulatedInstance server, Obstacle obstacle) {
    this.server = server;
    this.obstacle = obstacle;
  }

  void advance() {
    SimulatedDataDirectory disk = server.disk();
    if (checkpointed && obstacle == Obstacle.NONE && listSendersBehind().isEmpty()) {
      server.host().stoppedCleanly();
      return;
    }
    if (!checkpointed
        && !isHeldForDrain
        && (obstacle == Obstacle.NONE || obstacle == Obstacle.ARCHIVER)) {
      checkpointed = true;
      disk.written =
          disk.written.followedBy(new SimulatedWalRecord.Payload.Noise(), disk.written.timeline());
      disk.flushed = disk.written;
      server.links().forEach(SimulatedReplicationConnection::ship);
    }
    server.later(
        obstacle == Obstacle.NONE ? server.pace().step() : server.pace().retry(), this::advance);
  }

  private List<SimulatedReplicationConnection> listSendersBehind() {
    return server.links().stream()
        .filter(l -> l.isStreaming() && l.flushed() < server.disk().flushed.end())
        .toList();
  }

  /** Returns what the process table shows. */
  ShutdownWait readWait() {
    if (server.isFrozen()) {
      return new ShutdownWait(Stage.FROZEN, List.of(POSTMASTER), List.of());
    }
    if (!checkpointed) {
      return new ShutdownWait(Stage.SESSIONS, List.of(SESSION), List.of());
    }
    List<Child> processes =
        new ArrayList<>(obstacle == Obstacle.ARCHIVER ? List.of(ARCHIVER) : List.of());
    List<String> progress = new ArrayList<>();
    for (SimulatedReplicationConnection link : listSendersBehind()) {
      processes.add(new Child(link.pid(), "walsender " + link.name() + " streaming"));
      progress.add(Long.toString(link.flushed()));
    }
    return new ShutdownWait(Stage.STANDBYS_AND_ARCHIVER, processes, progress);
  }

  void holdForDrain() {
    isHeldForDrain = true;
  }

  /** SIGINT to the postmaster. */
  void makeFast() {
    isHeldForDrain = false;
    obstacle = obstacle == Obstacle.IDLE_SESSION ? Obstacle.NONE : obstacle;
  }

  /** SIGTERM to one process. */
  void terminate(Child process) {
    if (process.equals(SESSION) && obstacle != Obstacle.DEAF_SESSION) {
      obstacle = Obstacle.NONE;
    }
    server.endWalsender(process.pid());
  }
}
