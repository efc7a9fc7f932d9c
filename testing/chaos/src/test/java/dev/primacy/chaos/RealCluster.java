package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.core.SharedMemoryFiles;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.LoopDisks;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.OsUser;
import dev.primacy.localcluster.PostgresBinaries;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Sysctl;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestWatcher;

/**
 * The cluster of a test class, of real processes: started before its first test and stopped after
 * its last. Where one failed the logs stay.
 */
public final class RealCluster implements BeforeAllCallback, AfterAllCallback, TestWatcher {

  static final Duration SOON = Duration.ofMinutes(1);
  static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

  /**
   * Three nodes on loopback, for all classes that leave their cluster as they found it. Starting a
   * cluster takes longer than most tests. After a failure, the next class gets a new one.
   */
  static final RealCluster SHARED = of(3);

  /** The tag of the classes that use {@link #SHARED}. Maven runs them in one JVM. */
  static final String SHARING = "shared-cluster";

  /** Like {@link #SHARED}, but each node is on a host that can be cut off. */
  static final RealCluster SHARED_HOSTS = new RealCluster(3, false, true, StorageSetup.NONE);

  /** The tag of the classes that use {@link #SHARED_HOSTS}. */
  static final String SHARING_HOSTS = "shared-hosts";

  private static final Duration START = Duration.ofMinutes(3);
  private static final Duration WRITE_PAUSE = Duration.ofMillis(2);
  // A disk may stall for a second or two. That must not fail a call.
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int FEW_ROWS = 100;
  private static final Path MEMORY = Path.of("/dev/shm");
  private static final long ROOM_FOR_CLUSTER = 16L << 30;

  /** What is made below a cluster before it starts, and taken away when it has ended. */
  interface StorageSetup {
    StorageSetup NONE =
        new StorageSetup() {
          @Override
          public void build(ChaosCluster cluster) {}

          @Override
          public void remove() {}
        };

    void build(ChaosCluster cluster) throws IOException;

    void remove();
  }

  private final int nodes;
  private final boolean async;
  private final boolean onNetworks;
  private final int maxFailovers;
  private final boolean hasTls;
  private final StorageSetup storageSetup;
  private Optional<ClusterUnderTest> testbed = Optional.empty();
  private final SharedMemoryFiles sharedMemory = new SharedMemoryFiles();
  private int failures;
  private boolean startsNodes = true;
  private Optional<Path> programs = TestPostgres.findSelected().or(PostgresBinaries::find);

  private RealCluster(int nodes, boolean async, boolean onNetworks, StorageSetup storageSetup) {
    this(nodes, async, onNetworks, LocalClusterLayout.Spec.ANY_NUMBER, false, storageSetup);
  }

  private RealCluster(
      int nodes,
      boolean async,
      boolean onNetworks,
      int maxFailovers,
      boolean hasTls,
      StorageSetup storageSetup) {
    this.nodes = nodes;
    this.async = async;
    this.onNetworks = onNetworks;
    this.maxFailovers = maxFailovers;
    this.hasTls = hasTls;
    this.storageSetup = storageSetup;
  }

  /** All on loopback. */
  static RealCluster of(int nodes) {
    return new RealCluster(nodes, false, false, StorageSetup.NONE);
  }

  /** All on loopback; after so many automatic failovers an operator is asked. */
  static RealCluster withMaxFailovers(int nodes, int maxFailovers) {
    return new RealCluster(nodes, false, false, maxFailovers, false, StorageSetup.NONE);
  }

  /** All on loopback, with certificates for every connection. */
  static RealCluster withTls(int nodes) {
    return withTls(nodes, StorageSetup.NONE);
  }

  static RealCluster withTls(int nodes, StorageSetup setup) {
    return new RealCluster(nodes, false, false, LocalClusterLayout.Spec.ANY_NUMBER, true, setup);
  }

  /** Takes other programs from {@link TestPostgres} than those of the selected version. */
  RealCluster using(Path binDir) {
    programs = Optional.of(binDir);
    return this;
  }

  /**
   * Only the managers run. The test makes the servers, creates the cluster and starts the agents.
   */
  static RealCluster withoutServers(int nodes) {
    return of(nodes).withoutServers();
  }

  RealCluster withoutServers() {
    startsNodes = false;
    return this;
  }

  static RealCluster on(LoopDisks disks, int nodes) {
    return on(
        new StorageSetup() {
          @Override
          public void build(ChaosCluster cluster) throws IOException {
            disks.build(cluster);
          }

          @Override
          public void remove() {
            disks.remove();
          }
        },
        nodes);
  }

  static RealCluster on(StorageSetup storageSetup, int nodes) {
    return new RealCluster(nodes, false, false, storageSetup);
  }

  /** Each node is on a host that can be cut off. */
  static RealCluster onHosts(StorageSetup storageSetup, int nodes) {
    return new RealCluster(nodes, false, true, storageSetup);
  }

  /** Each node is on a host that can be cut off. Commits wait for no standby, under a lease. */
  static RealCluster leasedOnHosts(int nodes) {
    return new RealCluster(nodes, true, true, StorageSetup.NONE);
  }

  static RealCluster leasedOnHosts(int nodes, StorageSetup setup) {
    return new RealCluster(nodes, true, true, setup);
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (testbed.isPresent()) {
      awaitHealthy();
      return;
    }
    AutoCloseable afterAllClasses = this::stop;
    context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).put(this, afterAllClasses);
    assertThat(programs).as("PostgreSQL: apt-get install postgresql").isPresent();
    if (StartupCacheTraining.isWanted()) {
      rehearseOnce();
    }
    if (onNetworks) {
      assertThat(OwnNetwork.obstacle()).isEmpty();
      assertThat(OwnNetwork.enter()).as("a network namespace").isTrue();
    }
    Path directory = newDirectory();
    testbed =
        Optional.of(
            ClusterUnderTest.prepare(
                new LocalClusterLayout.Spec(
                    directory,
                    programs.orElseThrow(),
                    OsUser.forTests(),
                    nodes,
                    async,
                    maxFailovers,
                    hasTls,
                    LocalClusterLayout.MANAGERS),
                onNetworks));
    storageSetup.build(cluster());
    if (startsNodes) {
      cluster().start(START, System.out::println);
      noteSharedMemory();
    } else {
      cluster().plan().managers().forEach(manager -> cluster().startManager(manager.id()));
    }
  }

  /**
   * Returns a directory in memory if there is room, because waiting for a disk is much of the time
   * of a rejoin. The tests end processes but never the kernel, so a disk would show no more.
   */
  public static Path newDirectory() throws IOException {
    boolean hasRoom =
        Files.isWritable(MEMORY) && MEMORY.toFile().getUsableSpace() > ROOM_FOR_CLUSTER;
    return hasRoom && allowsPrograms(MEMORY)
        ? Files.createTempDirectory(MEMORY, "primacy-it-")
        : Files.createTempDirectory("primacy-it-");
  }

  private static boolean allowsPrograms(Path mount) throws IOException {
    return Files.readAllLines(Path.of("/proc/mounts")).stream()
        .noneMatch(line -> line.contains(" " + mount + " ") && line.contains("noexec"));
  }

  /** Makes the start-up caches for the jars of this build, unless an earlier test has done it. */
  public static void rehearseOnce() throws IOException {
    // Two classes may run at the same time, as with -DforkCount=2.
    try (FileChannel file =
            FileChannel.open(
                Path.of(System.getProperty("primacy.program"), "rehearsal.lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock _ = file.lock()) {
      if (!StartupCacheTraining.isDone()) {
        rehearse();
      }
    }
  }

  private static void rehearse() throws IOException {
    Path home = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "home");
    // In another JVM, because this one must have no further threads when it enters its network.
    try (Run.Started rehearsal = Run.startRehearsal(home, newDirectory())) {
      Run run = rehearsal.end(START.plus(RECOVERY_TIMEOUT));
      assertThat(run.exit()).as("%s %s", run.out(), run.err()).isZero();
      assertThat(StartupCacheTraining.isDone()).isTrue();
    }
  }

  @Override
  public void testFailed(ExtensionContext context, @Nullable Throwable cause) {
    failures++;
  }

  @Override
  public void afterAll(ExtensionContext context) {
    failures += context.getExecutionException().isPresent() ? 1 : 0;
    if (failures > 0 || Collections.disjoint(context.getTags(), List.of(SHARING, SHARING_HOSTS))) {
      stop();
    }
  }

  private void stop() {
    testbed.ifPresent(running -> {
      running.close();
      sharedMemory.remove();
      storageSetup.remove();
      if (failures == 0) {
        // Otherwise the logs are wanted. The playground's own cleaner would spare a test's files.
        String directory = running.cluster().plan().directory().toString();
        ProgramRunner.run(List.of("rm", "-rf", "--one-file-system", directory), "", SOON)
            .failure()
            .ifPresent(System.out::println);
      }
    });
    testbed = Optional.empty();
    failures = 0;
  }

  ClusterUnderTest testbed() {
    return testbed.orElseThrow();
  }

  ChaosCluster cluster() {
    return testbed().cluster();
  }

  /** Waits until all is well, and begins to write. */
  ChaosWriter startWriter() throws SQLException {
    awaitHealthy();
    return writes(ChaosWriter.start(cluster().connectionString(), WRITE_PAUSE));
  }

  /** The same, for where no call may fail. */
  ChaosWriter startWriterWithLongTimeout() throws SQLException {
    awaitHealthy();
    return writes(ChaosWriter.start(cluster().connectionString(), WRITE_PAUSE, TIMEOUT));
  }

  private void awaitHealthy() {
    cluster().awaitManagers(RECOVERY_TIMEOUT); // the test before may have restarted some
    var _ = awaitSteady();
  }

  private static ChaosWriter writes(ChaosWriter writer) {
    assertThat(writer.awaitMore(FEW_ROWS + 1, SOON)).as("rows before the fault").isTrue();
    return writer;
  }

  /** Waits until all is well, and looks for every row that was acknowledged. */
  void requireAllRows(ChaosWriter writer) throws SQLException {
    try (writer) {
      var _ = awaitSteady();
      AcknowledgedWriter.Comparison comparison = writer.compare();
      System.out.printf("acknowledged %d, gaps %s%n", comparison.acknowledged(), writer.gaps());
      assertThat(comparison.acknowledged()).isGreaterThan(FEW_ROWS);
      assertThat(comparison.lost()).isEmpty();
    }
  }

  ClusterStatus awaitSteady() {
    ClusterStatus status = cluster().awaitSteady(RECOVERY_TIMEOUT, System.out::println);
    noteSharedMemory();
    return status;
  }

  private void noteSharedMemory() {
    cluster().plan().nodes().stream()
        .flatMap(node -> ServerProcesses.list(cluster().server(node.id())).stream())
        .forEach(process -> sharedMemory.note(process.pid()));
  }

  /** Otherwise a stopped adapter fails the checks of later tests, if it has ever worked. */
  Run dismissPooler(String program, Path socket) throws IOException {
    String name = "%s on %s (%s)".formatted(program, Sysctl.HOST.readHostName(), socket);
    return Run.of(cluster(), "dismiss", "--pooler", name);
  }

  NodeId primary() {
    return cluster().findPrimary();
  }

  long epoch() {
    return cluster().fetchStatus().orElseThrow().getClusters(0).getEpoch();
  }

  /** The last one. */
  OperationRecord operation() {
    return cluster().explain().getOperation();
  }

  static List<FencingEvidenceKind> fences(OperationRecord operation) {
    return operation.getChoice().getFencesList().stream().map(f -> f.getKind()).toList();
  }
}
