package dev.primacy.consensus.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SnapshotFilesTest {

  @TempDir private Path directory;

  @Test
  void onlyAReloadLooksForSnapshotsOnDisk() throws IOException {
    try (RaftStorage storage =
        RaftStorage.newBuilder()
            .setDirectory(directory.toFile())
            .setOption(RaftStorage.StartupOption.FORMAT)
            .setStorageFreeSpaceMin(SizeInBytes.ZERO)
            .build()) {
      storage.initialize();
      SnapshotFiles reader = new SnapshotFiles();
      SnapshotFiles writer = new SnapshotFiles();
      reader.init(storage);
      writer.init(storage);

      writer.write(TermIndex.valueOf(1, 7), new byte[] {1});

      assertThat(writer.latest()).isNotNull();
      assertThat(reader.latest()).isNull();
      assertThat(reader.reloadLatest()).isNotNull().isSameAs(reader.latest());
    }
  }
}
