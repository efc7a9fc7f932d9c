package dev.primacy.agent.local;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.process.ServerProcesses;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Measures the progress of a node's long work, for the commands that wait for it. Only work with an
 * end counts: a standby that gets WAL replays for as long as its primary writes.
 */
final class WorkProgress {
  // Progress is measured only this often, because a stopping server may have thousands of
  // processes to list.
  private static final Duration INTERVAL = Duration.ofMillis(500);
  // Enough to verify a copy of some terabytes.
  private static final Duration MAX_PHASE_WITHOUT_BYTES = Duration.ofHours(2);

  /** The work of one start of the server. */
  private record Work(String name, long incarnation) {}

  private record Phase(String name, MonoTime began) {}

  private Optional<MonoTime> measuredAt = Optional.empty();
  private Optional<Work> work = Optional.empty();
  private String position = "";
  private long steps;
  private Optional<Lsn> endOfFiles = Optional.empty();
  private long replayBytesLeft;
  private Optional<Phase> phase = Optional.empty();

  /** Adds the figures to details that have the state of the rebuild and of the cache already. */
  void addTo(ServerDetails.Builder details, MonoTime now) {
    work.ifPresent(current -> details.putProgress(current.name(), steps));
    if (details.getCache().getWarming()) {
      details.putProgress("prewarming", details.getCache().getDoneBytes());
    }
    if (details.hasCopying()) {
      Copying copying = details.getCopying();
      details.putProgress(("rebuild " + copying.getMethod()).strip(), measurePhase(copying, now));
    } else {
      phase = Optional.empty();
    }
  }

  /** Returns the local WAL after the file that is replayed; 0 if the server gets WAL instead. */
  long replayBytesLeft() {
    return work.isPresent() ? replayBytesLeft : 0;
  }

  private long measurePhase(Copying copying, MonoTime now) {
    Phase current =
        phase
            .filter(last -> last.name().equals(copying.getMethod()))
            .orElse(new Phase(copying.getMethod(), now));
    phase = Optional.of(current);
    // Without a total, the bytes may stand still: a restore with --delta only compares most files.
    return copying.getDoneBytes()
        + (copying.getTotalBytes() > 0
            ? 0
            : Math.min(
                now.since(current.began()).toSeconds(), MAX_PHASE_WITHOUT_BYTES.toSeconds()));
  }

  /** Counts a step if the server has got further with its replay or its shutdown. */
  void observe(ObservedServer server, Optional<Postmaster> running, MonoTime now)
      throws IOException {
    boolean mayWork =
        server instanceof ObservedServer.Unresponsive
            || (server instanceof ObservedServer.Standby standby && !standby.receiving());
    if (!mayWork || running.isEmpty()) {
      work = Optional.empty();
    } else if (measuredAt.filter(last -> now.since(last).compareTo(INTERVAL) < 0).isEmpty()) {
      measuredAt = Optional.of(now);
      measure(server, running.get());
    }
  }

  private void measure(ObservedServer server, Postmaster running) throws IOException {
    replayBytesLeft = 0;
    if (running.status().equals("stopping")) {
      count(new Work("shutdown", running.incarnation()), readIoProgress(running, "checkpointer"));
    } else if (getsWal(running)) {
      work = Optional.empty();
    } else {
      count(new Work("replay", running.incarnation()), readReplayPosition(server, running));
      replayBytesLeft = measureReplayBytesLeft(running);
    }
  }

  private long measureReplayBytesLeft(Postmaster running) throws IOException {
    Optional<String> segment = running.findReplayedSegment();
    if (segment.isEmpty()) {
      return 0;
    }
    Segments files = new DataDirectory(running.dataDir()).segments();
    if (endOfFiles.isEmpty()) {
      endOfFiles = files.findEndOfFilesFrom(segment.get());
    }
    return endOfFiles.isEmpty()
        ? 0
        : Math.max(
            0,
            endOfFiles.get().bytesSince(files.computeEndLsn(files.wal().resolve(segment.get()))));
  }

  private void count(Work current, String reached) {
    if (!work.equals(Optional.of(current))) {
      steps = 0;
      endOfFiles = Optional.empty();
    } else if (!reached.equals(position)) {
      steps++;
    }
    work = Optional.of(current);
    position = reached;
  }

  private static boolean getsWal(Postmaster running) throws IOException {
    return !running.listWalReceiverPids().isEmpty()
        || new DataDirectory(running.dataDir())
            .readAutoConf()
            .getValue(OwnedSettings.RESTORE_COMMAND)
            .filter(command -> !command.isBlank())
            .isPresent();
  }

  /** A startup process that waits for WAL reads files too, so its I/O is the last choice. */
  private static String readReplayPosition(ObservedServer server, Postmaster running)
      throws IOException {
    if (server instanceof ObservedServer.Standby standby) {
      return standby.replayed().toString();
    }
    Optional<String> segment = running.findReplayedSegment();
    return segment.isEmpty() && running.isStarting()
        ? readIoProgress(running, "startup")
        : segment.orElse("");
  }

  private static String readIoProgress(Postmaster running, String title) throws IOException {
    return RunningProcesses.listChildrenOf(
            running.pid(), child -> Postmaster.isOfKind(child, title))
        .stream()
        .map(ServerProcesses::readIoProgress)
        .collect(Collectors.joining());
  }
}
