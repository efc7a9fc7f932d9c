package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.FailoverRequest;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.Fencing;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.control.FakeLog;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how the leader handles an operator's order for a forced failover. */
final class ForcedFailoverHandlerTest {

  private final ClusterBuilder cluster =
      aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .silent("a", 60_000)
          .given(v -> v.judged(Verdict.UNREACHABLE).sampled("1:140"));

  private final ForcedFailoverHandler desk = new ForcedFailoverHandler(FakeLog.applyingTo(cluster));

  private static FailoverRequest.Builder to(String node) {
    return FailoverRequest.newBuilder().setCluster("orders").setTo(node).setRequestedBy("ada");
  }

  private FailoverResponse sendRequest(FailoverRequest.Builder request) {
    return desk.handle(request.build());
  }

  private Optional<ForcedFailover> requested() {
    return cluster.state().operation() instanceof Operation.ChoosingPrimary begun
        ? begun.forced()
        : Optional.empty();
  }

  @Test
  void whereNothingIsLostItIsAccepted() {
    FailoverResponse answer = sendRequest(to("b"));
    assertThat(answer.getOperation()).isEqualTo(cluster.state().revision());
    assertThat(requested().orElseThrow().requestedBy()).isEqualTo("ada");
    assertThat(requested().orElseThrow().accepted()).isEmpty();
    assertThat(cluster.state().history().getLast().cause().verdict())
        .isEqualTo(Verdict.UNREACHABLE);
  }

  @Test
  void withoutTheStatementsNothingIsSubmitted() {
    cluster.silent("c", 60_000);
    FailoverResponse answer = sendRequest(to("b"));
    assertThat(answer.getOperation()).isZero();
    assertThat(answer.getFencing()).isEqualTo(Fencing.FENCING_NEEDS_STATEMENT);
    assertThat(answer.getLacksBytes()).isEqualTo(40);
    assertThat(sendRequest(to("b").setAcceptDataLoss(40)).getOperation()).isZero();
    assertThat(sendRequest(to("b").setPrimaryIsDown(true)).getOperation()).isZero();
    assertThat(sendRequest(to("b").setPrimaryIsDown(true).setAcceptDataLoss(39)).getOperation())
        .isZero();
    assertThat(requested()).isEmpty();
  }

  @Test
  void withThemTheLogHoldsWhatTheOperatorSaw() {
    cluster.silent("c", 60_000);
    sendRequest(to("b").setPrimaryIsDown(true).setAcceptDataLoss(50));
    assertThat(requested().orElseThrow().accepted())
        .contains(new ForcedFailover.Accepted(50, Optional.of(Texts.at("1:140"))));
    assertThat(requested().orElseThrow().fromIsDown()).isTrue();
  }

  @Test
  void aRepeatedRequestGetsTheSameNumberUnlessItStatesMore() {
    cluster.silent("c", 60_000);
    long first = sendRequest(to("b").setPrimaryIsDown(true).setAcceptDataLoss(50)).getOperation();
    assertThat(sendRequest(to("b").setPrimaryIsDown(true).setAcceptDataLoss(50)).getOperation())
        .isEqualTo(first);
    assertThat(sendRequest(to("b")).getOperation()).isEqualTo(first);
    assertThat(sendRequest(to("b").setPrimaryIsDown(true).setAcceptDataLoss(60)).getOperation())
        .isGreaterThan(first);
    assertThat(cluster.state().epoch().number()).isEqualTo(3);
  }

  @Test
  void aDryRunSubmitsNothing() {
    assertThat(sendRequest(to("b").setDryRun(true)).getOperation()).isZero();
    assertThat(requested()).isEmpty();
  }

  @Test
  void thePrimaryOfAHealthyClusterIsNoTarget() {
    FailoverResponse answer = sendRequest(to("a"));
    assertThat(answer.getFrom()).isEqualTo(answer.getTo());
    assertThat(requested()).isEmpty();
  }

  @Test
  void theKnownPartOfAnUnknownLossIsTold() {
    cluster.silent("c", 60_000).sees("a", new ObservedServer.Absent()).given(v -> v.longUnseen());
    assertThat(sendRequest(to("b")).hasLacksBytes()).isFalse();
    assertThat(sendRequest(to("b")).getLacksAtLeastBytes()).isEqualTo(40);
  }

  @Test
  void noCallerPassesForTheManagers() {
    sendRequest(to("b").setRequestedBy(ForcedFailover.BY_MANAGERS));
    assertThat(requested().orElseThrow().requestedBy()).isEqualTo("an operator");
  }
}
