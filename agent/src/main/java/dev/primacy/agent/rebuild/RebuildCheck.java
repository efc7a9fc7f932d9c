package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.server.lifecycle.ServerLogExcerpt;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether the data of a rewind or clone cannot start. There are two kinds of evidence:
 * their WAL has a gap before they are consistent, or their recovery keeps failing. Time is no
 * evidence, because a replay may take hours.
 */
final class RebuildCheck {

  private static final Logger LOGGER = LoggerFactory.getLogger(RebuildCheck.class);
  private static final int MAX_FAILED_STARTS = 3;
  private static final String REPLAYING = "replaying WAL";
  // A scan reads all WAL that is still to be replayed, so only a stalled replay gets one.
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration SCAN_INTERVAL = Duration.ofMinutes(1);

  /** What the agent has done about the present order's data after a failure. */
  enum Repair {
    NONE,
    REPLAYED,
    CLONED
  }

  private final LocalInstance instance;
  private final CopyProgress copying;
  private final BackgroundTask scan = BackgroundTask.create("rebuild-check");

  // Guarded by this. The order is also the token of the data that it makes.
  private OptionalLong order = OptionalLong.empty();
  private Repair repair = Repair.NONE;
  private Optional<String> failure = Optional.empty();
  private Optional<ServerLogExcerpt> lastStart = Optional.empty();
  private Optional<RecoveryWal.Range> replay = Optional.empty();
  private int failedStarts;
  private long incarnation;
  private boolean hasAllWal;
  private String progress = "";
  private Deadline stall = Deadline.after(STALL_TIMEOUT);

  RebuildCheck(LocalInstance instance, CopyProgress copying) {
    this.copying = copying;
    this.instance = instance;
  }

  /** A failover or a pause only interrupts a rebuild. Any other goal ends it. */
  synchronized void recordGoal(Goal goal) {
    OptionalLong next =
        switch (goal) {
          case Goal.Rebuild rebuild -> OptionalLong.of(rebuild.order());
          case Goal.Detached _, Goal.Stopped _, Goal.PromiseOnly _, Goal.Paused _ -> order;
          case Goal.Enrol _,
              Goal.Bootstrap _,
              Goal.BePrimary _,
              Goal.PrepareSwitchover _,
              Goal.StopPrimary _,
              Goal.BeStandby _,
              Goal.CatchUp _,
              Goal.Observe _,
              Goal.Adopt _,
              Goal.FollowSource _,
              Goal.FollowStandbyLeader _,
              Goal.Drill _ ->
              OptionalLong.empty();
        };
    if (!next.equals(order)) {
      order = next;
      reset(Repair.NONE);
    }
  }

  /** Forgets the evidence, which no longer applies to the data. */
  synchronized void reset(Repair done) {
    repair = done;
    replay = Optional.empty();
    copying.endIfIn(REPLAYING, System.nanoTime());
    failure = Optional.empty();
    lastStart = Optional.empty();
    failedStarts = 0;
    incarnation = 0;
  }

  synchronized boolean hasFailed() {
    return failure.isPresent();
  }

  private boolean isRebuilt(OptionalLong token) {
    return order.isPresent() && order.equals(token);
  }

  /** Must be called before each start. Judges the previous one by what it has logged. */
  synchronized void prepareStart() throws IOException {
    if (order.isEmpty() || !isRebuilt(instance.directory().readToken())) {
      return;
    }
    Optional<String> error =
        lastStart.isPresent() && lastStart.get().findRecoveryFailure().isPresent()
            ? lastStart.get().findCrash().filter(crash -> !HostErrors.isNamedIn(crash))
            : Optional.empty();
    failedStarts = error.isPresent() ? failedStarts + 1 : 0;
    if (failedStarts >= MAX_FAILED_STARTS) {
      fail("their recovery keeps failing with " + error.orElseThrow());
    }
    lastStart = Optional.of(ServerLogExcerpt.startAtCurrentEnd(instance.config()));
    try {
      replay = Optional.of(RecoveryWal.read(instance).findRange());
    } catch (IOException e) {
      replay = Optional.empty(); // the start will fail with a better reason
    }
  }

  private void fail(String reason) {
    if (failure.isEmpty()) {
      failure =
          Optional.of(
              "the rebuilt data cannot start, because %s; no commit is lost; %s"
                  .formatted(
                      reason,
                      repair == Repair.CLONED
                          ? "a clone has not helped, so check this host's disks, and then run primacy reinit for this node"
                          : "the agent fetches the WAL again, or else clones the node"));
      LOGGER.warn("{}", failure.get());
    }
  }

  /** Adds the result to the facts, and begins a scan of the WAL if one is due. */
  synchronized LocalFacts addTo(LocalFacts facts) throws IOException {
    if (!isRebuilt(facts.token())) {
      return facts;
    }
    Optional<Postmaster> starting = instance.findPostmaster().filter(Postmaster::isStarting);
    recordReplayProgress();
    LocalFacts shown = facts;
    if (starting.isEmpty()) {
      if (facts.server() instanceof ObservedServer.Standby standby && standby.settled()) {
        reset(repair);
      }
    } else if (repair != Repair.REPLAYED) { // a replay has proven that they become consistent
      scanIfStalled(starting.get());
      if (!hasAllWal && facts.server() instanceof ObservedServer.Standby) {
        // The server is reported as unresponsive. Otherwise the managers would end the order, and
        // count on WAL that the server cannot reach.
        shown = facts.withServer(new ObservedServer.Unresponsive(starting.get().status()));
      }
    }
    return failure.isEmpty()
        ? shown
        : shown
            .withTrouble(Trouble.Kind.REBUILD_FAILED, failure.get())
            .withRebuildFailed(repair != Repair.CLONED);
  }

  private void recordReplayProgress() throws IOException {
    Optional<Postmaster> server = instance.findPostmaster();
    if (server.isEmpty() || replay.isEmpty() || failure.isPresent()) {
      copying.endIfIn(REPLAYING, System.nanoTime());
      return;
    }
    RecoveryWal.Range range = replay.get();
    server
        .get()
        .findReplayedSegment()
        .ifPresent(segment ->
            copying.record(
                Copying.newBuilder()
                    .setMethod(REPLAYING)
                    .setDoneBytes(range.countBytesBefore(segment))
                    .setTotalBytes(range.bytes())
                    .build(),
                System.nanoTime()));
  }

  private void scanIfStalled(Postmaster server) throws IOException {
    if (incarnation != server.incarnation()) {
      incarnation = server.incarnation();
      hasAllWal = false;
      scan.postpone(STALL_TIMEOUT);
    }
    String now = server.readRecoveryProgress();
    if (!now.equals(progress)) {
      progress = now;
      stall = Deadline.after(STALL_TIMEOUT);
    } else if (stall.hasPassed() && !hasAllWal && failure.isEmpty()) {
      scan.start(SCAN_INTERVAL, () -> scanWal(server));
    }
  }

  private void scanWal(Postmaster server) throws IOException {
    RecoveryWal needed = RecoveryWal.read(instance);
    Optional<String> gap = needed.findGap();
    // A restartpoint may have removed WAL that was replayed meanwhile.
    if (gap.isEmpty()
        || (server.isAlive() && RecoveryWal.read(instance).start().equals(needed.start()))) {
      recordScan(server, gap);
    }
  }

  private synchronized void recordScan(Postmaster server, Optional<String> gap) {
    if (server.incarnation() == incarnation) {
      hasAllWal = gap.isEmpty();
      gap.ifPresent(name -> fail("the WAL segment " + name + " is missing or damaged"));
    }
  }
}
