package dev.primacy.harness;

import dev.primacy.api.v1.FencingEvidence;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.PhaseTime;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.FaultScenario.Measured;
import dev.primacy.localcluster.AcknowledgedWriter;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One measurement: causes a fault while a client commits rows, repairs it, and then looks for every
 * acknowledged row.
 */
public final class Trial implements AutoCloseable {

  private static final Duration WRITE_INTERVAL = Duration.ofMillis(1);
  private static final Duration CONNECT_INTERVAL = Duration.ofMillis(50);
  private static final int ROWS_BEFORE = 200;
  private static final int ROWS_WITHOUT = 1000;
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The result of one trial.
   *
   * @param figure the value that the scenario measures
   * @param healing from the beginning of the repair until the cluster has its full redundancy
   * @param acknowledged the rows that were acknowledged since the last trial
   * @param lost the acknowledged rows that have gone missing since the last trial
   * @param verdict on the replaced primary; empty without a record of that
   * @param phases milliseconds from the beginning of the suspicion to each phase, in order
   */
  public record Result(
      Duration figure,
      Duration healing,
      int acknowledged,
      int lost,
      String verdict,
      List<String> fences,
      Map<String, Long> phases) {

    @Override
    public String toString() {
      return "%d ms, redundant after %d ms, acknowledged %d, lost %d, verdict %s, fence %s, phases %s"
          .formatted(
              figure.toMillis(), healing.toMillis(), acknowledged, lost, verdict, fences, phases);
    }
  }

  private final FailoverCluster cluster;
  private final ChaosWriter writer;
  private AcknowledgedWriter.Comparison before = new AcknowledgedWriter.Comparison(0, List.of());

  private Trial(FailoverCluster cluster, ChaosWriter writer) {
    this.cluster = cluster;
    this.writer = writer;
  }

  public static Trial prepare(FailoverCluster cluster) throws SQLException {
    return new Trial(cluster, ChaosWriter.start(cluster.connectionString(), WRITE_INTERVAL));
  }

  /** Prepares a trial with the writer that the scenario needs. */
  public static Trial prepare(FailoverCluster cluster, FaultScenario scenario) throws SQLException {
    if (scenario.outage().isEmpty()) {
      return prepare(cluster);
    }
    ChaosWriter writer = ChaosWriter.start(cluster.connectionString(), CONNECT_INTERVAL);
    writer.useLargeRowsAndNewConnections();
    return new Trial(cluster, writer);
  }

  /** Waits until all is healthy, with the primary on the host where the scenario needs it. */
  public void arrange(FaultScenario scenario) {
    cluster.arrange(scenario, RECOVERY_TIMEOUT);
  }

  public Result run(FaultScenario scenario) throws SQLException {
    // A write gap begins with an acknowledged write, so there must be one first.
    require(writer.awaitMore(ROWS_BEFORE, LIMIT));
    int gaps = writer.gaps().size();
    long epoch = cluster.epoch();
    Repair repair = cluster.inject(scenario);
    switch (scenario.measured()) {
      case WRITE_GAP -> require(writer.awaitGap(gaps, LIMIT).isPresent());
      case NO_GAP -> require(writer.awaitMore(ROWS_WITHOUT, LIMIT));
      case GAPS_OF_OUTAGE -> awaitEnd(scenario.outage().orElseThrow(), gaps);
    }
    long repairedAt = System.nanoTime();
    repair.apply();
    if (scenario.outage().isPresent()) {
      require(writer.awaitMore(1, RECOVERY_TIMEOUT), RECOVERY_TIMEOUT);
    }
    cluster.awaitSteady(RECOVERY_TIMEOUT);
    Duration healing = Duration.ofNanos(System.nanoTime() - repairedAt);
    AcknowledgedWriter.Comparison comparison = writer.compare();
    Result result =
        result(
            gapSince(gaps),
            healing,
            comparison,
            scenario.measured() == Measured.WRITE_GAP || cluster.epoch() > epoch
                ? operationAfter(epoch)
                : Optional.empty());
    before = comparison;
    return result;
  }

  /**
   * An outage ends early if writes have stopped and are back. A partial partition does not, because
   * its time to redundancy depends on its length.
   */
  private void awaitEnd(FaultScenario.Outage outage, int gaps) {
    Deadline end = Deadline.after(outage.length());
    var _ = writer.awaitGap(gaps, outage.length());
    boolean mayEndEarly = outage.fault() != NetworkFault.PARTIAL_PARTITION;
    var _ = writer.awaitMore(mayEndEarly ? ROWS_BEFORE : Integer.MAX_VALUE / 2, end.remaining());
  }

  private Result result(
      Duration figure,
      Duration healing,
      AcknowledgedWriter.Comparison comparison,
      Optional<OperationRecord> operation) {
    return new Result(
        figure,
        healing,
        comparison.acknowledged() - before.acknowledged(),
        comparison.lost().size() - before.lost().size(),
        operation.map(Trial::verdict).orElse(""),
        operation.map(Trial::fences).orElse(List.of()),
        operation.map(Trial::phases).orElse(Map.of()));
  }

  /**
   * Adds up all gaps. If writes stop again before the cluster is healthy, that belongs to this
   * fault.
   */
  private Duration gapSince(int gaps) {
    return writer.gaps().stream()
        .skip(gaps)
        .map(AcknowledgedWriter.Gap::length)
        .reduce(Duration.ZERO, Duration::plus);
  }

  private Optional<OperationRecord> operationAfter(long epoch) {
    if (cluster.epoch() <= epoch) {
      throw new CommandFailure(Exit.FAILED, "there was no failover after this fault");
    }
    return cluster.lastOperation();
  }

  private static void require(boolean inTime) {
    require(inTime, LIMIT);
  }

  private static void require(boolean inTime, Duration limit) {
    if (!inTime) {
      throw new CommandFailure(
          Exit.FAILED, "the cluster did not recover within %d s".formatted(limit.toSeconds()));
    }
  }

  private static String verdict(OperationRecord operation) {
    return operation.getCause().getVerdict().name().substring("VERDICT_".length());
  }

  private static List<String> fences(OperationRecord operation) {
    return operation.getChoice().getFencesList().stream()
        .map(FencingEvidence::getKind)
        .map(kind -> kind.name().substring("FENCING_EVIDENCE_KIND_".length()))
        .toList();
  }

  private static Map<String, Long> phases(OperationRecord operation) {
    Map<String, Long> phases = new LinkedHashMap<>();
    for (PhaseTime mark : operation.getPhaseTimesList()) {
      phases.put(mark.getPhase().name().substring("OPERATION_PHASE_".length()), mark.getMillis());
    }
    return phases;
  }

  @Override
  public void close() {
    writer.close();
  }
}
