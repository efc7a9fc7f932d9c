package dev.primacy.manager.page;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Verdict;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.operator.ClusterSummaries;
import dev.primacy.manager.overview.Rating;
import dev.primacy.manager.overview.Statement;
import org.junit.jupiter.api.Test;

/** What the page is told to show. */
final class PageModelTest {

  private final StatusResponse.Builder status = buildHealthyStatus();
  private final ClusterStatus.Builder cluster = status.getClustersBuilder(0);

  @Test
  void aHealthyClusterIsGreen() {
    PageModel model = show("");

    assertThat(model.title()).isEqualTo("orders: writes work; steady");
    assertThat(model.health().rating()).isEqualTo(Rating.GOOD);
    assertThat(model.nodes().values()).allMatch(node -> node.rating() == Rating.GOOD);
    assertThat(model.notices()).isEmpty();
  }

  @Test
  void aFollowerThatAnswersForItselfSaysSo() {
    status.setAnsweredBy("m2");

    assertThat(show("").notices()).singleElement().asString().contains("in place of the leader m1");
    assertThat(show("").health()).isEqualTo(new Statement(Rating.UNSETTLED, "health unknown"));
  }

  @Test
  void aDoubtAboutWritesReachesTheAnswerThePrimaryAndTheTableOfClusters() {
    cluster.addDiagnostics(DiagnosticCode.PRIMARY_IN_DOUBT.create("no report", "look"));

    assertThat(show("").answers().getFirst().title())
        .isEqualTo(new Statement(Rating.UNSETTLED, "writes unknown"));
    assertThat(show("").nodes())
        .extractingByKey("n1")
        .matches(node -> node.rating() == Rating.UNSETTLED);

    status.addClusters(cluster.build().toBuilder().setName("wages").clearDiagnostics());
    assertThat(show("").rows()).map(PageModel.Row::writes).containsExactly("unknown", "work");
  }

  @Test
  void theTableOfClustersIsNeitherRedderNorGreenerThanEachCluster() {
    status.addClusters(cluster.build().toBuilder().setName("wages"));
    assertThat(show("").health().rating()).isEqualTo(Rating.GOOD);

    cluster.addPauses(Pause.getDefaultInstance());
    cluster.getNodesBuilderList().forEach(node -> node.setAgentPaused(true));
    assertThat(show("").health())
        .isEqualTo(new Statement(Rating.UNSETTLED, "a pause or routine work"));

    cluster.addPoolersBuilder().setName("PgBouncer").setProblem("it does not answer");
    assertThat(show("").rows()).map(PageModel.Row::writes).containsExactly("impaired", "work");
    assertThat(show("").health().rating()).isEqualTo(Rating.BAD);
  }

  @Test
  void aPoolerThatHasJustGoneIsNotGreen() {
    cluster.addPoolersBuilder().setName("PgBouncer").setGone(true).setProblem("it is silent");

    assertThat(show("").health().rating()).isEqualTo(Rating.UNSETTLED);
    assertThat(show("").answers().getFirst().text()).isEqualTo("PgBouncer: it is silent");

    status.addClusters(cluster.build().toBuilder().setName("wages").clearPoolers());
    assertThat(show("").health().rating()).isEqualTo(Rating.UNSETTLED);
  }

  @Test
  void aPauseExcusesAStoppedStandbyButNoStoppedPrimary() {
    cluster.addPauses(Pause.getDefaultInstance()).setVerdict(Verdict.VERDICT_CRASHED);
    cluster.clearFailoverBudget();
    cluster
        .getNodesBuilderList()
        .forEach(node -> node.setAgentPaused(true).setState(NodeState.NODE_STATE_DOWN));

    PageModel model = show("");

    assertThat(model.nodes()).extractingByKey("n1").matches(node -> node.rating() == Rating.BAD);
    assertThat(model.nodes())
        .extractingByKey("n2")
        .matches(node -> node.rating() == Rating.UNSETTLED);
    assertThat(model.health().rating()).isEqualTo(Rating.BAD);
  }

  @Test
  void anAddressCannotPutASentenceOnThePage() {
    assertThat(show("type this: rm -rf").notices())
        .containsExactly("this address names no cluster");
    assertThat(show("orders").notices()).isEmpty();
  }

  private PageModel show(String wanted) {
    return PageModel.of(
        wanted,
        ClusterSummaries.summarize(Diagnostics.addTo(status.build(), 0)),
        HistoryResponse.getDefaultInstance());
  }

  private static StatusResponse.Builder buildHealthyStatus() {
    StatusResponse.Builder status = StatusResponse.newBuilder().setAnsweredBy("m1");
    status.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    status.addManagersBuilder().setId("m2").setRole(ManagerRole.MANAGER_ROLE_FOLLOWER);
    status.addManagersBuilder().setId("m3").setRole(ManagerRole.MANAGER_ROLE_FOLLOWER);
    ClusterStatus.Builder cluster =
        status.addClustersBuilder().setName("orders").setPrimary("n1").setPhase(Phase.PHASE_STEADY);
    cluster.getFailoverBudgetBuilder().setPrimaryUp(true);
    cluster.getDurabilityBuilder().setRule("1 of (n2)").setRequired(1).addSyncStandbys("n2");
    cluster
        .addNodesBuilder()
        .setName("n1")
        .setRole(Role.ROLE_PRIMARY)
        .setState(NodeState.NODE_STATE_RUNNING)
        .setVerdict(Verdict.VERDICT_HEALTHY);
    cluster
        .addNodesBuilder()
        .setName("n2")
        .setRole(Role.ROLE_STANDBY)
        .setState(NodeState.NODE_STATE_STREAMING)
        .setVerdict(Verdict.VERDICT_HEALTHY);
    return status;
  }
}
