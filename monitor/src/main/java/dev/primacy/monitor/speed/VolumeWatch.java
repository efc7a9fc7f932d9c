package dev.primacy.monitor.speed;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.linux.MountPoints;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
  private static final Duration TICK_INTERVAL = Duration.ofSeconds(1).dividedBy(TICKS_PER_WRITE);
  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(3);

  /** Lists where PostgreSQL's directories lead, without touching a tablespace. */
  public interface Directories {
    Set<Path> list() throws IOException;
  }

  private final Supplier<List<Disk>> listVolumes;
  private final Directories directories;
  private final ChangeGate gate;
  private final BackgroundTask ticks = BackgroundTask.createCritical("volume-watch");
  private final BackgroundTask layouts = BackgroundTask.create("volume-layout");

  // Only the task layouts uses these.
  private Map<VolumeProbe, List<String>> knownMounts = Map.of();
  private Set<Path> knownDirectories = Set.of();

  // All guarded by this.
  private final Map<String, VolumeProbe> probes = new LinkedHashMap<>();
  private BackgroundTask searches = BackgroundTask.create("volume-search");
  private boolean isServerRunning;
  private long tickCount;

  /**
   * @param listVolumes finds the file systems; it may hang, or leave out one that has failed
   */
  public VolumeWatch(Supplier<List<Disk>> listVolumes, Directories directories, ChangeGate gate) {
    this.directories = directories;
    this.listVolumes = listVolumes;
    this.gate = gate;
  }

  /** Begins to watch. The listener gets the samples three times a second, and must not block. */
  public void start(Consumer<List<VolumeSample>> listener) {
    ticks.repeat(
        Duration.ZERO,
        TICK_INTERVAL,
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
    searches.start(SEARCH_INTERVAL, () -> setVolumes(listVolumes.get()));
    layouts.start(SEARCH_INTERVAL, this::followLayout);
    probes.values().removeIf(VolumeProbe::isStopped);
    probes.values().forEach(VolumeProbe::advance);
    if (++tickCount % TICKS_PER_WRITE == 0) {
      probes.values().forEach(probe -> probe.startWrite(isServerRunning));
    }
  }

  /**
   * Forgets a volume that an operator has dropped, linked elsewhere or unmounted, even if it hangs.
   */
  private void followLayout() throws IOException {
    Set<Path> linked = listDirectories();
    boolean isRelinked = !linked.containsAll(knownDirectories);
    Map<VolumeProbe, List<String>> mounts = new HashMap<>();
    for (VolumeProbe probe : listProbes()) {
      Path path = Path.of(probe.sample().path());
      List<String> mounted = MountPoints.identifyMountsOf(path);
      mounts.put(probe, mounted);
      probe.refreshDevice();
      if (!knownMounts.getOrDefault(probe, mounted).equals(mounted)
          || (isRelinked && !linked.contains(path))) {
        forget(probe);
      }
    }
    knownMounts = mounts;
    knownDirectories = linked;
  }

  private Set<Path> listDirectories() {
    try {
      return directories.list();
    } catch (IOException | NumberFormatException e) {
      return knownDirectories; // the data are being rebuilt, or the observation reports the damage
    }
  }

  private synchronized List<VolumeProbe> listProbes() {
    return List.copyOf(probes.values());
  }

  private synchronized void forget(VolumeProbe probe) {
    probe.stop();
    searches.shutDown(); // it may hang on that volume for ever
    searches = BackgroundTask.create("volume-search");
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
