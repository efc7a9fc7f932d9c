package dev.primacy.monitor.speed;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.node.VolumeSample;
import dev.primacy.core.upkeep.AgentMode;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.gate.ChangeGate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Times one small synced write a second on each of PostgreSQL's file systems. Any thread may call
 * it, and no call waits for a disk.
 *
 * <p>It leaves the volumes alone while the node is only observed, or is paused with its server
 * stopped. It keeps files open only while the server runs.
 */
public final class VolumeWatch implements AutoCloseable {
  private static final int TICKS_PER_WRITE = 3;
  private static final Duration TICK = Duration.ofSeconds(1).dividedBy(TICKS_PER_WRITE);
  private static final Duration BETWEEN_SEARCHES = Duration.ofSeconds(3);

  private final Supplier<List<Disk>> listVolumes;
  private final ChangeGate gate;
  private final BackgroundTask ticks = BackgroundTask.createCritical("volume-watch");
  private final BackgroundTask searches = BackgroundTask.create("volume-search");

  // All guarded by this.
  private final Map<String, VolumeProbe> probes = new LinkedHashMap<>();
  private boolean isServerRunning;
  private long tickCount;

  /**
   * @param listVolumes finds the file systems; it may hang, or leave out one that has failed
   */
  public VolumeWatch(Supplier<List<Disk>> listVolumes, ChangeGate gate) {
    this.listVolumes = listVolumes;
    this.gate = gate;
  }

  /** Begins to watch. The listener gets the samples three times a second, and must not block. */
  public void start(Consumer<List<VolumeSample>> listener) {
    ticks.repeat(
        Duration.ZERO,
        TICK,
        () -> {
          tick();
          listener.accept(sample());
        });
  }

  /** Returns the newest measurements of each file system. */
  public synchronized List<VolumeSample> sample() {
    return probes.values().stream().map(VolumeProbe::sample).toList();
  }

  /** Says whether a postmaster runs, which keeps its volumes from being unmounted anyway. */
  public synchronized void setServerRunning(boolean runs) {
    if (isServerRunning && !runs) {
      probes.values().forEach(VolumeProbe::releaseFile);
    }
    isServerRunning = runs;
  }

  private boolean isActive() {
    return !ticks.isShutDown()
        && (gate.mode() == AgentMode.MANAGED
            || (gate.mode() == AgentMode.PAUSED && isServerRunning));
  }

  private synchronized void tick() {
    if (!isActive()) {
      stopProbes();
      return;
    }
    searches.start(BETWEEN_SEARCHES, () -> setVolumes(listVolumes.get()));
    probes.values().removeIf(VolumeProbe::isStopped);
    probes.values().forEach(VolumeProbe::advance);
    if (++tickCount % TICKS_PER_WRITE == 0) {
      probes.values().forEach(probe -> probe.startWrite(isServerRunning));
    }
  }

  private synchronized void setVolumes(List<Disk> found) {
    if (isActive()) {
      Map<String, String> contents = new LinkedHashMap<>();
      found.forEach(disk -> contents.put(disk.getPath(), disk.getContent()));
      contents.forEach((path, content) ->
          probes.computeIfAbsent(path, _ -> new VolumeProbe(Path.of(path), content, gate)));
      probes.forEach((path, probe) -> probe.setContent(Optional.ofNullable(contents.get(path))));
    }
  }

  private void stopProbes() {
    probes.values().forEach(VolumeProbe::stop);
    probes.clear();
  }

  @Override
  public synchronized void close() {
    ticks.cancel();
    stopProbes();
  }
}
