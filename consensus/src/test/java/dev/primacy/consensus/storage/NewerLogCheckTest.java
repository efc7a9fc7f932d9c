package dev.primacy.consensus.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.Trees;
import dev.primacy.os.NewerStateException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NewerLogCheckTest {

  private static final CounterMachine NEWER = new CounterMachine(2, 0, 1);

  @TempDir private Path directory;

  @Test
  void refusesANewerEntryAndANewerSnapshotButNoDamage() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll(NEWER)) {
      Path root = group.directory("m1");
      group.add(5);
      NewerLogCheck.requireReadable(root, CounterMachine.RIGHT);

      group.add(5000);
      assertOnlyTheNewerVersionReads(root);

      var machine = group.division("m1").getStateMachine();
      machine.takeSnapshot();
      Path snapshot = machine.getLatestSnapshot().getFiles().getFirst().getPath();
      group.stopAll();
      Trees.delete(group.raftFiles("m1").resolve("current"));
      assertOnlyTheNewerVersionReads(root);

      Files.writeString(snapshot, "damaged");
      NewerLogCheck.requireReadable(root, CounterMachine.RIGHT);
    }
  }

  private static void assertOnlyTheNewerVersionReads(Path root) throws IOException {
    NewerLogCheck.requireReadable(root, NEWER);
    assertThatThrownBy(() -> NewerLogCheck.requireReadable(root, CounterMachine.RIGHT))
        .isInstanceOf(NewerStateException.class)
        .hasMessageContaining("needs feature level 2");
  }
}
