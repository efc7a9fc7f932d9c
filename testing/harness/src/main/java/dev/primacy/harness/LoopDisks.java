package dev.primacy.harness;

import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The {@link LoopDisk}s of a cluster's hosts: for PostgreSQL, for the agent and for the manager.
 */
public final class LoopDisks {

  /** A disk that hangs, until this is closed: reads go on, writes wait. */
  public interface Hung extends AutoCloseable {
    @Override
    void close();
  }

  /** How PostgreSQL's volumes differ from one disk without limits. */
  public enum Feature {
    /** Each has the usual limits, and can be made slower. */
    LIMITS,
    /** {@code pg_wal} has a volume of its own. */
    WAL_VOLUME
  }

  private static final long BYTES_OF_A_PROCESS = 1L << 26;

  private final long bytes;
  private final List<Feature> features;
  private final SortedMap<NodeId, List<LoopDisk>> ofPostgres = new TreeMap<>();
  private final SortedMap<NodeId, LoopDisk> ofAgents = new TreeMap<>();
  private final SortedMap<ManagerId, LoopDisk> ofManagers = new TreeMap<>();
  private final SortedMap<Integer, List<LoopDisk>> ofHosts = new TreeMap<>();

  public LoopDisks(Feature... features) {
    this(1L << 30, List.of(features));
  }

  /**
   * @param bytes the size of each of PostgreSQL's volumes
   */
  public LoopDisks(long bytes, List<Feature> features) {
    this.bytes = bytes;
    this.features = List.copyOf(features);
  }

  /** Puts a cluster that has not started yet on disks. */
  public void build(ChaosCluster cluster) throws IOException {
    for (PlannedNode node : cluster.plan().nodes()) {
      int host = cluster.host(node.id());
      addVolumes(host, node.id(), node.directory());
      String keys =
          "data_dir: \"%s\"".formatted(dataDirectory(node.id()))
              + findWalDirectory(node.id()).map("\n    wal_dir: \"%s\""::formatted).orElse("");
      Files.writeString(
          node.configFile(),
          Files.readString(node.configFile())
              .replace("data_dir: \"%s\"".formatted(node.dataDir()), keys));
      Files.createSymbolicLink(node.dataDir(), dataDirectory(node.id()));
      ofAgents.put(node.id(), add(host, node.stateDir(), BYTES_OF_A_PROCESS));
    }
    for (PlannedManager manager : cluster.plan().managers()) {
      int host = cluster.plan().managers().indexOf(manager);
      ofManagers.put(manager.id(), add(host, manager.dataDir(), BYTES_OF_A_PROCESS));
    }
  }

  /** Mounts PostgreSQL's volumes in a node's directory. */
  public void addVolumes(int host, NodeId node, Path directory) throws IOException {
    List<LoopDisk> volumes = new ArrayList<>(List.of(add(host, directory.resolve("disk"), bytes)));
    if (features.contains(Feature.WAL_VOLUME)) {
      volumes.add(add(host, directory.resolve("wal-disk"), bytes));
    }
    if (features.contains(Feature.LIMITS)) {
      volumes.forEach(LoopDisk::limit);
    }
    ofPostgres.put(node, List.copyOf(volumes));
  }

  /** Mounts a disk without limits, which loses power with its host. */
  public synchronized LoopDisk add(int host, Path mount, long size) throws IOException {
    LoopDisk disk = LoopDisk.create(mount, size);
    ofHosts.computeIfAbsent(host, _ -> new ArrayList<>()).add(disk);
    return disk;
  }

  private List<LoopDisk> volumes(NodeId node) {
    return Objects.requireNonNull(ofPostgres.get(node));
  }

  public LoopDisk dataVolume(NodeId node) {
    return volumes(node).getFirst();
  }

  /** Returns the data volume, unless the WAL has its own. */
  public LoopDisk walVolume(NodeId node) {
    return volumes(node).getLast();
  }

  /** The data is one level below the mount: a rewind makes the new data beside the old. */
  public Path dataDirectory(NodeId node) {
    return dataVolume(node).mount().resolve("data");
  }

  /** Returns the directory on the WAL's own volume, if there is one. */
  public Optional<Path> findWalDirectory(NodeId node) {
    return volumes(node).stream().skip(1).map(disk -> disk.mount().resolve("wal")).findFirst();
  }

  /** Makes the data volume hang; what the agent writes lies elsewhere. */
  public Hung hang(NodeId node) {
    return dataVolume(node).hang();
  }

  public Hung hangAgentToo(NodeId node) {
    Hung data = hang(node);
    Hung agent = Objects.requireNonNull(ofAgents.get(node)).hang();
    return () -> {
      try (data) {
        agent.close();
      }
    };
  }

  public Hung hangManager(ManagerId manager) {
    return Objects.requireNonNull(ofManagers.get(manager)).hang();
  }

  /** Takes all space that PostgreSQL may use on its volumes. */
  public Repair fill(NodeId node) {
    return Repair.ofAll(volumes(node).stream().map(LoopDisk::fill).toList());
  }

  /** Makes each of PostgreSQL's volumes slow. It needs {@link Feature#LIMITS}. */
  public Repair slowTo(NodeId node, int iops) {
    return Repair.ofAll(volumes(node).stream().map(disk -> disk.slowTo(iops)).toList());
  }

  /** Writes the dirty pages of PostgreSQL's volumes to their disks. */
  public void flush(NodeId node) {
    volumes(node).forEach(LoopDisk::flush);
  }

  /** Drops what was not flushed on all disks of a host whose processes were killed. */
  public synchronized void cutPower(int host) {
    LoopDisk.cutPower(Objects.requireNonNull(ofHosts.get(host)));
  }

  /** Makes what the caller has changed on a host's disks survive a power loss. */
  public synchronized void flush(int host) {
    Objects.requireNonNull(ofHosts.get(host)).forEach(LoopDisk::flush);
  }

  /** Ends all hangs and limits, so that the cluster can stop. */
  public synchronized void release() {
    ofHosts.values().forEach(disks -> disks.forEach(LoopDisk::release));
  }

  /**
   * Unmounts all disks, whose images stay. PostgreSQL's logs are copied out first. It may be called
   * twice.
   */
  public synchronized void remove() {
    for (LoopDisk state : ofAgents.values()) {
      SetupCommand.require(
          List.of(
              "sh",
              "-c",
              "cd \"$1\" && cp postgresql.log* ..; true",
              "sh",
              state.mount().toString()),
          "");
    }
    ofAgents.clear();
    List<LoopDisk> all = ofHosts.values().stream().flatMap(List::stream).toList();
    ofHosts.clear();
    all.forEach(LoopDisk::remove);
  }
}
