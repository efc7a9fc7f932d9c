package dev.primacy.manager.metrics;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.operation.PhaseTime.Phase;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OperationCountsTest {

  private static final String ALL = "cluster=\"orders\",";
  private static final List<PhaseTime> MARKS =
      List.of(
          new PhaseTime(Phase.SUSPECTED, 0),
          new PhaseTime(Phase.BEGUN, 20),
          new PhaseTime(Phase.CANDIDATES_READY, 90),
          new PhaseTime(Phase.CHOSEN, 110),
          new PhaseTime(Phase.PROMOTED, 310),
          new PhaseTime(Phase.FIRST_COMMIT, 340));

  private final Metrics metrics = Metrics.ofManager("m1");
  private final OperationCounts counts = new OperationCounts(metrics, 0);
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void aFailoverIsCountedOnceByVerdictFenceAndOutcome() {
    failover();
    update();
    assertThat(operations("agent_confirmed", "confirmed")).isEqualTo(1);
    cluster.grantSyncStandby("c");
    update();
    assertThat(operations("agent_confirmed", "confirmed")).isEqualTo(1);
  }

  @Test
  void eachPhaseTookWhatLiesBetweenTheMarks() {
    failover();
    update();
    assertThat(sum("primacy_operation_seconds_sum", "manager=\"m1\",verdict=\"crashed\""))
        .isEqualTo(0.34);
    assertThat(phase("begun")).isEqualTo(0.02);
    assertThat(phase("candidates_ready")).isEqualTo(0.07);
    assertThat(phase("promoted")).isEqualTo(0.2);
    assertThat(phase("first_commit")).isEqualTo(0.03);
  }

  @Test
  void whereTheOldPrimaryStayedItsFenceSaysSo() {
    cluster.begin().choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "b c", 1).confirm("1");
    update();
    assertThat(operations("self_chosen", "confirmed")).isEqualTo(1);
  }

  @Test
  void oneThatANewerEpochTookOverIsSuperseded() {
    update();
    cluster.begin();
    update();
    assertThat(page().of("primacy_operations_total")).isEmpty();
    cluster.begin();
    update();
    assertThat(operations("none", "superseded")).isEqualTo(1);
  }

  @Test
  void whatEndedBeforeThisProcessBeganIsNotCountedAgain() {
    failover();
    new OperationCounts(metrics, 1).update(cluster.state()); // the builder's clock stands at 0
    assertThat(page().of("primacy_operations_total")).isEmpty();
  }

  private void failover() {
    update();
    cluster.begin().choosePromotion("b", "1:100", "c", 1);
    update();
    cluster.apply(
        new ReplicatedCommand.Confirm(cluster.state().epoch(), Texts.lineage("1:100 2"), MARKS));
  }

  private void update() {
    counts.update(cluster.state());
  }

  private Page page() {
    return Page.read(metrics.renderPage());
  }

  private double operations(String fence, String outcome) {
    return page()
        .value(
            "primacy_operations_total",
            ALL
                + "fence=\"%s\",manager=\"m1\",outcome=\"%s\",verdict=\"crashed\""
                    .formatted(fence, outcome));
  }

  private double phase(String phase) {
    return sum("primacy_operation_phase_seconds_sum", "manager=\"m1\",phase=\"" + phase + "\"");
  }

  private double sum(String name, String labels) {
    return page().value(name, ALL + labels);
  }
}
