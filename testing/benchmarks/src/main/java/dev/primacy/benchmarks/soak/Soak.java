package dev.primacy.benchmarks.soak;

import dev.primacy.benchmarks.fixtures.UpdateJob;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Runs rounds on one cluster, and checks it after each. */
public final class Soak {
  private static final int BATCH_ACCOUNTS = 300_000;

  /** Outlasts the 15 s after which a primary that refuses clients is replaced, and one probe. */
  private static final Duration NEEDLESS_FAILOVER_WINDOW = Duration.ofSeconds(25);

  private interface Step {
    void run() throws IOException, SQLException, InterruptedException;
  }

  private final SoakPlan plan;
  private final PrintStream out;
  private final SoakCluster site;
  private final SoakReport report;
  private final WriteGaps gaps;
  private final Workload workload;
  private final ChangeConsumer consumer;
  private Optional<UpdateJob> batchJob = Optional.empty();
  private Runnable endComplication = () -> {};
  private Repair pendingRepair = ClusterUnderTest.HEALS_BY_ITSELF;
  private String stage = "at the start";
  private String hit = "";
  private boolean mayCancelEarly;
  private int number;
  private long checkedEpoch;

  public Soak(SoakPlan plan, LocalClusterLayout.Spec spec, PrintStream out) {
    this.plan = plan;
    this.out = out;
    site = new SoakCluster(plan, spec);
    report = new SoakReport(out);
    gaps = report.gaps;
    workload = new Workload(site.cluster.connectionString(), gaps);
    consumer = new ChangeConsumer(site, workload);
  }

  /** Writes the page, and returns whether all checks have passed. */
  public boolean run(Path page, String machine) throws IOException {
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(site::close));
    report.addNote(plan.formatCommand(plan.givenRounds(), site.layout.binDir()));
    report.addNote(machine);
    try (site;
        workload;
        consumer) {
      boolean hasHealed = check(Check.HEALS, this::start) && runRounds();
      batchJob.ifPresent(job -> {
        job.close();
        report.addNote(
            "the batch job has updated %d rows".formatted(job.countCommits() * plan.batchRows()));
      });
      if (hasHealed) {
        checkAtEnd();
      }
      report.addNote(
          "%d rounds in %d minutes; %s; %s"
              .formatted(
                  number,
                  Math.round(gaps.now() / 60),
                  workload.ledger.describe(),
                  consumer.describe()));
      if (!report.hasPassed()) {
        List.of("status", "explain", "history").forEach(site.operator::run);
        report.addNote("the logs are in " + site.layout.directory() + "; begin with soak.log");
      }
      report.write(page);
    }
    if (report.hasPassed()) {
      DurableFiles.deleteTree(site.layout.directory());
    }
    return report.hasPassed();
  }

  private void start() throws IOException, SQLException {
    site.start(out::println);
    report.addNote(
        "PostgreSQL %s, %s, %s"
            .formatted(
                site.executeOnPrimary("show server_version"),
                SoakPlan.describe(plan.layout()),
                plan.buildPolicy()));
    if (plan.batchRows() > 0) {
      startBatchJob();
    }
    consumer.subscribe();
    gaps.start();
    workload.start();
    plan.defects().forEach(defect -> defect.plant(site));
    awaitFullyRedundant();
    requireNoLoss();
  }

  private void startBatchJob() {
    site.executeOnPrimary(
        "set role app; create table pgbench_accounts (aid int primary key, abalance int, filler char(84));"
            + " insert into pgbench_accounts select generate_series(1, %d), 0, ''"
                .formatted(BATCH_ACCOUNTS));
    batchJob =
        Optional.of(
            UpdateJob.start(
                site.cluster.connectionString(), BATCH_ACCOUNTS, 1, plan.batchRows(), 1));
  }

  /** Returns whether the cluster is fully redundant afterwards. */
  private boolean runRounds() {
    Deadline end = Deadline.after(plan.length());
    Iterator<Round> rounds = plan.drawRounds().iterator();
    boolean isFullyRedundant = true;
    while (report.allowsMoreRounds()
        && rounds.hasNext()
        && (!end.hasPassed() || !plan.givenRounds().isEmpty())) {
      isFullyRedundant = runRound(rounds.next());
    }
    return isFullyRedundant;
  }

  private boolean runRound(Round round) {
    number++;
    stage = "in round " + number;
    hit = "nothing";
    mayCancelEarly =
        round.complication().isPresent()
            || List.of(Fault.STALL, Fault.SLOW_DISK, Fault.HUNG_VOLUME).contains(round.fault());
    boolean hadPassed = report.hasPassed();
    out.printf("round %d: %s%n", number, round);
    site.operator.log("round " + number + ": " + round);
    double began = gaps.now();
    boolean isFullyRedundant =
        check(Check.HEALS, () -> runWithComplication(round))
            && check(Check.HEALS, this::awaitFullyRedundant);
    if (isFullyRedundant) {
      checkAfterRound();
      repairFault();
    }
    report.addRound(number, round, hit, began);
    if (hadPassed != report.hasPassed() || !report.allowsMoreRounds()) {
      report.addNote(
          "to repeat this round alone: "
              + plan.formatCommand(List.of(round), site.layout.binDir()));
    }
    return isFullyRedundant;
  }

  private void runWithComplication(Round round) throws InterruptedException {
    if (round.fault().needsTwoWitnesses()) {
      site.operator.repeat("resume"); // an earlier round may have used the one move in ten minutes
    }
    try {
      if (round.complication().isPresent()) {
        beginComplication(round.complication().get());
      }
      if (round.endsComplication(Complication.End.BEFORE_CHORE)) {
        endComplication.run();
        site.operator.awaitPassedCheck();
      }
      runChoreWithFault(round);
      if (round.endsComplication(Complication.End.WHEN_REDUNDANT)) {
        workload.awaitCommit(Check.HEALS, "writes have not resumed while the application runs");
        site.awaitReplication();
      }
    } finally {
      endComplication.run();
    }
  }

  private void beginComplication(Complication complication) throws InterruptedException {
    long epoch = site.fetchStatus().getEpoch();
    ImpoliteApplication application = new ImpoliteApplication(site, workload);
    endComplication =
        () -> {
          endComplication = () -> {};
          try (application) {
            List.of("status", "check").forEach(site.operator::run); // for the log
          }
          site.slowReplay.close();
          site.operator.log("the complication has ended");
        };
    application.begin(complication);
    report.addPass(Check.COMPLICATION);
    site.operator.log("the complication has its effect");
    if (complication != Complication.SLOW_REPLAY) { // its backlog would grow meanwhile
      requireUndisturbedCluster(complication, epoch);
    }
  }

  /** Checks what the application does to a cluster without a chore or a fault. */
  private void requireUndisturbedCluster(Complication complication, long epoch)
      throws InterruptedException {
    Thread.sleep(NEEDLESS_FAILOVER_WINDOW);
    long now = site.fetchStatus().getEpoch();
    Check.NO_NEEDLESS_FAILOVER.require(now == epoch, "epoch " + now + " has begun");
    report.addPass(Check.NO_NEEDLESS_FAILOVER);
    if (!complication.mayStopWrites(plan.commitMode())) {
      workload.awaitCommit(Check.HEALS, "the application alone has stopped all writes");
    }
    if (complication == Complication.RETRIES) {
      Check.HEALS.await("no superuser can log in", () -> !site.executeOnAll("select").isEmpty());
    }
    if (complication == Complication.RETRIES || complication == Complication.PRIMARY_LOCKS) {
      Check.CHECK_IS_RIGHT.await(
          "it passes, although the primary refuses clients",
          () -> !site.operator.run("check").succeeded());
    }
  }

  private void runChoreWithFault(Round round) throws InterruptedException {
    NodeId subject =
        round.chore() == Chore.REPLACE_PRIMARY
            ? site.cluster.findPrimary()
            : site.findNextStandby();
    Optional<ManagerId> leader = Optional.of(site.testbed.leader());
    Runnable work = round.chore().begin(site, subject, number);
    NodeId victim =
        switch (round.victim()) {
          case PRIMARY -> site.cluster.findPrimary();
          case STANDBY -> subject;
          case LEADER ->
              site.listNodes().stream()
                  .filter(node -> site.cluster.managerBeside(node).equals(leader))
                  .findFirst()
                  .orElseGet(site.cluster::findPrimary);
        };
    CompletableFuture<Boolean> repaired = new CompletableFuture<>();
    site.operator.expectRepair(repaired);
    FutureTask<Boolean> chore = new FutureTask<>(work, true);
    try {
      boolean hasEnded =
          Thread.ofPlatform().name("chore").daemon().start(chore).join(round.delay());
      hit =
          round.fault().describeTarget(victim)
              + (hasEnded ? " as the chore ended" : " during the chore");
      causeAndRepairFault(round, victim);
      if (round.endsComplication(Complication.End.AT_REPAIR)) {
        site.slowReplay.awaitEnd();
        endComplication.run();
      }
      repaired.complete(true);
      chore.get();
      if (round.chore() == Chore.ROLLING_RESTART && round.has(Complication.SLOW_REPLAY)) {
        report.addPass(Check.NO_TIMEOUT);
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } finally {
      repaired.complete(true);
      chore.cancel(true);
    }
  }

  private void causeAndRepairFault(Round round, NodeId victim) throws InterruptedException {
    site.operator.log(SoakPlan.describe(round.fault()) + " hits " + hit);
    Repair repair = round.fault().inject(site, victim);
    pendingRepair =
        () -> {
          repair.apply();
          site.operator.log("the fault is repaired");
        };
    try {
      Thread.sleep(round.length());
      if (promisesWrites(round)) {
        String otherwise = "writes have not resumed while the fault lasts";
        if (!check(
            Check.CHECK_IS_RIGHT,
            () ->
                workload.awaitCommit(Check.CHECK_IS_RIGHT, round.findWriteTimeout(), otherwise))) {
          List.of("status", "explain").forEach(site.operator::run);
        }
      }
    } finally {
      if (!round.fault().forgetsConnections()) {
        repairFault();
      }
    }
  }

  private void repairFault() {
    pendingRepair.apply();
    pendingRepair = ClusterUnderTest.HEALS_BY_ITSELF;
  }

  private boolean promisesWrites(Round round) {
    return round.promisesWrites()
        && !(round.fault().needsTwoWitnesses() && plan.countNodes() == 2)
        && (round.endsComplication(Complication.End.BEFORE_CHORE)
            || round
                .complication()
                .filter(each -> each.mayStopWrites(plan.commitMode()))
                .isEmpty());
  }

  private void awaitFullyRedundant() throws SQLException {
    workload.awaitCommit(Check.HEALS, "writes have not resumed");
    site.awaitReplication();
    consumer.followPrimary(plan.isAsync());
    consumer.requireEqualRows();
    consumer.awaitSlotCopies();
    report.addPass(Check.CONSUMER);
    site.operator.awaitPassedCheck();
    workload.awaitCommit(Check.CHECK_IS_RIGHT, "there is no commit, although the check has passed");
  }

  private void checkAfterRound() {
    check(Check.CHECK_IS_RIGHT, this::requireOnePrimaryWithStandbys);
    check(Check.NO_LOST_COMMIT, this::requireNoLoss);
    if (!plan.isAsync()) {
      check(Check.ONE_PRIMARY, workload.ledger::requireOnePrimary);
    }
    check(Check.EQUAL_TABLES, this::requireEqualTables);
    check(Check.AMCHECK, () -> runAmcheck("public"));
    check(
        Check.NO_CLONE,
        () -> {
          List<NodeId> cloned = site.listClonedNodes();
          Check.NO_CLONE.require(cloned.isEmpty(), "these nodes were cloned: " + cloned);
        });
    check(Check.HEALS, () -> report.resources.sample(site));
  }

  private void checkAtEnd() {
    stage = "at the end";
    check(Check.AMCHECK, () -> runAmcheck("*"));
    check(Check.RESTORE, this::requireCompleteRestore);
    if (report.resources.hasEnoughSamples()) {
      check(Check.NO_GROWTH, report.resources::requireNoGrowth);
    }
  }

  /** Asks the servers themselves whether they are as a passed check says. */
  private void requireOnePrimaryWithStandbys() {
    List<String> inRecovery = site.executeOnAll("select pg_is_in_recovery()");
    Check.CHECK_IS_RIGHT.require(
        Collections.frequency(inRecovery, "f") == 1,
        "it has passed, but pg_is_in_recovery() gives " + inRecovery);
  }

  private void requireNoLoss() throws SQLException {
    long epoch = site.fetchStatus().getEpoch();
    List<CommitLedger.Commit> commits = workload.ledger.takeUnchecked();
    BitSet cancelled = workload.ledger.takeCancelled();
    BitSet rows = readPrimary();
    cancelled.andNot(rows);
    if (!cancelled.isEmpty()) {
      requireReportedLoss(cancelled);
    }
    boolean mayLose = plan.isAsync() && site.hasFailedOverSince(checkedEpoch);
    checkedEpoch = epoch;
    workload.ledger.requireRows(commits, rows, mayLose ? SoakPlan.ASYNC_LOSS_BYTES : 0);
  }

  /** Only a stalled host, disk or statement lets a cancel request come before the agent's hold. */
  private void requireReportedLoss(BitSet cancelled) {
    Check.NO_LOST_COMMIT.require(
        mayCancelEarly, "the cancelled rows " + cancelled + " got a success, and are missing");
    Check.NO_LOST_COMMIT.await(
        "history does not report the lost rows " + cancelled,
        () -> site.operator.run("history").output().contains("LOST COMMITS"));
    report.addNote("history has reported the loss of the cancelled rows " + cancelled);
  }

  private BitSet readPrimary() throws SQLException {
    return workload.readRows(site.layout.node(site.cluster.findPrimary()).postgres());
  }

  private void requireEqualTables() {
    String digest =
        "select count(*), sum(hashtext(w::text)) from acknowledged_writes w where id <= "
            + workload.ledger.lastId();
    Check.EQUAL_TABLES.await(
        "the tables differ", () -> site.executeOnAll(digest).stream().distinct().count() == 1);
  }

  private void runAmcheck(String schema) {
    for (PlannedNode node : site.layout.nodes()) {
      SetupCommand.require(
          site.layout
              .user()
              .wrapCommand(
                  List.of(
                      site.layout.binDir().resolve("pg_amcheck").toString(),
                      "--heapallindexed",
                      "--schema=" + schema,
                      "--host=" + node.socketDir(),
                      "--port=" + node.postgres().port(),
                      LocalClusterLayout.APPLICATION)),
          "",
          Check.WAIT_TIMEOUT);
    }
  }

  private void requireCompleteRestore() throws IOException, SQLException {
    BitSet rows = readPrimary();
    site.archiveAllWal();
    workload.close();
    CommitLedger.requireAll(
        Check.RESTORE, rows, site.archive.restoreAndReadRows(workload), "are missing");
    List<String> clashes = site.archive.namesWithTwoContents();
    Check.RESTORE.require(clashes.isEmpty(), "the archive was offered two contents for " + clashes);
  }

  /** Records the result of a step. A step that cannot be carried out has failed too. */
  private boolean check(Check check, Step step) {
    try {
      step.run();
      report.addPass(check);
      return true;
    } catch (Check.Violation e) {
      report.addFailure(e.check, stage, String.valueOf(e.getMessage()));
    } catch (IOException | SQLException | CommandFailure e) {
      report.addFailure(check, stage, String.valueOf(e.getMessage()));
    } catch (RuntimeException bug) {
      bug.printStackTrace(out);
      report.addFailure(check, stage, "the soak itself has failed: " + bug);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      report.addFailure(check, stage, "the soak was interrupted");
    }
    return false;
  }
}
