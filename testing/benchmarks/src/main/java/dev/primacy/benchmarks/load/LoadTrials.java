package dev.primacy.benchmarks.load;

import dev.primacy.benchmarks.fixtures.UpdateJob;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.FailoverCluster;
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
import java.util.ArrayList;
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
  private static final Duration CALM_TIMEOUT = Duration.ofSeconds(30);
  private static final double MAX_LOST_SECONDS_IF_CALM = 0.2;

  private final String tool;
  private final int trial;
  private final PooledCluster cluster;
  private final FailoverCluster nodes;
  private final LoadProfile profile;
  private final Duration limit;
  private final List<BenchHost> hosts;
  private final BitSet acknowledged = new BitSet();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final List<String> details = new ArrayList<>();
  private int nextRow;
  private boolean isBroken;

  /**
   * @param limit how long to wait for a new primary, or for a fully redundant cluster
   */
  public LoadTrials(
      String tool,
      int trial,
      PooledCluster cluster,
      LoadProfile profile,
      Path binDir,
      Duration limit) {
    this.limit = limit;
    this.tool = tool;
    this.trial = trial;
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
    cluster.networks().limitRetransmissions();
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
      MachineUse beforeReboots = prepare(scenario);
      report.addSettings(tool, ServerSettings.read(findPrimary(), listPrimaryFirst().getLast()));
      try (PinnedTable table = new PinnedTable()) {
        if (scenario.isPlannedMove() && scenario != LoadScenario.COLD_CACHE) {
          table.pinOn(listPrimaryFirst().subList(1, hosts.size()));
        }
        report.add(measure(scenario, beforeReboots));
      }
      if (isBroken) {
        throw new CommandFailure(Exit.FAILED, "the cluster did not become fully redundant");
      }
    }
  }

  /**
   * Each trial begins with full and clean buffers, whatever the one before has left.
   *
   * @return the kernel's counters before any reboot, since a rebooted standby may prewarm at once
   */
  private MachineUse prepare(LoadScenario scenario) throws IOException, SQLException {
    failures.clear();
    details.clear();
    awaitFullyRedundant();
    findPrimary().execute("drop table if exists old_accounts; checkpoint");
    awaitFullyRedundant();
    hosts.stream()
        .map(host ->
            CompletableFuture.runAsync(
                () -> host.execute("checkpoint; " + PooledCluster.PREWARM),
                Thread.ofPlatform().daemon()::start))
        .toList()
        .forEach(CompletableFuture::join);
    MachineUse beforeReboots = MachineUse.read(listPrimaryFirst());
    if (scenario == LoadScenario.COLD_CACHE) {
      cluster.prepareTrial(limit); // Patroni's files must be on disk before the power fails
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
    return beforeReboots;
  }

  private LoadResult measure(LoadScenario scenario, MachineUse beforeReboots)
      throws IOException, SQLException {
    long epoch = nodes.epoch();
    List<BenchHost> primaryFirst = listPrimaryFirst();
    FixedRateClients clients = new FixedRateClients(nodes.connectionString(), profile, nextRow);
    Times times;
    Optional<UpdateJob> job = scenario.startJob(nodes.connectionString(), profile);
    try (clients) {
      clients.start();
      await("a commit through PgBouncer", () -> clients.log.hasCommitAfter(0));
      clients.awaitTime(clients.now() + profile.warmUpSeconds());
      job.ifPresent(running -> details.add(measureJob(running, clients)));
      awaitCalm(clients);
      times = watch(scenario, primaryFirst, clients);
    } finally {
      job.ifPresent(UpdateJob::close);
    }
    int missing = countMissingRows(clients);
    require(missing == 0, "acknowledged rows are missing");
    require(scenario.allowsMoves(nodes.epoch() - epoch), "a harmless load has moved the primary");
    MachineUse use =
        scenario == LoadScenario.COLD_CACHE
            ? MachineUse.read(primaryFirst).minus(beforeReboots)
            : times.use();
    require(scenario.isShownBy(use, profile), "the load was not reached");
    return new LoadResult(
        tool,
        scenario,
        trial,
        LoadResult.Course.of(
            clients.log,
            scenario.computeWindow(profile),
            times.began(),
            times.repaired(),
            times.redundant()),
        clients.log.copyAcknowledged().cardinality(),
        missing,
        List.copyOf(details),
        failures.stream().distinct().toList());
  }

  /**
   * Waits for seconds in which the clients are served in time. Without them, the trial is invalid.
   */
  private static void awaitCalm(FixedRateClients clients) throws IOException, SQLException {
    Deadline.Condition<SQLException> isCalm =
        () -> {
          double answered = clients.now() - INTERVAL.toMillis() / 1e3;
          double from = Math.max(0, answered - LoadResult.SAMPLE_SECONDS);
          return clients.log.computeLostSeconds(from, answered) <= MAX_LOST_SECONDS_IF_CALM;
        };
    boolean _ = Deadline.after(CALM_TIMEOUT).await(INTERVAL, isCalm);
  }

  /** Lets the job run for a while, and describes the rates that it has reached. */
  private String measureJob(UpdateJob job, FixedRateClients clients) {
    BenchHost primary = findPrimary();
    String first = primary.execute("select pg_current_wal_lsn()");
    long commits = job.countCommits();
    double seconds = profile.jobSeconds();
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

  /**
   * The times of a trial, as the clients' log counts them.
   *
   * @param use the load until the repair
   */
  private record Times(double began, double repaired, double redundant, MachineUse use) {}

  /** Runs the scenario until its window has ended and the cluster is fully redundant. */
  private Times watch(LoadScenario scenario, List<BenchHost> primaryFirst, FixedRateClients clients)
      throws IOException, SQLException {
    try (DiagnosticWatch diagnostics = new DiagnosticWatch();
        CacheWatch caches = new CacheWatch()) {
      diagnostics.start(cluster, clients::now);
      if (scenario.isPlannedMove()) {
        caches.start(primaryFirst.subList(1, hosts.size()), clients::now);
      }
      Times times = causeAndRepair(scenario, primaryFirst, clients);
      double end = times.began() + scenario.computeWindow(profile);
      clients.awaitTime(Math.max(end, times.redundant()) + 1);
      details.add(times.use().toString());
      for (double move : clients.log.listMoves()) {
        clients.awaitTime(move + RequestLog.FIRST_SECONDS + 1);
        details.add(
            "%s%% of the requests were served in time in a new primary's first 5 s"
                .formatted(LoadReport.format(clients.log.computeServedPercent(move))));
      }
      if (scenario.isPlannedMove() && !isBroken) {
        caches
            .describe(findPrimary(), clients.log.listMoves().getLast(), end)
            .ifPresent(details::add);
      }
      diagnostics.listSightings().forEach(each -> details.add(each.describe(times.began())));
      return times;
    }
  }

  private Times causeAndRepair(
      LoadScenario scenario, List<BenchHost> primaryFirst, FixedRateClients clients)
      throws IOException, SQLException {
    MachineUse use = MachineUse.read(primaryFirst);
    double began = clients.now();
    Repair repair =
        scenario.begin(primaryFirst, profile, line -> failures.add("the load has ended: " + line));
    double repaired;
    try {
      repaired = awaitEnd(scenario, clients, began);
      use = MachineUse.read(primaryFirst).minus(use);
    } finally {
      repair.apply();
    }
    double now = clients.now();
    await("a commit after the repair", () -> clients.log.hasCommitAfter(now));
    try {
      awaitFullyRedundant();
    } catch (CommandFailure e) {
      // Clients commit again, so their losses until now are still worth a report.
      isBroken = true;
      failures.add("never fully redundant: " + e.getMessage());
    }
    return new Times(began, repaired, clients.now(), use);
  }

  /** Waits until the repair is due, and returns that time. */
  private double awaitEnd(LoadScenario scenario, FixedRateClients clients, double began)
      throws IOException, SQLException {
    double end =
        switch (scenario.kind) {
          case HARMLESS -> clients.now() + profile.harmlessSeconds();
          case FAULT -> began + profile.faultSeconds();
          case STALL -> clients.now() + LoadScenario.STALL_SECONDS;
          case MOVE -> {
            await(
                "a commit on a new primary",
                () ->
                    !clients.log.listMoves().isEmpty()
                        && clients.log.listMoves().getLast() > began);
            yield clients.log.listMoves().getLast();
          }
        };
    clients.awaitTime(end);
    return end;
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
