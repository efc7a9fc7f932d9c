package dev.primacy.consensus.storage;

import dev.primacy.os.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;

/**
 * Stores one member's snapshots on disk. A snapshot is used only if it is complete and its checksum
 * is right.
 */
public final class SnapshotFiles {

  private static final Pattern FIRST_SEGMENT = Pattern.compile("log_(0-\\d+|inprogress_0)");

  private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();

  // While there is no snapshot, the storage lists its directory each time it is asked for the
  // latest one. It then throws if another thread stores the first snapshot meanwhile.
  private volatile @Nullable SingleFileSnapshotInfo latest;

  public void init(RaftStorage raftStorage) throws IOException {
    storage.init(raftStorage);
    latest = storage.getLatestSnapshot();
  }

  public void write(TermIndex last, byte[] snapshot) throws IOException {
    File file = storage.getSnapshotFile(last.getTerm(), last.getIndex());
    // The checksum comes first, so that a crash or a full disk leaves no snapshot without one.
    MD5Hash md5 = MD5Hash.newInstance(MD5FileUtil.newMD5().digest(snapshot));
    MD5FileUtil.saveMD5File(file, md5);
    try {
      // Ratis deletes the older log next, so both new files must be on disk under their names.
      DurableFiles.write(file.toPath(), snapshot);
    } catch (IOException e) {
      // Ratis tries again after each entry, with a new name, and cleans up only after a success.
      if (Files.notExists(file.toPath())) {
        Files.deleteIfExists(MD5FileUtil.getDigestFileForFile(file).toPath());
      }
      throw e;
    }
    latest =
        storage.updateLatestSnapshot(
            new SingleFileSnapshotInfo(new FileInfo(file.toPath(), md5), last));
  }

  public byte[] read(SingleFileSnapshotInfo snapshot) throws IOException {
    Path file = snapshot.getFile().getPath();
    // Ratis also returns a file without a checksum if it has no other, and it does not verify
    // checksums.
    if (!hasRightChecksum(file)) {
      throw new IOException(describeDamage(file));
    }
    return Files.readAllBytes(file);
  }

  /** Says why a member cannot start from the newest snapshot and the log in a group's directory. */
  static Optional<String> findDamage(Path group) throws IOException {
    Optional<Path> newest =
        RaftLogEndOnDisk.listFiles(group.resolve("sm")).stream()
            .filter(file -> RaftLogEndOnDisk.SNAPSHOT.matcher(file.toFile().getName()).matches())
            .max(Comparator.comparingLong(SnapshotFiles::parseIndex));
    if (newest.isPresent()) {
      return hasRightChecksum(newest.get())
          ? Optional.empty()
          : newest.map(SnapshotFiles::describeDamage);
    }
    // Ratis moves the old snapshots away before it installs a leader's, and may crash in between.
    List<String> segments =
        DurableFiles.listNames(group.resolve("current"), name -> name.startsWith("log_"));
    return segments.isEmpty() || segments.stream().anyMatch(FIRST_SEGMENT.asMatchPredicate())
        ? Optional.empty()
        : Optional.of(group + " has neither a snapshot nor the beginning of the Raft log");
  }

  private static long parseIndex(Path snapshot) {
    return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(snapshot.toFile()).getIndex();
  }

  /** Throws if a file cannot be read, because wrong permissions, for example, are no damage. */
  static boolean hasRightChecksum(Path snapshot) throws IOException {
    File file = snapshot.toFile();
    String line = MD5FileUtil.computeMd5ForFile(file) + " *" + file.getName();
    return DurableFiles.read(MD5FileUtil.getDigestFileForFile(file).toPath())
        .filter(stored -> stored.strip().equals(line))
        .isPresent();
  }

  private static String describeDamage(Path snapshot) {
    return "the snapshot " + snapshot + " is damaged: its checksum is missing or wrong";
  }

  /** Returns the newest known snapshot, without a look at the disk. Any thread may call this. */
  public @Nullable SingleFileSnapshotInfo latest() {
    return latest;
  }

  /** Looks for snapshots on disk again, after Ratis has stored one that a leader sent. */
  public @Nullable SingleFileSnapshotInfo reloadLatest() {
    latest = storage.loadLatestSnapshot();
    return latest;
  }

  public SimpleStateMachineStorage storage() {
    return storage;
  }
}
