package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.backlog.UnarchivedWal;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.server.lifecycle.ServerStarter;
import dev.primacy.agent.server.lifecycle.ServerStopper;
import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.Disk;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.id.Address;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a rebuild that has run out of space wait until somebody frees some, or until the primary has
 * fetched this node's {@link UnarchivedWal}. The primary reads that by SQL, so the server runs
 * meanwhile if it has data.
 */
final class DiskSpaceWait {

  private static final Logger LOGGER = LoggerFactory.getLogger(DiskSpaceWait.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int WAIT_PER_ATTEMPT_TIME = 10;

  private final LocalInstance instance;
  private final IncarnationObservations observations;
  private final Consumer<Copying> progress;
  private final RewindAttempts rewinds;
  private final UnarchivedWal unarchived;
  private Optional<Shortage> shortage = Optional.empty();

  /** The state at the end of an attempt. Space may be freed before the next one begins to wait. */
  private record Shortage(
      long token,
      Duration lasted,
      long freeBytes,
      boolean isDeletionRequested,
      ClusterConfiguration cluster) {}

  enum Method {
    REWIND,
    CLONE
  }

  DiskSpaceWait(
      LocalInstance instance,
      IncarnationObservations observations,
      Consumer<Copying> progress,
      RewindAttempts rewinds) {
    this.rewinds = rewinds;
    this.instance = instance;
    this.observations = observations;
    this.progress = progress;
    this.unarchived = new UnarchivedWal(instance);
  }

  /** Runs one attempt of a rebuild. It waits first if the last one has failed for lack of space. */
  EffectOutcome run(
      Method method,
      long token,
      Optional<Address> source,
      Deadline deadline,
      EffectOutcome.Attempt attempt)
      throws IOException, SQLException {
    if (shortage.filter(last -> last.token() == token).isPresent()) {
      awaitSpace(method, unarchived.isEmpty() ? Optional.empty() : source, deadline);
    }
    shortage = Optional.empty();

    long began = System.nanoTime();
    EffectOutcome outcome;
    try {
      outcome = attempt.run();
    } catch (NoSpaceException e) {
      outcome = EffectOutcome.failed(FailureText.describe(e), e);
    }
    if (!(outcome instanceof EffectOutcome.Failed failed) || !RewindAttempts.lacksSpace(failed)) {
      unarchived.resetCommitTimeout();
      return outcome;
    }

    shortage =
        Optional.of(
            new Shortage(
                token,
                Duration.ofNanos(System.nanoTime() - began),
                measureFreeBytes(),
                isDeletionRequested(),
                instance.config().cluster()));
    if (unarchived.isEmpty()) {
      unarchived.resetCommitTimeout();
      return method == Method.REWIND
          ? failed
          : new EffectOutcome.Failed(
              failed.reason()
                  + "; the rebuild waits for space, and continues when you have freed some or enlarged the disk",
              failed.cause());
    }

    String lastResort =
        isWalDiskTheObstacle(method)
            ? "; or, to accept a hole in the archive, type on its host: rm -r "
                + unarchived.directory()
            : "";
    return new EffectOutcome.Failed(
        "%s; this node keeps %s, until the primary has fetched them, so repair the archive%s"
            .formatted(failed.reason(), unarchived.describe(), lastResort),
        failed.cause());
  }

  /**
   * @param source empty unless this node keeps WAL for it
   */
  private void awaitSpace(Method method, Optional<Address> source, Deadline deadline)
      throws IOException, SQLException {
    Duration usual = instance.config().times().stallTimeout();
    Duration wait =
        method == Method.CLONE ? computeCloneWait(shortage.orElseThrow().lasted(), usual) : usual;
    // A copy may fill the disk, and free it again when it fails.
    boolean isDiskFull =
        method == Method.CLONE
            && (wait.compareTo(usual) > 0
                || DiskSpace.measure(instance.config()).stream().anyMatch(DiskSpace::isLow));
    if (source.isEmpty() && !isDiskFull) {
      return;
    }

    progress.accept(
        CopyProgress.ofPhase(
            "waiting for disk space"
                + (source.isEmpty() ? "" : ", while the primary fetches unarchived WAL")));
    boolean starts =
        source.isPresent()
            && hasData()
            && instance.hasEnded()
            && !new StandbyMarkerFile(instance.directory()).hasDiverged();
    if (starts) { // it goes on starting after this time
      EffectOutcome _ =
          new ServerStarter(instance, observations).startDetached(deadline.limitTo(INTERVAL));
    }

    // A repair such as a higher quota does not show as free space.
    Deadline limit = deadline.limitTo(wait);
    boolean _ = instance.lock().runWithoutLock(() -> poll(method, source, limit));
    rewinds.endSpaceWait();
    if (starts && method == Method.CLONE) {
      EffectOutcome _ =
          new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
    }
  }

  /** These attempts are never given up, so long ones must not keep their source busy. */
  static Duration computeCloneWait(Duration lastAttempt, Duration usual) {
    return lastAttempt.compareTo(usual) > 0
        ? lastAttempt.multipliedBy(WAIT_PER_ATTEMPT_TIME)
        : usual;
  }

  /**
   * Each attempt costs the primary a checkpoint, so none begins while the primary still fetches.
   */
  private boolean poll(Method method, Optional<Address> source, Deadline limit) throws IOException {
    Shortage last = shortage.orElseThrow();

    while (limit.sleep(INTERVAL)) {
      boolean isFetching = source.isPresent() && makeRoom(method, source.get());
      if ((source.isPresent() && unarchived.isEmpty())
          || (isDeletionRequested() && !last.isDeletionRequested())
          || !instance.config().cluster().equals(last.cluster())
          || (!isFetching && measureFreeBytes() >= last.freeBytes() + RewindAttempts.FREED_BYTES)) {
        return true;
      }
    }
    return false;
  }

  private boolean makeRoom(Method method, Address source) throws IOException {
    try {
      boolean isFetching = unarchived.deleteFetched(source);
      if (isWalDiskTheObstacle(method)) {
        unarchived.discardIfCommitsWait(source);
      }
      return isFetching;
    } catch (SQLException e) {
      LOGGER.debug("cannot ask {} which WAL it still needs", source, e);
      return false;
    }
  }

  /** Whether the space of the WAL could let the rebuild go on. */
  private boolean isWalDiskTheObstacle(Method method) throws IOException {
    List<Disk> disks = DiskSpace.measure(instance.config());
    boolean isWalDiskLow =
        disks.stream().anyMatch(disk -> disk.getContent().contains("WAL") && DiskSpace.isLow(disk));
    if (!Files.getFileStore(instance.config().dataDir())
        .equals(Files.getFileStore(instance.directory().walDirectory()))) {
      return isWalDiskLow;
    }

    // A clone beside the old data needs their space, which delete-old-data frees without a loss.
    return !(method == Method.CLONE && hasData())
        && (isWalDiskLow || disks.stream().noneMatch(DiskSpace::isLow));
  }

  private long measureFreeBytes() {
    return DiskSpace.measure(instance.config()).stream().mapToLong(Disk::getFreeBytes).sum();
  }

  private boolean isDeletionRequested() {
    return Files.exists(instance.config().deleteOldDataSignalFile());
  }

  private boolean hasData() throws IOException {
    return instance.directory().inspectContents() instanceof DataDirectory.Contents.Data;
  }
}
