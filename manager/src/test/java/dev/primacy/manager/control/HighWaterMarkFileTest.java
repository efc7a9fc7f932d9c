package dev.primacy.manager.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HighWaterMarkFileTest {

  @TempDir private Path directory;

  @Test
  void readsWhatWasSavedBeforeARestart() {
    ClusterView view = aCluster().withPrimary("a").withStandby("b").view();
    ClusterId cluster = view.state().id();
    try (HighWaterMarkFile file = new HighWaterMarkFile(directory, "g1")) {
      assertThat(file.load()).isEmpty();
      file.save(new TreeMap<>(Map.of(cluster, new Snapshot(view, Optional.empty()))));
    }
    try (HighWaterMarkFile file = new HighWaterMarkFile(directory, "g1")) {
      assertThat(view.highWaterMarks()).hasSize(2);
      assertThat(file.load()).isEqualTo(Map.of(cluster, view.highWaterMarks()));
    }
    // A cluster of the same name in a new group has other agents, whose log indexes begin from the
    // start.
    try (HighWaterMarkFile file = new HighWaterMarkFile(directory, "g2")) {
      assertThat(file.load()).isEmpty();
    }
  }

  @Test
  void worksWithoutADamagedFile() throws IOException {
    Files.writeString(directory.resolve("nodes"), "not a message");
    try (HighWaterMarkFile file = new HighWaterMarkFile(directory, "g1")) {
      assertThat(file.load()).isEmpty();
    }
  }
}
