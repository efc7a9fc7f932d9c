package dev.primacy.consensus.storage;

import dev.primacy.os.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * Stores one member's snapshots on disk. A snapshot is used only if it is complete and its checksum
 * is right.
 */
public final class SnapshotFiles {

  private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();

  public void init(RaftStorage raftStorage) throws IOException {
    storage.init(raftStorage);
  }

  public void write(TermIndex last, byte[] snapshot) throws IOException {
    File file = storage.getSnapshotFile(last.getTerm(), last.getIndex());
    try (AtomicFileOutputStream out = new AtomicFileOutputStream(file)) {
      out.write(snapshot);
    }
    MD5Hash md5 = MD5FileUtil.computeAndSaveMd5ForFile(file);
    // Ratis deletes the older log next, so both new files must be on disk under their names.
    DurableFiles.syncDirectory(DurableFiles.parentOf(file.toPath()));
    storage.updateLatestSnapshot(
        new SingleFileSnapshotInfo(new FileInfo(file.toPath(), md5), last));
  }

  public byte[] read(SingleFileSnapshotInfo snapshot) throws IOException {
    Path file = snapshot.getFile().getPath();
    // Ratis also returns a file without a checksum if it has no other, and it does not verify
    // checksums.
    MD5Hash stored = snapshot.getFile().getFileDigest();
    if (!MD5FileUtil.computeMd5ForFile(file.toFile()).equals(stored)) {
      throw new IOException("snapshot " + file + " is damaged: its checksum is missing or wrong");
    }
    return Files.readAllBytes(file);
  }

  public @Nullable SingleFileSnapshotInfo latest() {
    return storage.getLatestSnapshot();
  }

  /** Looks for snapshots on disk again, after Ratis has stored one that a leader sent. */
  public @Nullable SingleFileSnapshotInfo reloadLatest() {
    return storage.loadLatestSnapshot();
  }

  public SimpleStateMachineStorage storage() {
    return storage;
  }
}
