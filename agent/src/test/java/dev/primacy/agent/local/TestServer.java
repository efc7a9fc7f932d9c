package dev.primacy.agent.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.PgBackRest;
import dev.primacy.core.PlainServer;
import dev.primacy.core.SharedMemoryFiles;
import dev.primacy.core.TestPorts;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.monitor.HostNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** One real server in its own directory, on a free port of the loopback interface. */
public final class TestServer implements AutoCloseable {

  public static final Duration WAIT_TIMEOUT = Duration.ofSeconds(20);

  public final NodeId node;
  public final LocalServerSettings config;
  final AtomicInteger ends = new AtomicInteger();
  public LocalPostgres local;
  private final SharedMemoryFiles sharedMemory = new SharedMemoryFiles();
  private boolean stoppedAtClose;

  TestServer(Path root, String name, boolean apart) throws IOException {
    this(TestPostgres.selected(), root, name, apart);
  }

  TestServer(Path binDir, Path root, String name, boolean apart) throws IOException {
    this.node = new NodeId(name);
    this.config = config(binDir, root, name, apart);
    this.local = new LocalPostgres(config, ends::incrementAndGet, true, _ -> {}, new HostNames());
    local.setOwnNode(node);
    manage();
  }

  public static LocalServerSettings config(Path binDir, Path root, String name, boolean apart)
      throws IOException {
    Path files = root.resolve(name).resolve(apart ? "etc" : "data");
    if (apart) {
      Files.createDirectories(files);
    }
    Path sockets = Files.createDirectories(root.resolve("s"));
    return new LocalServerSettings(
        binDir,
        root.resolve(name).resolve("data"),
        Optional.empty(),
        files.resolve("postgresql.conf"),
        files.resolve("pg_hba.conf"),
        Files.createDirectories(root.resolve(name).resolve("state")),
        new Address("127.0.0.1", TestPorts.reserve()),
        List.of(),
        PostgresTls.OFF,
        new LocalServerSettings.Admin(sockets, System.getProperty("user.name"), "postgres"),
        new LocalServerSettings.Login("primacy_replication", password(root, "replication")),
        Map.of("shared_buffers", "16MB", "max_connections", "40"),
        LocalServerSettings.DEFAULT_HBA,
        List.of(),
        List.of(
            new LocalServerSettings.Role(
                "app", password(root, "app"), "login", Optional.of("app"))),
        ClusterConfiguration.DEFAULT,
        LocalServerSettings.Times.DEFAULT);
  }

  private static Path password(Path root, String name) throws IOException {
    Path file = root.resolve(name + ".password");
    if (Files.notExists(file)) {
      DurableFiles.write(file, "pass:" + name + "\n");
    }
    return file;
  }

  public PgBackRest.Server forPgBackRest() {
    return new PgBackRest.Server(
        config.dataDir(), config.admin().socketDir(), config.listen().port());
  }

  public String address() {
    return "127.0.0.1:" + config.listen().port();
  }

  /** Performs an effect that must succeed, and prints how long it took. */
  public void does(LocalEffect effect) {
    long began = System.nanoTime();
    boolean done = local.perform(effect);
    print(effect.getClass().getSimpleName(), began);
    if (!done) {
      throw new AssertionError(
          node + " " + effect + ": " + local.observeAndMaintain().describeTrouble());
    }
  }

  /** Lets the agent manage its server, as it does under any ordinary goal. */
  public void manage() {
    local.setGoal(new Goal.Detached());
  }

  public void refuses(LocalEffect effect) {
    if (local.perform(effect)) {
      throw new AssertionError(node + " did " + effect);
    }
  }

  void print(String what, long beganNanos) {
    System.out.printf("  %-14s %s %7.1f ms%n", what, node, (System.nanoTime() - beganNanos) / 1e6);
  }

  public ServerDetails details() {
    LocalFacts _ = local.observeAndMaintain();
    return local.details();
  }

  public LocalFacts facts() {
    return local.observeAndMaintain();
  }

  public ObservedServer.Standby standby() {
    return (ObservedServer.Standby) local.observeAndMaintain().server();
  }

  public ObservedServer.Primary primary() {
    return (ObservedServer.Primary) local.observeAndMaintain().server();
  }

  public boolean isPrimary() {
    return local.observeAndMaintain().server() instanceof ObservedServer.Primary;
  }

  public SyncStandbyGrant grant(long number) {
    return new SyncStandbyGrant(node, number);
  }

  /** Replaces the agent's access to the server by a new one, which knows only the files. */
  public void restartAgent() {
    restartAgent(config);
  }

  /** Restarts the agent with another configuration of the same server. */
  public void restartAgent(LocalServerSettings changed) {
    local.close();
    local = new LocalPostgres(changed, ends::incrementAndGet, true, _ -> {}, new HostNames());
    local.setOwnNode(node);
    manage();
  }

  /** Returns a copy with other values for the settings that tests vary. */
  public static LocalServerSettings changed(
      LocalServerSettings c,
      Path binDir,
      Optional<Path> walDir,
      List<String> alsoListen,
      ClusterConfiguration cluster,
      LocalServerSettings.Times times) {
    return new LocalServerSettings(
        binDir,
        c.dataDir(),
        walDir,
        c.configFile(),
        c.hbaFile(),
        c.stateDir(),
        c.listen(),
        alsoListen,
        c.tls(),
        c.admin(),
        c.replication(),
        c.parameters(),
        c.hba(),
        c.ident(),
        c.roles(),
        cluster,
        times);
  }

  public int postmaster() throws IOException {
    return Postmaster.of(config.dataDir()).orElseThrow().pid();
  }

  public SuperuserSession session() throws SQLException {
    return SuperuserSession.open(config, "postgres", WAIT_TIMEOUT);
  }

  public String sql(String query) throws SQLException {
    try (SuperuserSession session = session()) {
      return session.queryOne(query, row -> String.valueOf(row.getString(1)));
    }
  }

  public void execute(String... statements) throws SQLException {
    try (SuperuserSession session = session()) {
      for (String statement : statements) {
        session.execute(statement);
      }
    }
  }

  public String log() throws IOException {
    return Files.readString(config.serverLog(), UTF_8);
  }

  /** Sets a parameter for the next start, as an operator would. */
  public void parameter(String name, String value) throws IOException {
    Files.writeString(
        config.configFile(), name + " = '" + value + "'\n", StandardOpenOption.APPEND);
  }

  /** Stops the server as an operator would: sessions end, and a shutdown checkpoint is written. */
  public void stopCleanly() throws IOException, SQLException {
    Postmaster running = Postmaster.of(config.dataDir()).orElseThrow();
    running.signal(Libc.SIGINT);
    if (!Deadline.after(WAIT_TIMEOUT).await(Duration.ofMillis(5), () -> !running.isAlive())) {
      throw new AssertionError(node + " does not stop");
    }
  }

  /** Returns PostgreSQL's own programs for this server. */
  public PlainServer byHand() {
    return new PlainServer(config.binDir(), config.dataDir(), List.of());
  }

  /** Restarts the server as an operator would, without its agent. */
  public void restartByHand() throws IOException, SQLException {
    byHand().pgCtl("restart", "-m", "fast", "-l", "/dev/null");
  }

  /** Kills all processes, the postmaster first, so that it cannot react. */
  public void kill() throws IOException {
    signalAll(Libc.SIGSTOP);
    signalAll(Libc.SIGKILL);
  }

  /** Sends a signal to all processes. Does nothing if the server is not running. */
  public void signalAll(int signal) throws IOException {
    Optional<Postmaster> running = Postmaster.of(config.dataDir()).filter(Postmaster::isAlive);
    if (running.isPresent()) {
      // Listed first, because the children of a dead postmaster can no longer be found.
      List<RunningProcesses.ProcessInfo> children = running.get().listChildren();
      sharedMemory.note(running.get().pid());
      children.forEach(child -> sharedMemory.note(child.pid()));
      running.get().signal(signal);
      children.forEach(child -> Libc.kill(child.pid(), signal));
    }
  }

  boolean hasStoppedAtClose() {
    return stoppedAtClose;
  }

  @Override
  public void close() {
    stoppedAtClose = local.perform(new LocalEffect.Stop());
    local.close();
    sharedMemory.remove();
  }
}
