package dev.primacy.core.candidate;

import static dev.primacy.core.candidate.LostPrimaryClusters.election;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.decision.NodeProvisioning;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.ForcedFailover.Accepted;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which missing evidence an operator's attestation replaces in a forced failover. */
final class OperatorEvidenceTest {

  private static final boolean DOWN = true;

  /** Nodes a and c are silent. Of the two synchronous standbys, only b is left. */
  private static ClusterBuilder left() {
    return aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .silent("a", 60_000)
        .silent("c", 60_000);
  }

  private static ClusterBuilder forced(
      ClusterBuilder cluster, String to, boolean down, Optional<Accepted> accepted) {
    ForcedFailover order =
        new ForcedFailover(
            cluster.state().epoch().next(),
            cluster.lastPrimary(),
            Texts.node(to),
            down,
            accepted,
            "an operator");
    EpochCause cause = new EpochCause(cluster.lastPrimary(), Verdict.UNREACHABLE, List.of());
    return cluster.apply(new ReplicatedCommand.BeginForcedFailover(order, cause));
  }

  private static ClusterBuilder async() {
    return aCluster(Policy.ASYNC).withPrimary("a").withStandby("b").silent("a", 60_000);
  }

  /**
   * Node a was suspected and reinstated in epoch 2, with c as its synchronous standby. Then a falls
   * silent.
   */
  private static ClusterBuilder reinstated() {
    return aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .begin()
        .choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "c", 1)
        .silent("a", 60_000);
  }

  private static Optional<Accepted> bytes(long bytes, String seen) {
    Optional<Position> known = seen.isEmpty() ? Optional.empty() : Optional.of(Texts.at(seen));
    return Optional.of(new Accepted(bytes, known));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void words(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> words() {
    String chosen = "b promoted: OperatorOverride 1, LossAccepted 1, followers , W 1";
    return Stream.of(
        arguments(
            "he says that it is down, and accepts what is missing",
            forced(left(), "b", DOWN, bytes(20, "1:110")).candidate("b", "1:90"),
            chosen),
        arguments(
            "that it is down he did not say",
            forced(left(), "b", false, bytes(20, "1:110")).candidate("b", "1:90"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "it is down, but no loss is accepted",
            forced(left(), "b", DOWN, Optional.empty()).candidate("b", "1:90"),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "one byte more would be lost than he was told",
            forced(left(), "b", DOWN, bytes(19, "1:110")).candidate("b", "1:90"),
            "LOSS_BEYOND_ACCEPTED"),
        arguments(
            "this leader has seen it further than he was told",
            forced(left(), "b", DOWN, bytes(20, "1:110"))
                .candidate("b", "1:90")
                .given(v -> v.sampled("1:111")),
            "LOSS_BEYOND_ACCEPTED"),
        arguments(
            "nobody knew, he was told so, and nobody knows",
            forced(unseen(), "b", DOWN, bytes(0, "")).candidate("b", "1:90"),
            chosen),
        arguments(
            "nobody knew, but now somebody does",
            forced(unseen(), "b", DOWN, bytes(9, ""))
                .candidate("b", "1:90")
                .given(v -> v.sampled("1:100")),
            "LOSS_BEYOND_ACCEPTED"),
        arguments(
            "he named b, and c is back with more",
            forced(left(), "b", DOWN, bytes(20, "1:110"))
                .neverAcknowledges("c")
                .candidate("b", "1:90")
                .silent("c", 0)
                .candidate("c", "1:95")
                .memory("c", m -> m.highestVoidGrant(99)),
            "CATCHING_UP"),
        arguments(
            "with c back it is proven: nobody's word is needed, and b fetches the rest",
            forced(left(), "b", DOWN, bytes(20, "1:110"))
                .candidate("b", "1:90")
                .silent("c", 0)
                .candidate("c", "1:95"),
            "CATCHING_UP"),
        arguments(
            "among equals it is the one that he named",
            forced(left(), "c", false, Optional.empty())
                .candidate("b", "1:90")
                .silent("c", 0)
                .candidate("c", "1:90"),
            "c promoted: QuorumDetached 1, QuorumIntact 1, followers b, W 1"),
        arguments(
            "its own agent says that it runs: his word is worth nothing",
            forced(left(), "b", DOWN, bytes(20, "1:110")).candidate("b", "1:90").silent("a", 0),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "its database answers managers: his word is worth nothing",
            forced(left(), "b", DOWN, bytes(20, "1:110"))
                .candidate("b", "1:90")
                .given(v -> v.judged(Verdict.AGENT_SILENT).met()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "W = 0: it is down, he says, but for long nobody saw what it wrote",
            forced(async(), "b", DOWN, Optional.empty())
                .candidate("b", "1:100")
                .given(v -> v.sampled("1:100").longUnseen()),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "W = 0: what of it was seen he accepts",
            forced(async(), "b", DOWN, bytes(0, "1:100"))
                .candidate("b", "1:100")
                .given(v -> v.sampled("1:100").longUnseen()),
            "b promoted: OperatorOverride 1, LossAccepted 1, followers , W 0"),
        arguments(
            "reinstated it went on by its earlier rule: that loss is counted up to where it was seen",
            forced(reinstated(), "b", false, bytes(9, ""))
                .candidate("b", "1:100")
                .memory("b", m -> m.highestVoidGrant(99))
                .candidate("c", "1:100")
                .given(v -> v.sampled("1:110")),
            "LOSS_BEYOND_ACCEPTED"),
        arguments(
            "his word was given for one epoch",
            forced(left(), "b", DOWN, bytes(20, "1:110")).begin().candidate("b", "1:90"),
            "OLD_PRIMARY_NOT_FENCED"));
  }

  /** Like {@link #left}, but this manager has never heard how far a or c had come. */
  private static ClusterBuilder unseen() {
    return left().unheard("a").unheard("c");
  }

  @Test
  void theOldPrimaryIsStoppedAndNotReinstated() {
    ClusterBuilder cluster = forced(left(), "b", false, Optional.empty()).silent("a", 0);
    assertThat(NodeGoals.computeGoal(cluster.view(), Texts.node("a"))).contains(new Goal.Stopped());
  }

  @Test
  void theRequestNamesTheLastPrimaryAndTheNextEpoch() {
    ClusterBuilder cluster = left();
    ForcedFailover late =
        new ForcedFailover(
            cluster.state().epoch(),
            Texts.node("a"),
            Texts.node("b"),
            true,
            Optional.empty(),
            "an operator");
    ReplicatedCommand command =
        new ReplicatedCommand.BeginForcedFailover(
            late, new EpochCause(Texts.node("a"), Verdict.CRASHED, List.of()));
    long revision = cluster.state().revision();
    assertThat(cluster.state().apply(command, revision, revision + 1, 0))
        .isEqualTo(cluster.state());
  }

  @Test
  void whatWasLostIsMeasuredWhenItIsBack() {
    ClusterBuilder cluster = forced(left(), "b", DOWN, bytes(20, "1:110")).candidate("b", "1:90");
    ClusterView view = cluster.view();
    ChoosingPrimary begun = (ChoosingPrimary) view.state().operation();
    cluster
        .apply(
            new ReplicatedCommand.Choose(
                view.state().epoch(),
                PrimaryChoiceResult.of(view, begun, FailoverCandidate.of(view, begun))
                    .choice()
                    .orElseThrow()))
        .confirm("1:90 2")
        .sees("b", new ObservedServer.Unresponsive("busy"))
        .silent("a", 0)
        .candidate("a", "1:107");
    long operation = cluster.state().history().getLast().id();
    Decision decision = NodeProvisioning.decide(cluster.view());
    assertThat(decision)
        .isEqualTo(
            new Decision.Commit(new ReplicatedCommand.MeasureLoss(operation, Texts.node("a"), 17)));
    cluster.apply(((Decision.Commit) decision).command());
    assertThat(cluster.state().history().getLast().losses().getFirst().bytes()).contains(17L);
    assertThat(NodeProvisioning.decide(cluster.view())).isNotEqualTo(decision);
  }
}
