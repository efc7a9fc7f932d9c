package dev.primacy.manager.tracking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.DismissRequest;
import dev.primacy.api.v1.LostSlot;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.Diagnostics;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A new tracker stands for a manager that has restarted, or has become the leader. */
final class ItemTrackerTest {
  private static final String NAME = "PgBouncer on app1 (/run/.s.PGSQL.6432)";
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration GRACE_PERIOD = ItemTracker.POOLER_GRACE_PERIOD;

  private final ClusterBuilder cluster = ClusterBuilder.aCluster().withPrimary("a");
  private final ClusterId id = cluster.state().id();
  private List<PoolerStatus> connected = List.of();
  private Map<NodeId, ServerDetails> details = Map.of();
  private MonoTime now = new MonoTime(0);

  private final ApplyingLog log = new ApplyingLog(cluster.state());
  private final ReplicatedClusters clusters =
      new ReplicatedClusters(
          log,
          () ->
              new TreeMap<>(
                  Map.of(id, new ControlLoop.Snapshot(cluster.view(), Optional.empty()))));
  private ItemTracker tracker = createTracker();

  @Test
  void aPoolerThatIsGoneIsAProblemUntilItIsDismissed() {
    connectAndLeave(NAME, "");
    assertThat(listProblemsAfter(GRACE_PERIOD))
        .singleElement()
        .extracting(Diagnostic::getRemedy)
        .asString()
        .endsWith("primacy dismiss orders --pooler '" + NAME + "'");

    tracker = createTracker();
    assertThat(listProblemsAfter(SECOND)).singleElement().matches(Diagnostics::isProblem);
    assertThatThrownBy(() -> dismiss(DismissRequest.newBuilder().setPooler("other")))
        .hasMessageContaining("known: [" + NAME);

    dismiss(DismissRequest.newBuilder().setPooler(NAME));
    assertThat(listProblemsAfter(GRACE_PERIOD)).isEmpty();
    assertThat(log.state().find(id)).as("no failover sees any of this").contains(cluster.state());
  }

  @Test
  void theProblemOfAGonePoolerHasItsClients() {
    connectAndLeave(NAME, "");
    var _ = listProblemsAfter(GRACE_PERIOD);
    var gone = PoolerStatus.newBuilder().setName(NAME).setGone(true).setClients(54).build();

    assertThat(ItemTracker.listProblems(log.state(), id, List.of(gone)))
        .singleElement()
        .matches(problem -> problem.getMessage().contains("with 54 clients"));
  }

  @Test
  void eachShortRestartIsNoProblemAndWritesNothing() {
    for (int i = 0; i < 3; i++) {
      connectAndLeave(NAME, "");
      assertThat(listProblemsAfter(GRACE_PERIOD.minus(SECOND))).isEmpty();
    }
    assertThat(log.entries).isOne();
  }

  @Test
  void aPoolerThatIsBackIsNoProblemEvenWithAnError() {
    connectAndLeave(NAME, "");
    assertThat(listProblemsAfter(GRACE_PERIOD)).hasSize(1);

    connected = List.of(PoolerStatus.newBuilder().setName(NAME).build());
    assertThat(ItemTracker.listProblems(log.state(), id, connected)).isEmpty();
    assertThatThrownBy(() -> dismiss(DismissRequest.newBuilder().setPooler(NAME)))
        .hasMessageContaining("still connected");

    connectAndLeave(NAME, "its port is closed");
    assertThat(listProblemsAfter(SECOND)).isEmpty();
  }

  @Test
  void onlyTheTimeAsLeaderCounts() {
    connectAndLeave(NAME, "");
    log.role = LogStatus.Role.FOLLOWER;
    assertThat(listProblemsAfter(GRACE_PERIOD)).isEmpty();

    log.role = LogStatus.Role.LEADER;
    assertThat(listProblemsAfter(SECOND)).isEmpty();
    assertThat(listProblemsAfter(GRACE_PERIOD)).hasSize(1);
  }

  @Test
  void anAdapterThatHasNeverWorkedIsNotMissed() {
    connectAndLeave(NAME, "no such socket");

    assertThat(listProblemsAfter(GRACE_PERIOD)).isEmpty();
  }

  @Test
  void aNameIsShortAndCannotLeaveItsQuotes() {
    connectAndLeave("x'; reboot; '" + "y".repeat(500), "");

    assertThat(listProblemsAfter(GRACE_PERIOD).getFirst().getRemedy())
        .matches(".* --pooler 'x__ reboot_ _y{187}'");
  }

  @Test
  void eachLossOfASlotIsAProblemUntilItIsDismissed() {
    reportLoss(7);
    assertThat(listProblemsAfter(SECOND)).hasSize(1);
    details = Map.of();
    tracker = createTracker();
    assertThat(listProblemsAfter(Duration.ofDays(400)))
        .singleElement()
        .matches(Diagnostics::isProblem);

    dismiss(DismissRequest.newBuilder().setSlot("cdc"));
    reportLoss(7);
    assertThat(listProblemsAfter(SECOND)).isEmpty();

    reportLoss(8);
    assertThat(listProblemsAfter(SECOND)).hasSize(1);
  }

  @Test
  void aDeletedClusterLeavesNothingBehind() {
    connectAndLeave(NAME, "");

    clusters.commit(new Entry.Change.DeleteCluster(id, cluster.state().revision()));

    assertThat(log.state().tracked()).isEmpty();
  }

  private ItemTracker createTracker() {
    return new ItemTracker(log, clusters, _ -> connected, _ -> details);
  }

  private void connectAndLeave(String name, String problem) {
    connected = List.of(PoolerStatus.newBuilder().setName(name).setProblem(problem).build());
    tracker.runRound(now);
    connected = List.of();
    tracker.runRound(now);
  }

  private void reportLoss(long timeline) {
    LostSlot slot = LostSlot.newBuilder().setName("cdc").setTimeline(timeline).build();
    details = Map.of(new NodeId("a"), ServerDetails.newBuilder().addLostSlots(slot).build());
  }

  private List<Diagnostic> listProblemsAfter(Duration time) {
    now = now.plus(time);
    tracker.runRound(now);
    return ItemTracker.listProblems(log.state(), id, connected);
  }

  private void dismiss(DismissRequest.Builder request) {
    var _ =
        new DismissHandler(clusters, log::state, _ -> connected)
            .handle(request.setCluster(id.name()).build());
  }
}
