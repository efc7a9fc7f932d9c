package dev.primacy.agent.clients.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.control.HealthCheckFacts;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.wire.OrderMapper;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Follows the health checks through observation, adoption and release, with the managers' real
 * answers.
 */
final class HealthChecksTest {

  static final Goal OBSERVE = new Goal.Observe(false, true);
  static final Goal ADOPT = new Goal.Adopt(7, Optional.empty(), 1, 9, false);
  static final ObservedServer ALONE = PrimaryBuilder.aPrimary().build();
  private static final ObservedServer PRIMARY =
      PrimaryBuilder.aPrimary()
          .at("1:300")
          .standbyNames("ANY 1 (\"pg-b\")")
          .walsender("pg-b", 300)
          .build();
  private static final ObservedServer STANDBY =
      StandbyBuilder.aStandby().at("1:300").streamingFrom("a:5432", "pg-b").build();
  private static final ClusterState RELEASED =
      cluster().apply(new ReplicatedCommand.Release(Optional.empty())).state();

  private long skipped;
  private int commits;
  private final HealthChecks checks =
      new HealthChecks(() -> commits++, () -> System.nanoTime() + skipped);

  private static ClusterBuilder cluster() {
    return ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  }

  static AgentReport report(Goal goal, ObservedServer server) {
    return cluster()
        .sees("b", server)
        .memory("b", memory -> memory.goal(goal))
        .observationsByNode()
        .report("b");
  }

  private void hear(Goal goal, ObservedServer own, ObservedServer other) {
    AgentReport report = report(goal, own);
    checks.onReport(report);
    checks.onConfirmation(
        OrderMapper.writeStanding(
            RELEASED,
            report.node(),
            HealthCheckFacts.ofObserved(
                RELEASED,
                report,
                List.of(report, cluster().sees("a", other).observationsByNode().report("a")))));
    checks.onReport(report);
  }

  private List<String> passing() {
    return Stream.of("/primary", "/replica", "/sync?lag=1MB", "/async", "/readiness")
        .filter(path -> checks.passes(URI.create(path)))
        .toList();
  }

  @Test
  void anObservedServerAnswersByItsRealRoleWithoutACommit() {
    for (Goal goal : List.of(OBSERVE, ADOPT)) {
      hear(goal, STANDBY, PRIMARY);
      assertThat(passing()).containsExactly("/replica", "/sync?lag=1MB", "/readiness");
      hear(goal, PRIMARY, STANDBY);
      assertThat(passing()).containsExactly("/primary", "/readiness");
    }
    assertThat(commits).isZero();
  }

  @Test
  void foreignDataInviteNobody() {
    hear(new Goal.Observe(false, false), STANDBY, PRIMARY);
    assertThat(passing()).isEmpty();
    hear(new Goal.Observe(false, false), PRIMARY, STANDBY);
    assertThat(passing()).isEmpty();
  }

  @Test
  void ofTwoPrimariesOnlyTheOneWithStandbysPasses() {
    hear(OBSERVE, PRIMARY, ALONE);
    assertThat(passing()).contains("/primary");
    hear(OBSERVE, ALONE, PRIMARY);
    assertThat(passing()).isEmpty();
    hear(OBSERVE, ALONE, ALONE);
    assertThat(passing()).isEmpty();
    skipped += Duration.ofSeconds(6).toNanos();
    assertThat(passing()).as("also when the managers fall silent").isEmpty();
  }

  @Test
  void aBusyServerIsThePrimaryOnlyIfItWasBefore() {
    ObservedServer busy = new ObservedServer.Unresponsive("busy");
    hear(OBSERVE, STANDBY, STANDBY);
    hear(OBSERVE, busy, STANDBY);
    assertThat(passing()).isEmpty();
    hear(OBSERVE, PRIMARY, STANDBY);
    hear(OBSERVE, busy, STANDBY);
    assertThat(passing()).contains("/primary");
  }

  @Test
  void aHalfAdoptedPrimaryNeedsTheManagersOrAStandby() {
    hear(ADOPT, PRIMARY, STANDBY);
    skipped += Duration.ofSeconds(6).toNanos();
    assertThat(passing()).contains("/primary");
    checks.onReport(report(ADOPT, ALONE));
    assertThat(passing()).isEmpty();
  }

  @Test
  void aStandbyKeepsItsAnswersWhileItConnectsUnderItsNewName() {
    hear(ADOPT, STANDBY, PRIMARY);
    checks.onConfirmation(
        NodeStanding.newBuilder().setEpoch(2).setOtherPrimary(true).setSyncStandby(true).build());
    checks.onReport(
        cluster().sees("b", StandbyBuilder.aStandby().build()).observationsByNode().report("b"));
    assertThat(passing()).containsExactly("/replica", "/sync?lag=1MB", "/readiness");
    skipped += Duration.ofSeconds(6).toNanos();
    assertThat(passing()).containsExactly("/replica");
  }

  @Test
  void thePrimarysLastReportHoldsWhileAStalledVolumeBlocksTheAgent() {
    checks.onReport(
        report(NodeGoals.computeGoal(cluster().view(), new NodeId("a")).orElseThrow(), PRIMARY));
    skipped += Duration.ofMinutes(1).toNanos();
    assertThat(checks.findRecentChecks()).isEmpty();

    checks.onVolumeStall();

    assertThat(checks.findRecentChecks()).isPresent();
  }
}
