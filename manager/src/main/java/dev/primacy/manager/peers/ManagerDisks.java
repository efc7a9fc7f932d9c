package dev.primacy.manager.peers;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows the free space under each manager's data directory. It keeps the last answer of the others,
 * because a manager exits when it cannot write its log.
 */
public final class ManagerDisks {

  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Map<ManagerId, Disk> disks = new ConcurrentHashMap<>();
  // In the background, so that a disk that hangs holds up no answer.
  private final BackgroundTask task = BackgroundTask.create("disk-space");

  ManagerDisks(ManagerSettings own) {
    task.repeat(
        Duration.ZERO,
        INTERVAL,
        () ->
            DiskSpace.measureDataDirectory(own.dataDir())
                .ifPresent(disk -> record(own.id(), disk)));
  }

  void record(ManagerId manager, Disk disk) {
    disks.put(manager, disk);
  }

  public Optional<Disk> find(ManagerId manager) {
    return Optional.ofNullable(disks.get(manager));
  }

  void close() {
    task.cancel();
  }
}
