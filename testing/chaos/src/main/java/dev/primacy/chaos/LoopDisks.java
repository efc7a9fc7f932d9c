package dev.primacy.chaos;

import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * An ext4 file system of its own for the data of each node and manager, mounted from a file. It can
 * hang or fill up.
 */
public final class LoopDisks {

  /** A disk that hangs, until this is closed: reads go on, writes wait. */
  interface Hung extends AutoCloseable {
    @Override
    void close();
  }

  private static final long BYTES = 1L << 30; // a hole: what is not written takes no room
  private static final long BYTES_OF_A_PROCESS = 1L << 26;
  private static final Duration LIMIT = Duration.ofSeconds(30);
  // If the test ends early, the shell's input ends too, and the shell thaws the disk.
  private static final String FREEZE =
      "fsfreeze -f \"$1\" && echo frozen || exit; read -r end; fsfreeze -u \"$1\"";

  private final SortedMap<NodeId, Path> ofData = new TreeMap<>();
  private final SortedMap<NodeId, Path> ofAgents = new TreeMap<>();
  private final SortedMap<ManagerId, Path> ofManagers = new TreeMap<>();

  public void build(ChaosCluster cluster) throws IOException {
    for (PlannedNode node : cluster.plan().nodes()) {
      Path disk = Files.createDirectory(node.directory().resolve("disk"));
      ofData.put(node.id(), mounted(node.directory().resolve("image"), BYTES, disk));
      // The data is one level below: a rewind makes the new data beside the old.
      Path data = disk.resolve("data");
      Path config = node.directory().resolve("primacy.yaml");
      Files.writeString(
          config, Files.readString(config).replace(node.dataDir().toString(), data.toString()));
      Files.createSymbolicLink(node.dataDir(), data);
      Path state = node.directory().resolve("state");
      Path small = node.directory().resolve("small");
      ofAgents.put(node.id(), mounted(small, BYTES_OF_A_PROCESS, state));
    }
    for (PlannedManager manager : cluster.plan().managers()) {
      Path image = manager.directory().resolve("image");
      Path disk = Files.createDirectories(manager.dataDir());
      ofManagers.put(manager.id(), mounted(image, BYTES_OF_A_PROCESS, disk));
      Files.delete(disk.resolve("lost+found")); // a new manager wants an empty directory
    }
  }

  /** The mount gets the same owner as the directory above it. */
  private static Path mounted(Path image, long bytes, Path mount) throws IOException {
    mount(image, bytes, mount);
    Files.setOwner(mount, Files.getOwner(mount.resolveSibling(".")));
    Files.setPosixFilePermissions(mount, PosixFilePermissions.fromString("rwx------"));
    return mount;
  }

  private static void mount(Path image, long bytes, Path mount) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(bytes);
    }
    SetupCommand.require(List.of("mkfs.ext4", "-q", image.toString()), "");
    SetupCommand.require(List.of("mount", "-o", "loop", image.toString(), mount.toString()), "");
  }

  /** Makes the disk of PostgreSQL hang; what the agent writes lies elsewhere. */
  Hung hang(NodeId node) {
    return freeze(Optional.ofNullable(ofData.get(node)).orElseThrow());
  }

  /** Takes all space that PostgreSQL may use on its disk. */
  public ClusterUnderTest.Repair fill(NodeId node) {
    Path disk = Optional.ofNullable(ofData.get(node)).orElseThrow();
    String ballast = disk.resolve("ballast").toString();
    // The excess comes from root's reserve, so that deleting a few files frees nothing.
    long bytes = disk.toFile().getUsableSpace() + BYTES / 100;
    SetupCommand.require(List.of("fallocate", "--length", Long.toString(bytes), ballast), "");
    return () -> SetupCommand.require(List.of("rm", ballast), "");
  }

  Hung hangAgentToo(NodeId node) {
    Hung data = hang(node);
    Hung agent = freeze(Optional.ofNullable(ofAgents.get(node)).orElseThrow());
    return () -> {
      try (data) {
        agent.close();
      }
    };
  }

  Hung hangManager(ManagerId manager) {
    return freeze(Optional.ofNullable(ofManagers.get(manager)).orElseThrow());
  }

  private static Hung freeze(Path mount) {
    try {
      Process guard =
          new ProgramRunner(List.of("sh", "-c", FREEZE, "sh", mount.toString())).start();
      // Its only line; it comes, or the guard ends.
      if (!"frozen".equals(guard.inputReader().readLine())) {
        throw new IllegalStateException("cannot freeze a file system");
      }
      return () -> thaw(guard);
    } catch (IOException e) {
      throw new IllegalStateException("cannot freeze a file system", e);
    }
  }

  private static void thaw(Process guard) {
    try {
      guard.outputWriter().close();
      if (!guard.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS) || guard.exitValue() > 1) {
        throw new IllegalStateException("cannot thaw a file system");
      }
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("cannot thaw a file system", e);
    }
  }

  public void remove() {
    for (SortedMap<?, Path> mounts : List.of(ofManagers, ofAgents, ofData)) {
      mounts
          .values()
          .forEach(
              mount -> SetupCommand.require(List.of("umount", "--lazy", mount.toString()), ""));
      mounts.clear();
    }
  }
}
