package dev.primacy.agent.local;

import dev.primacy.core.TestPostgres;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * Real servers {@code a}, {@code b}, ... in one temporary directory. The first primary and its
 * clones are copies of one template, to save time. {@code initdb} and {@code pg_basebackup} have
 * their own tests.
 */
public final class TestCluster implements AutoCloseable {

  private static final Path MEMORY = Path.of("/dev/shm");

  private static final DataTemplate FIRST_PRIMARY = new DataTemplate(TestCluster::makeTemplate);
  private static final long TEMPLATE_TOKEN = 1;
  private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(20);

  private final Path binDir;
  private final Path root;
  private final List<TestServer> servers = new ArrayList<>();
  private final List<TestServer> copies = new ArrayList<>();
  private long numbers = 10;

  /**
   * Uses a directory in memory if there is enough room, because each start syncs the whole file
   * system.
   */
  public TestCluster() throws IOException {
    this(TestPostgres.selected());
  }

  /** The same, with the programs of another version than the selected one. */
  public TestCluster(Path binDir) throws IOException {
    this(binDir, createDirectory());
  }

  private TestCluster(Path binDir, Path root) {
    this.binDir = binDir;
    this.root = root;
  }

  /** Creates the cluster on disk, so that measurements include the real time of a sync. */
  static TestCluster onDisk() throws IOException {
    return new TestCluster(TestPostgres.selected(), Files.createTempDirectory("primacy"));
  }

  /** Makes a complete first primary, stopped cleanly, that never had a durability rule loaded. */
  private static void makeTemplate(TestServer server) throws IOException, SQLException {
    server.does(new CreateDatabaseCluster(TEMPLATE_TOKEN));
    makeLoginsCheap(server);
    // PostgreSQL 18 is at the end of a file now, where a stop of a standby may split a record.
    server.sql("select pg_switch_wal()");
    server.stopCleanly();
  }

  /** Saves each login 4,096 rounds of hashing. Version 15 has no such setting. */
  private static void makeLoginsCheap(TestServer server) throws IOException, SQLException {
    LocalServerSettings.Login login = server.config.replication();
    server.execute(
        "select set_config(name, '1', false) from pg_settings where name = 'scram_iterations'",
        "alter role %s password '%s'"
            .formatted(login.user(), Files.readString(login.passwordFile()).strip()));
  }

  static Path createDirectory() throws IOException {
    return Files.isWritable(MEMORY)
        ? Files.createTempDirectory(MEMORY, "primacy")
        : Files.createTempDirectory("primacy");
  }

  public Path root() {
    return root;
  }

  public TestServer server(String name) throws IOException {
    return server(name, false);
  }

  /**
   * Creates a server without data.
   *
   * @param apart whether its configuration is outside the data directory, as on Debian
   */
  public TestServer server(String name, boolean apart) throws IOException {
    TestServer server = new TestServer(binDir, root, name, apart);
    servers.add(server);
    return server;
  }

  private TestServer copy(String name) throws IOException {
    TestServer server = server(name);
    FIRST_PRIMARY.copyTo(server);
    copies.add(server);
    return server;
  }

  /** Returns a new number for a durability rule, grant or token. */
  public long number() {
    return numbers++;
  }

  /** Starts the first primary of a new cluster, with W = 0. */
  public TestServer primary(String name) throws IOException {
    TestServer server = copy(name);
    server.does(new CreateDatabaseCluster(TEMPLATE_TOKEN));
    server.does(new LoadRule(number(), DurabilityRule.NONE_REQUIRED));
    return server;
  }

  /** Starts a copy of the first primary as a detached standby. */
  public TestServer detached(String name) throws IOException {
    TestServer server = copy(name);
    server.config.directory().writeToken(number());
    server.does(new StartDetached());
    return server;
  }

  /** Starts a standby, and waits until it streams and shows all that the primary has committed. */
  public TestServer standby(String name, TestServer primary, long grant) throws IOException {
    TestServer server = detached(name);
    attach(server, primary, grant);
    try {
      String replayed =
          "select pg_last_wal_replay_lsn() >= '%s'"
              .formatted(primary.sql("select pg_current_wal_flush_lsn()"));
      await().until(() -> server.sql(replayed).equals("t"));
    } catch (SQLException e) {
      throw new IOException(e);
    }
    return server;
  }

  /** Attaches the standby under the grant {@code number} and waits until it streams. */
  public static void attach(TestServer standby, TestServer primary, long number) {
    attach(standby, primary, number, Lineage.FIRST);
  }

  /** The same, for a primary that writes the last timeline of {@code lineage}. */
  static void attach(TestServer standby, TestServer primary, long number, Lineage lineage) {
    String name = standby.grant(number).applicationName();
    long began = System.nanoTime();
    standby.does(new Attach(new ObservedServer.Upstream(primary.address(), name), number, lineage));
    await()
        .until(() ->
            primary
                .primary()
                .findWalsender(name)
                .filter(ObservedServer.Walsender::streaming)
                .isPresent());
    standby.print("streams", began);
  }

  /**
   * Detaches two standbys so that the second holds all WAL of the first, and may be promoted. Even
   * an idle primary writes WAL, so the order matters.
   */
  public static void detachInOrder(TestServer follower, TestServer next) {
    follower.does(new Detach());
    await().until(() -> follower.standby().settled());
    await().until(() -> !next.standby().end().lsn().isBefore(follower.standby().end().lsn()));
    next.does(new Detach());
  }

  /** Asks less often the longer it waits, because most questions cost the server a process. */
  public static ConditionFactory await() {
    return Awaitility.await()
        .atMost(WAIT_TIMEOUT)
        .pollInterval((polls, _) -> Duration.ofMillis(Math.clamp(2L * polls, 2, 50)))
        .pollDelay(Duration.ZERO);
  }

  @Override
  public void close() throws IOException {
    servers.forEach(TestServer::close);
    for (TestServer copy : copies) {
      if (copy.hasStoppedAtClose()) {
        FIRST_PRIMARY.takeBack(copy);
      }
    }
    DurableFiles.deleteTree(root);
  }
}
