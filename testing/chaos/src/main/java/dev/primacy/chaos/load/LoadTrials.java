package dev.primacy.chaos.load;

import dev.primacy.chaos.ClusterUnderTest.Repair;
import dev.primacy.chaos.FailoverCluster;
import dev.primacy.chaos.UpdateJob;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs scenarios one after the other on a cluster that has pgbench's tables. */
public final class LoadTrials {
  public static final Duration LIMIT = Duration.ofMinutes(10);
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private final String tool;
  private final PooledCluster cluster;
  private final FailoverCluster nodes;
  private final LoadProfile profile;
  private final Duration limit;
  private final List<BenchHost> hosts;
  private final BitSet acknowledged = new BitSet();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private int nextRow;
  private boolean isBroken;

  /**
   * @param limit how long to wait for a new primary, or for a fully redundant cluster
   */
  public LoadTrials(
      String tool, PooledCluster cluster, LoadProfile profile, Path binDir, Duration limit) {
    this.limit = limit;
    this.tool = tool;
    this.cluster = cluster;
    this.nodes = cluster.failoverCluster();
    this.profile = profile;
    this.hosts =
        IntStream.range(0, nodes.connectionString().addresses().size())
            .mapToObj(number -> new BenchHost(cluster, binDir, number))
            .toList();
  }

  /**
   * Takes each scenario from the queue, and adds its result to the report at once. After an
   * exception, the rest of the queue needs a new cluster.
   */
  public void run(Queue<LoadScenario> scenarios, LoadReport report)
      throws IOException, SQLException {
    nodes.awaitSteady(limit);
    findPrimary()
        .execute(
            "create extension pg_prewarm; set role app; create table acknowledged_writes (id integer primary key, written_at timestamptz default now())");
    for (BenchHost host : hosts) {
      host.execute("alter system set max_wal_size = '4GB'");
      host.execute("select pg_reload_conf()");
    }
    while (!scenarios.isEmpty()) {
      LoadScenario scenario = scenarios.remove();
      prepare(scenario);
      report.add(measure(scenario, report));
      if (isBroken) {
        throw new CommandFailure(Exit.FAILED, "the cluster did not become fully redundant");
      }
    }
  }

  /** Each trial begins with full and clean buffers, whatever the one before has left. */
  private void prepare(LoadScenario scenario) throws IOException, SQLException {
    failures.clear();
    findPrimary().execute("drop table if exists old_accounts; checkpoint");
    awaitFullyRedundant();
    hosts.stream()
        .map(host ->
            CompletableFuture.runAsync(
                () ->
                    host.execute(
                        "checkpoint; select pg_prewarm('pgbench_accounts'), pg_prewarm('pgbench_accounts_pkey')"),
                Thread.ofPlatform().daemon()::start))
        .toList()
        .forEach(CompletableFuture::join);
    if (scenario == LoadScenario.COLD_CACHE) {
      // Both, because the tool chooses the target.
      for (BenchHost standby : listPrimaryFirst().subList(1, hosts.size())) {
        cluster.cutPower(standby.number()).apply();
        awaitFullyRedundant();
      }
    }
    cluster.prepareTrial(limit);
    if (scenario == LoadScenario.REPLAY_BACKLOG) {
      listPrimaryFirst().getLast().execute("select pg_wal_replay_pause()");
      findPrimary()
          .execute(
              "update pgbench_accounts set abalance = abalance + 1 where aid <= "
                  + profile.countAccounts() / 5 * 2);
    }
  }

  private LoadResult measure(LoadScenario scenario, LoadReport report)
      throws IOException, SQLException {
    long epoch = nodes.epoch();
    List<BenchHost> primaryFirst = listPrimaryFirst();
    MachineUse atFirst = MachineUse.read(primaryFirst);
    FixedRateClients clients = new FixedRateClients(nodes.connectionString(), profile, nextRow);
    LoadResult.Course course;
    Optional<PooledCluster.Availability> counted;
    Optional<UpdateJob> job = scenario.startJob(nodes.connectionString(), profile);
    try (clients) {
      clients.start();
      await("a commit through PgBouncer", () -> clients.log.hasCommitAfter(0));
      clients.awaitTime(clients.now() + profile.warmUpSeconds());
      job.ifPresent(running ->
          report.addNote("%s, %s: %s".formatted(tool, scenario, measureJob(running, clients))));
      var _ = cluster.readAvailability(); // the next call counts from here
      if (scenario == LoadScenario.BATCH_POWER_LOST) {
        job.ifPresent(UpdateJob::close);
      }
      course = causeAndRepair(scenario, clients);
      clients.awaitTime(course.whole() + 1);
      for (double move : clients.log.listMoves()) {
        clients.awaitTime(move + RequestLog.FIRST_SECONDS + 1);
      }
      counted = cluster.readAvailability();
    } finally {
      job.ifPresent(UpdateJob::close);
    }
    int missing = countMissingRows(clients);
    require(missing == 0, "acknowledged rows are missing");
    require(scenario.allowsMoves(nodes.epoch() - epoch), "a harmless load has moved the primary");
    // A rebooted standby may read its data before the command.
    MachineUse use =
        scenario == LoadScenario.COLD_CACHE
            ? MachineUse.read(primaryFirst).minus(atFirst)
            : course.use();
    require(scenario.isShownBy(use, profile), "the load was not reached");
    return new LoadResult(
        tool,
        scenario,
        clients.log,
        course,
        counted,
        missing,
        failures.stream().distinct().toList());
  }

  /** Lets the job run as long as a harmless load, and describes the rates that it has reached. */
  private String measureJob(UpdateJob job, FixedRateClients clients) {
    BenchHost primary = findPrimary();
    String first = primary.execute("select pg_current_wal_lsn()");
    long commits = job.countCommits();
    double seconds = profile.harmlessSeconds();
    clients.awaitTime(clients.now() + seconds);
    commits = job.countCommits() - commits;
    require(commits > 0, "the job has committed nothing");
    long bytes =
        Long.parseLong(primary.execute("select pg_current_wal_lsn() - '%s'".formatted(first)));
    return "the job committed %s transactions a second, and the WAL grew by %s MB/s"
        .formatted(LoadReport.format(commits / seconds), LoadReport.format(bytes / 1e6 / seconds));
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      failures.add(otherwise);
    }
  }

  private LoadResult.Course causeAndRepair(LoadScenario scenario, FixedRateClients clients)
      throws IOException, SQLException {
    List<BenchHost> primaryFirst = listPrimaryFirst();
    try (DiagnosticWatch watch = new DiagnosticWatch()) {
      watch.start(cluster, clients::now);
      MachineUse use = MachineUse.read(primaryFirst);
      double began = clients.now();
      Repair repair =
          scenario.begin(
              primaryFirst, profile, line -> failures.add("the load has ended: " + line));
      try {
        awaitEnd(scenario, clients, began);
        use = MachineUse.read(primaryFirst).minus(use);
      } finally {
        repair.apply();
      }
      double repaired = clients.now();
      await("a commit after the repair", () -> clients.log.hasCommitAfter(repaired));
      try {
        awaitFullyRedundant();
      } catch (CommandFailure e) {
        // Clients commit again, so their losses until now are still worth a report.
        isBroken = true;
        failures.add("never fully redundant: " + e.getMessage());
      }
      return new LoadResult.Course(began, repaired, clients.now(), use, watch.listSightings());
    }
  }

  private void awaitEnd(LoadScenario scenario, FixedRateClients clients, double began)
      throws IOException, SQLException {
    if (scenario.kind == LoadScenario.Kind.MOVE || scenario == LoadScenario.COLD_CACHE) {
      await(
          "a commit on a new primary",
          () -> clients.log.listMoves().stream().anyMatch(time -> time > began));
    }
    clients.awaitTime(
        switch (scenario.kind) {
          case HARMLESS -> clients.now() + profile.harmlessSeconds();
          case FAULT -> began + profile.faultSeconds();
          case MOVE -> began;
        });
  }

  /**
   * Waits until the tool finds all healthy, and all standbys have replayed what the primary had
   * then.
   */
  private void awaitFullyRedundant() throws IOException, SQLException {
    Deadline deadline = Deadline.after(limit);
    while (true) {
      nodes.awaitSteady(limit);
      try {
        awaitReplay();
        nodes.awaitSteady(limit);
        return;
      } catch (CommandFailure e) {
        // The tool may not have noticed yet that a server is down.
        if (deadline.hasPassed()) {
          throw e;
        }
        LockSupport.parkNanos(INTERVAL.toNanos());
      }
    }
  }

  private void awaitReplay() throws IOException, SQLException {
    BenchHost primary = findPrimary();
    String caughtUp =
        "select count(distinct client_addr) from pg_stat_replication where replay_lsn >= '%s'"
            .formatted(primary.execute("select pg_current_wal_flush_lsn()"));
    await(
        "the standbys to catch up",
        () -> Integer.parseInt(primary.execute(caughtUp)) == hosts.size() - 1);
  }

  private int countMissingRows(FixedRateClients clients) throws SQLException {
    clients.log.copyAcknowledged().stream().forEach(request -> acknowledged.set(nextRow + request));
    nextRow += clients.countRequests();
    // The driver finds the primary even if another server is down.
    String url =
        nodes.connectionString().toJdbcUrl()
            + "&loginTimeout=60&connectTimeout=60&socketTimeout=600";
    BitSet missing = (BitSet) acknowledged.clone();
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("select id from acknowledged_writes")) {
      while (rows.next()) {
        missing.clear(rows.getInt(1));
      }
    }
    return missing.cardinality();
  }

  /** Asks the servers themselves, and fails unless all answer. */
  private BenchHost findPrimary() {
    List<BenchHost> primaries =
        hosts.stream()
            .filter(host -> host.execute("select pg_is_in_recovery()").equals("f"))
            .toList();
    if (primaries.size() != 1) {
      throw new CommandFailure(
          Exit.FAILED, "the cluster has %d primaries".formatted(primaries.size()));
    }
    return primaries.getFirst();
  }

  private List<BenchHost> listPrimaryFirst() {
    return Stream.concat(Stream.of(findPrimary()), hosts.stream()).distinct().toList();
  }

  private void await(String what, Deadline.Condition<SQLException> condition)
      throws IOException, SQLException {
    if (!Deadline.after(limit).await(INTERVAL, condition)) {
      throw new CommandFailure(
          Exit.FAILED, "timed out after waiting %d s for %s".formatted(limit.toSeconds(), what));
    }
  }
}
