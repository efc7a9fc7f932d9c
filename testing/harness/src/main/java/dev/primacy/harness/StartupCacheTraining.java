package dev.primacy.harness;

import dev.primacy.api.PriorityCaller;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.RestartableProcess;
import dev.primacy.localcluster.StagedProgram;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DurableFiles;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs a failover and a switchover in a small local cluster, to create the JVM's start-up caches.
 * One manager and one agent save the classes that they loaded and linked in a cache beside the
 * jars. The tests start hundreds of processes, and these caches shorten each start. An installation
 * has none, for the reasons that the launcher gives.
 */
public final class StartupCacheTraining extends LocalCluster {

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration SAVE_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);
  private static final String MANAGER = "manager";
  private static final String AGENT = "agent";
  private static final String LEARNT = "learnt.aot";

  private final Consumer<String> progress;

  private StartupCacheTraining(LocalClusterLayout.Spec spec, Consumer<String> progress) {
    super(
        spec,
        Optional.empty(),
        (_, directory) -> "-XX:AOTCacheOutput=" + directory.resolve(LEARNT));
    this.progress = progress;
  }

  /** Returns the start-up caches of managers and agents in a directory of jars. */
  public static List<Path> listCacheFiles(Path home) {
    return List.of(cacheFile(home, MANAGER), cacheFile(home, AGENT));
  }

  /** The name contains the Java version, because a JVM can use only its own caches. */
  private static Path cacheFile(Path home, String role) {
    String version =
        Runtime.version().version().stream().map(String::valueOf).collect(Collectors.joining("."));
    return home.resolve("%s-%s.aot".formatted(role, version));
  }

  /** Whether the caches are newer than the jars. */
  public static boolean isDone() {
    return listCacheFiles(StagedProgram.findJarDirectory()).stream()
        .allMatch(cache -> StagedProgram.classPath().stream().allMatch(jar -> isNewer(cache, jar)));
  }

  /** Whether the caller asks for the caches. The tests do; a benchmark measures what users get. */
  public static boolean isWanted() {
    return "on".equals(System.getenv("PRIMACY_CACHE"));
  }

  /** Whether managers and agents that this process starts use the caches. */
  public static boolean isInUse() {
    return isWanted() && isDone();
  }

  private static boolean isNewer(Path cache, Path jar) {
    try {
      return Files.exists(cache)
          && Files.getLastModifiedTime(cache).compareTo(Files.getLastModifiedTime(jar)) >= 0;
    } catch (IOException e) {
      return false; // the files are just being removed
    }
  }

  /** Returns the JVM option for a process of a cluster; empty if it uses no cache. */
  static String formatJvmOption(Path cluster, String role) {
    return isInUse() ? "-XX:AOTCache=" + cacheFile(cluster.resolve("program/lib"), role) : "";
  }

  /** Copies the caches to where {@link #formatJvmOption} expects them, if they are in use. */
  static void copyTo(Path cluster) throws IOException {
    if (isInUse()) {
      for (Path cache : listCacheFiles(StagedProgram.findJarDirectory())) {
        Files.copy(cache, cluster.resolve("program/lib").resolve(cache.getFileName()));
      }
    }
  }

  /** Creates both caches, which takes about a minute. Only a failure leaves other files. */
  public static void run(LocalClusterLayout.Spec spec, Consumer<String> progress)
      throws SQLException {
    StartupCacheTraining cluster = new StartupCacheTraining(spec, progress);
    try (cluster) {
      cluster.writeFiles(PrivateCa::createAndIssue);
      Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(cluster::close));
      progress.accept("the files are in " + spec.directory());
      cluster.startManagers(progress);
      cluster.startNodes(Map.of(), progress);
      cluster.awaitSteady(READY_TIMEOUT, progress);
      cluster.createApplicationDatabase();
      try (ChaosWriter _ = ChaosWriter.start(cluster.connectionString(), WRITE_INTERVAL)) {
        cluster.train();
      }
    }
    cluster.removeFiles();
  }

  /** Kills the processes, because each would take long to save a cache that is not needed. */
  @Override
  public void close() {
    processes().managers().forEach(RestartableProcess::kill);
    processes().agents().forEach(RestartableProcess::kill);
    super.close();
  }

  private void train() {
    PlannedManager leader = awaitLeader();
    ManagedChannel subscriber = subscribe(leader.api());
    PlannedNode successor;
    try {
      successor = failOver();
      switchOver();
    } finally {
      subscriber.shutdownNow();
    }
    changeLeader(leader.id());
    progress.accept("saving the start-up caches");
    RestartableProcess manager = processes().manager(leader.id());
    RestartableProcess agent = processes().agent(successor.id());
    // A JVM writes its cache when it ends. That takes long, so both do it at the same time.
    manager.terminate();
    agent.terminate();
    awaitAndInstallCache(MANAGER, manager, leader.directory());
    awaitAndInstallCache(AGENT, agent, successor.directory());
  }

  /** Gives the manager a subscriber, so that the cache also covers sending a new primary. */
  private ManagedChannel subscribe(Address manager) {
    ChannelCredentials credentials =
        PriorityCaller.createChannelCredentials(plan().openOperatorCertificate());
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(manager.host(), manager.port(), credentials).build();
    TopologyServiceGrpc.newStub(channel)
        .watch(WatchTopologyRequest.getDefaultInstance(), new IgnoredAnswers());
    return channel;
  }

  private static final class IgnoredAnswers implements StreamObserver<WatchTopologyResponse> {
    @Override
    public void onNext(WatchTopologyResponse message) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  private PlannedManager awaitLeader() {
    ManagerId leader =
        LocalCluster.findLeader(
                await(
                    "the managers to elect a leader",
                    STEP_TIMEOUT,
                    s -> LocalCluster.findLeader(s).isPresent()))
            .orElseThrow();
    return plan().managers().stream()
        .filter(manager -> manager.id().equals(leader))
        .findFirst()
        .orElseThrow();
  }

  /** Kills the primary, and returns the node that was promoted. */
  private PlannedNode failOver() {
    NodeId old = findPrimary();
    progress.accept("killing the primary, " + old);
    var _ = server(old).kill();
    return plan().node(awaitSuccessor(old));
  }

  private void switchOver() {
    NodeId old = findPrimary();
    NodeId next =
        plan().nodes().stream()
            .map(PlannedNode::id)
            .filter(node -> !node.equals(old))
            .findFirst()
            .orElseThrow();
    progress.accept("moving the primary to " + next);
    startSwitchover(next);
    var _ = awaitSuccessor(old);
  }

  private NodeId awaitSuccessor(NodeId old) {
    var _ =
        await(
            "a new primary instead of " + old,
            STEP_TIMEOUT,
            s -> isReplaced(s.getClusters(0), old.name()));
    awaitSteady(READY_TIMEOUT, progress);
    return findPrimary();
  }

  private static boolean isReplaced(ClusterStatus status, String old) {
    return !status.getPrimary().isEmpty() && !status.getPrimary().equals(old);
  }

  /** Makes another manager leader, so that the cache also covers the work of a follower. */
  private void changeLeader(ManagerId leader) {
    progress.accept("freezing the leading manager, so that another one becomes leader");
    replaceLeader(leader);
  }

  /** Waits until a process has ended, and installs the cache that it has written. */
  private void awaitAndInstallCache(String role, RestartableProcess child, Path directory) {
    Path learnt = directory.resolve(LEARNT);
    Path target = cacheFile(StagedProgram.findJarDirectory(), role);
    try {
      if (!child.awaitEnd(SAVE_TIMEOUT)
          || !Files.isRegularFile(learnt, LinkOption.NOFOLLOW_LINKS)) {
        throw new CommandFailure(
            Exit.FAILED, "the " + role + " saved no start-up cache; its log says why");
      }
      install(learnt, target);
      progress.accept("saved " + target);
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot save %s: %s".formatted(target, e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(Exit.FAILED, "interrupted");
    }
  }

  /**
   * Moves the complete file into place at once. All users may read it, as the daemons' user must.
   */
  private static void install(Path learnt, Path target) throws IOException {
    try (InputStream cache = Files.newInputStream(learnt, LinkOption.NOFOLLOW_LINKS)) {
      DurableFiles.write(target, cache, PosixFilePermissions.fromString("rw-r--r--"));
    }
  }
}
