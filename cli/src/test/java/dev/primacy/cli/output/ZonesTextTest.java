package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.ZoneLossOutcome;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ZonesTextTest {
  private final StatusResponse.Builder status = StatusResponse.newBuilder();
  private final ClusterStatus.Builder cluster = status.addClustersBuilder();

  @BeforeEach
  void promise() {
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    cluster.setName("orders").setPhase(Phase.PHASE_STEADY).setPrimary("n1");
    cluster.getFailoverBudgetBuilder().setPrimaryUp(true);
    cluster.getPolicyBuilder().setSynchronousStandbys(1).setOtherZone(true);
    cluster.getDurabilityBuilder().setRule("1 of (n2_2)").setRequired(1).addSyncStandbys("n2");
    cluster.addNodesBuilder().setName("n1").setZone("a");
  }

  @Test
  void aBrokenPromiseIsAProblemInCheckAndStatus() {
    assertThat(Answers.listProblems(status.build())).isEmpty();

    cluster.getDurabilityBuilder().setZonePromiseBroken(true);

    assertThat(Answers.listProblems(status.build()))
        .singleElement()
        .asString()
        .contains("synchronous.other_zone is not in force");
    assertThat(String.join("\n", Answers.printStatus(cluster.build())))
        .contains("needs attention", " and 1 of (n2)\n", "other_zone is not in force");
  }

  @Test
  void aBrokenPromiseSaysIfCommitsWaitForNobody() {
    cluster.getDurabilityBuilder().setZonePromiseBroken(true).setRequired(0);

    assertThat(Answers.listProblems(status.build()).getFirst())
        .contains("commits wait for no standby");
  }

  @Test
  void aNodeWithoutAZoneIsAProblem() {
    cluster.addNodesBuilder().setName("n2");

    assertThat(Answers.listProblems(status.build()))
        .singleElement()
        .asString()
        .contains("n2 has no zone");
  }

  @Test
  void theLossOfTheManagersMajorityIsAWarningEvenIfWritesContinue() {
    cluster
        .addZoneLossesBuilder()
        .setZone("b")
        .setOutcome(ZoneLossOutcome.ZONE_LOSS_OUTCOME_WRITES_CONTINUE);

    List<String> lines = Answers.printCheck(status.build());

    assertThat(lines)
        .filteredOn(line -> line.startsWith("warning"))
        .satisfiesExactly(
            line -> assertThat(line).contains("zone b", "too few for a failover"),
            line -> assertThat(line).contains("no zone is known for manager m1"));
  }
}
