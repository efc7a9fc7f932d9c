package dev.primacy.manager.agents;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ManagerAddress;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.metrics.Metrics;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * A manager confirms an agent's reports. An isolated primary relies on that, and the agent finds
 * the other managers by it.
 */
final class AgentConfirmationTest {

  private static final long CHANGED_AT = 6;

  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
  private LogStatus group = group(Optional.of(new ManagerId("m1")), CHANGED_AT);
  private final AgentStreams streams =
      new AgentStreams(
          new ManagerId("m1"),
          () -> FakeLog.only(cluster.state()),
          _ -> Optional.of(cluster.view()),
          (_, _) -> {},
          () -> group,
          Metrics.ofManager("m1"));

  @Test
  void namesAllManagersOfTheGroup() {
    assertThat(confirmation(cluster.state().id()).orElseThrow().getManagers().getManagersList())
        .extracting(ManagerAddress::getAddress)
        .containsExactly("m1:7400", "m4:7400");
  }

  @Test
  void namesNoManagersThatMayNotBecomeMembers() {
    group = group(Optional.of(new ManagerId("m1")), CHANGED_AT - 1);
    assertThat(confirmation(cluster.state().id()).orElseThrow().hasManagers()).isFalse();
  }

  @Test
  void saysThatThePrimaryIsDownBeforeAnyFailoverBegins() {
    assertThat(confirmation(cluster.state().id()).orElseThrow().getStanding().getLeaderDown())
        .isFalse();
    cluster.given(view -> view.judged(Verdict.UNREACHABLE));
    assertThat(confirmation(cluster.state().id()).orElseThrow().getStanding().getLeaderDown())
        .isTrue();
  }

  @Test
  void aManagerWithoutALeaderConfirmsNothing() {
    group = group(Optional.empty(), CHANGED_AT);
    assertThat(confirmation(cluster.state().id())).isEmpty();
  }

  /** Heartbeats are small, and may arrive while the entry that replaces a primary does not. */
  @Test
  void aFollowerThatLacksCommittedEntriesConfirmsNothing() {
    ManagerId leader = new ManagerId("m4");
    OptionalLong none = OptionalLong.empty();
    var ahead =
        new LogStatus.Member(leader, 1, "m4:7401", "m4:7400", OptionalLong.of(10), none, none);

    group =
        new LogStatus(
            LogStatus.Role.FOLLOWER, 1, Optional.of(leader), 10, 10, List.of(ahead), 1, true);
    assertThat(confirmation(cluster.state().id())).isPresent();

    group =
        new LogStatus(
            LogStatus.Role.FOLLOWER, 1, Optional.of(leader), 9, 9, List.of(ahead), 1, true);
    assertThat(confirmation(cluster.state().id())).isEmpty();
  }

  /** Managers that were removed from a group may have formed another one. */
  @Test
  void aGroupThatDoesNotKnowTheClusterConfirmsNothing() {
    assertThat(confirmation(new ClusterId("other"))).isEmpty();
  }

  @Test
  void aGroupThatTheAgentNoLongerObeysConfirmsNothing() {
    cluster.memory("a", m -> m.generation(1));
    assertThat(confirmation(cluster.state().id())).isEmpty();
  }

  /**
   * The agent would drop the slot of each node that had not joined yet at that point of the log.
   */
  @Test
  void aManagerThatStillReplaysItsLogConfirmsNothing() {
    cluster.promised("a");
    assertThat(confirmation(cluster.state().id())).isPresent();

    cluster.memory("a", m -> m.accepted(1, 1, cluster.state().revision() + 1));
    assertThat(confirmation(cluster.state().id())).isEmpty();
  }

  private Optional<ReportsReceived> confirmation(ClusterId of) {
    return streams.buildConfirmation(
        new AgentStreams.Key(of, new NodeId("a")), cluster.observationsByNode().report("a"), group);
  }

  private static LogStatus group(Optional<ManagerId> leader, long committed) {
    return new LogStatus(
        Role.FOLLOWER,
        1,
        leader,
        committed,
        committed,
        List.of(member("m1"), member("m4")),
        CHANGED_AT,
        true);
  }

  private static LogStatus.Member member(String name) {
    return new LogStatus.Member(
        new ManagerId(name),
        1,
        name + ":7401",
        name + ":7400",
        OptionalLong.empty(),
        OptionalLong.empty(),
        OptionalLong.empty());
  }
}
