package dev.primacy.manager.control;

import dev.primacy.api.v1.HighWaterMark;
import dev.primacy.api.v1.HighWaterMarks;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.wire.ReportMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which a manager saves the nodes' high-water marks.
 *
 * <p>If all hosts lose power, and one returns with an older copy of its disk, nothing on that host
 * shows it. With this file the managers still notice.
 *
 * <p>A missing, damaged or outdated file only means that fewer such copies are noticed. So the
 * manager works without it.
 */
public final class HighWaterMarkFile implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(HighWaterMarkFile.class);

  private static final long EVERY_SECONDS = 10;

  private final Path file;
  private final String group;
  private final BackgroundTask task = BackgroundTask.create("high-water-marks");
  private HighWaterMarks saved = HighWaterMarks.getDefaultInstance();
  private boolean failing;

  /**
   * @param directory the manager's own directory
   * @param group the Raft group to which the manager belongs
   */
  public HighWaterMarkFile(Path directory, String group) {
    file = directory.resolve("nodes");
    this.group = group;
  }

  /** Returns what was saved last; nothing if the file is missing, damaged or of another group. */
  public SortedMap<ClusterId, SortedMap<NodeId, NodeHighWaterMark>> load() {
    SortedMap<ClusterId, SortedMap<NodeId, NodeHighWaterMark>> marks = new TreeMap<>();
    try {
      HighWaterMarks found = HighWaterMarks.parseFrom(Files.readAllBytes(file));
      if (!found.getGroup().equals(group)) {
        return Collections.emptySortedMap();
      }
      for (HighWaterMark each : found.getNodesList()) {
        marks
            .computeIfAbsent(new ClusterId(each.getCluster()), _ -> new TreeMap<>())
            .put(new NodeId(each.getNode()), ReportMapper.read(each));
      }
      return Collections.unmodifiableSortedMap(marks);
    } catch (NoSuchFileException e) {
      return Collections.emptySortedMap();
    } catch (IOException | IllegalArgumentException e) {
      LOGGER.warn("{} is damaged and will be replaced: {}", file, FailureText.describe(e));
      return Collections.emptySortedMap();
    }
  }

  /** Saves the newest values from now on, every 10 s if they have changed. */
  public void startSavingPeriodically(
      Supplier<SortedMap<ClusterId, ControlLoop.Snapshot>> snapshots) {
    task.repeat(
        Duration.ofSeconds(EVERY_SECONDS),
        Duration.ofSeconds(EVERY_SECONDS),
        () -> save(snapshots.get()));
  }

  /** Saves the values if they have changed. */
  void save(SortedMap<ClusterId, ControlLoop.Snapshot> snapshots) {
    HighWaterMarks.Builder marks = HighWaterMarks.newBuilder().setGroup(group);
    snapshots.forEach((cluster, snapshot) ->
        snapshot
            .view()
            .highWaterMarks()
            .forEach((node, mark) -> marks.addNodes(ReportMapper.write(cluster, node, mark))));
    HighWaterMarks next = marks.build();
    if (next.equals(saved)) {
      return;
    }
    try {
      DurableFiles.write(file, next.toByteArray());
      saved = next;
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOGGER.warn(
            "this manager cannot save the nodes' high-water marks, and goes on: {}",
            FailureText.describe(e));
      }
      failing = true;
    }
  }

  @Override
  public void close() {
    task.cancel();
  }
}
