package dev.primacy.manager.operator;

import dev.primacy.manager.control.FakeLog;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.FailoverRequest;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.Fencing;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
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

  private FailoverResponse order(FailoverRequest.Builder request) {
    return desk.handle(request.build());
  }

  private Optional<ForcedFailover> ordered() {
    return cluster.state().operation() instanceof Operation.ChoosingPrimary begun
        ? begun.forced()
        : Optional.empty();
  }

  @Test
  void whereNothingIsLostItIsOrdered() {
    FailoverResponse answer = order(to("b"));
    assertThat(answer.getOperation()).isEqualTo(cluster.state().revision());
    assertThat(ordered().orElseThrow().requestedBy()).isEqualTo("ada");
    assertThat(ordered().orElseThrow().accepted()).isEmpty();
    assertThat(cluster.state().history().getLast().cause().verdict())
        .isEqualTo(Verdict.UNREACHABLE);
  }

  @Test
  void withoutTheStatementsNothingIsOrdered() {
    cluster.silent("c", 60_000);
    FailoverResponse answer = order(to("b"));
    assertThat(answer.getOperation()).isZero();
    assertThat(answer.getFencing()).isEqualTo(Fencing.FENCING_NEEDS_STATEMENT);
    assertThat(answer.getLacksBytes()).isEqualTo(40);
    assertThat(order(to("b").setAcceptDataLoss(40)).getOperation()).isZero();
    assertThat(order(to("b").setPrimaryIsDown(true)).getOperation()).isZero();
    assertThat(order(to("b").setPrimaryIsDown(true).setAcceptDataLoss(39)).getOperation()).isZero();
    assertThat(ordered()).isEmpty();
  }

  @Test
  void withThemTheLogHoldsWhatHeWasTold() {
    cluster.silent("c", 60_000);
    order(to("b").setPrimaryIsDown(true).setAcceptDataLoss(50));
    assertThat(ordered().orElseThrow().accepted())
        .contains(new ForcedFailover.Accepted(50, Optional.of(Texts.at("1:140"))));
    assertThat(ordered().orElseThrow().fromIsDown()).isTrue();
  }

  @Test
  void whoAsksAgainIsToldTheNumberAndWhoStatesMoreOrdersAnew() {
    cluster.silent("c", 60_000);
    long first = order(to("b").setPrimaryIsDown(true).setAcceptDataLoss(50)).getOperation();
    assertThat(order(to("b").setPrimaryIsDown(true).setAcceptDataLoss(50)).getOperation())
        .isEqualTo(first);
    assertThat(order(to("b")).getOperation()).isEqualTo(first);
    assertThat(order(to("b").setPrimaryIsDown(true).setAcceptDataLoss(60)).getOperation())
        .isGreaterThan(first);
    assertThat(cluster.state().epoch().number()).isEqualTo(3);
  }

  @Test
  void aDryRunOrdersNothing() {
    assertThat(order(to("b").setDryRun(true)).getOperation()).isZero();
    assertThat(ordered()).isEmpty();
  }

  @Test
  void thePrimaryOfAWellClusterIsNoTarget() {
    FailoverResponse answer = order(to("a"));
    assertThat(answer.getFrom()).isEqualTo(answer.getTo());
    assertThat(ordered()).isEmpty();
  }
}
