package dev.primacy.localcluster;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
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
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a failover and a switchover in a small local cluster, to create the JVM's start-up caches.
 * One manager and one agent save the classes that they loaded and linked in a cache beside the
 * jars. With these caches, the first failover of processes that start later takes about half the
 * time (docs/design/decisions/0017).
 */
public final class StartupCacheTraining {

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration SAVE_TIMEOUT = Duration.ofMinutes(2);
  private static final int NODES = 3;
  private static final String MANAGER = "manager";
  private static final String AGENT = "agent";

  private final LocalCluster cluster;
  private final Path home;
  private final Consumer<String> progress;

  private StartupCacheTraining(LocalCluster cluster, Path home, Consumer<String> progress) {
    this.cluster = cluster;
    this.home = home;
    this.progress = progress;
  }

  /** Returns the start-up caches of managers and agents, where the launcher looks for them. */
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

  /** Whether the caller allows processes that this one starts to use the caches. */
  public static boolean isWanted() {
    return !"off".equals(System.getenv("PRIMACY_CACHE"));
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

  /** Whether the caller may write beside the jars. */
  public static boolean isPossible() {
    return Files.isWritable(StagedProgram.findJarDirectory());
  }

  /**
   * Creates both caches, which takes about a minute. All other files are removed.
   *
   * @param directory chooses a new or empty directory for the cluster
   * @param binDir the directory of PostgreSQL's binaries
   * @param user the user that runs the cluster
   */
  public static void run(
      PlaygroundDiscoveryDirectory markers,
      Supplier<Path> directory,
      Path binDir,
      OsUser user,
      Consumer<String> progress) {
    Path home = StagedProgram.findJarDirectory();
    if (!isPossible()) {
      throw new CommandFailure(
          Exit.FAILED,
          "cannot write to %s; run this command as the owner of that directory".formatted(home));
    }
    Playground playground = Playground.forCacheTraining(markers);
    Runtime.getRuntime()
        .addShutdownHook(Thread.ofPlatform().unstarted(() -> playground.stop(progress)));
    try {
      LocalCluster cluster =
          playground.prepare(
              () -> new LocalClusterLayout.Spec(directory.get(), binDir, user, NODES, false));
      progress.accept("the files are in " + cluster.plan().directory());
      var _ = playground.start(cluster, progress);
      new StartupCacheTraining(cluster, home, progress).run();
    } catch (CommandFailure e) {
      if (playground.isStopping()) {
        throw new CommandFailure(Exit.FAILED, "stopped before the start-up caches were complete");
      }
      playground.keepLogsAfterFailure();
      throw e;
    } finally {
      playground.stop(progress);
    }
  }

  private void run() {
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
    RestartableProcess manager = cluster.processes().manager(leader.id());
    RestartableProcess agent = cluster.processes().agent(successor.id());
    // A JVM writes its cache when it ends. That takes long, so both do it at the same time.
    manager.terminate();
    agent.terminate();
    awaitAndInstallCache(MANAGER, manager, leader.directory());
    awaitAndInstallCache(AGENT, agent, successor.directory());
  }

  /** Gives the manager a subscriber, so that the cache also covers sending a new primary. */
  private ManagedChannel subscribe(Address manager) {
    ChannelCredentials credentials =
        ConnectionSecurity.createChannelCredentials(cluster.plan().openOperatorCertificate());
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
                cluster.await(
                    "the managers to elect a leader",
                    STEP_TIMEOUT,
                    s -> LocalCluster.findLeader(s).isPresent()))
            .orElseThrow();
    return cluster.plan().managers().stream()
        .filter(manager -> manager.id().equals(leader))
        .findFirst()
        .orElseThrow();
  }

  /** Kills the primary, and returns the node that was promoted. */
  private PlannedNode failOver() {
    NodeId old = cluster.findPrimary();
    progress.accept("killing the primary, " + old);
    var _ = cluster.server(old).kill();
    return cluster.plan().node(awaitSuccessor(old));
  }

  private void switchOver() {
    NodeId old = cluster.findPrimary();
    NodeId next =
        cluster.plan().nodes().stream()
            .map(PlannedNode::id)
            .filter(node -> !node.equals(old))
            .findFirst()
            .orElseThrow();
    progress.accept("moving the primary to " + next);
    cluster.startSwitchover(next);
    var _ = awaitSuccessor(old);
  }

  private NodeId awaitSuccessor(NodeId old) {
    var _ =
        cluster.await(
            "a new primary instead of " + old,
            STEP_TIMEOUT,
            s -> isReplaced(s.getClusters(0), old.name()));
    cluster.awaitSteady(READY_TIMEOUT, progress);
    return cluster.findPrimary();
  }

  private static boolean isReplaced(ClusterStatus status, String old) {
    return !status.getPrimary().isEmpty() && !status.getPrimary().equals(old);
  }

  /** Makes another manager leader, so that the cache also covers the work of a follower. */
  private void changeLeader(ManagerId leader) {
    progress.accept("freezing the leading manager, so that another one becomes leader");
    cluster.replaceLeader(leader);
  }

  /** Waits until a process has ended, and installs the cache that it has written. */
  private void awaitAndInstallCache(String role, RestartableProcess child, Path directory) {
    Path learnt = directory.resolve(LocalClusterProcesses.LEARNT);
    Path target = cacheFile(home, role);
    try {
      if (!child.awaitEnd(SAVE_TIMEOUT)
          || !Files.isRegularFile(learnt, LinkOption.NOFOLLOW_LINKS)) {
        throw new CommandFailure(
            Exit.FAILED, child.name() + " saved no start-up cache; its log says why");
      }
      install(learnt, target);
      removeOthers(role, target);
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

  /** Removes the caches of other Java versions. */
  private void removeOthers(String role, Path kept) throws IOException {
    try (Stream<Path> files = Files.list(home)) {
      for (Path file : files.toList()) {
        if (file.getFileName().toString().matches(role + "-[\\d.]+\\.aot") && !file.equals(kept)) {
          Files.delete(file);
        }
      }
    }
  }
}
