package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.control.ControllerOutput.Prove;
import dev.primacy.core.control.ControllerOutput.Send;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Tests how a leader grants leases to node a, which acknowledges commits alone. A lease lasts 5 s,
 * with a margin of 0.5 s.
 */
final class LeasesTest {

  private static final NodeId A = new NodeId("a");
  private static final Policy LEASED =
      withLease(Policy.ASYNC, LeaseTerms.ofLength(Duration.ofSeconds(5)));

  private final ClusterBuilder cluster = asynchronous(LEASED);
  private Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
  private MonoTime now = new MonoTime(5_000_000_000L);

  private static ClusterBuilder asynchronous(Policy policy) {
    return aCluster(policy).withPrimary("a").withStandby("b");
  }

  @Test
  void isGrantedOnlyOnceTheLeaderHasProvenItselfSinceItWasAsked() {
    on(new ControllerInput.LeadershipGained(7));
    List<ControllerOutput> asked = report(1000);
    assertThat(leases(asked)).isEmpty();
    assertThat(leases(proven(asked)))
        .singleElement()
        .satisfies(lease -> {
          assertThat(lease.asked()).isEqualTo(new MonoTime(1000));
          assertThat(lease.length()).isEqualTo(Duration.ofSeconds(5));
        });
    List<ControllerOutput> again = report(1000 + Duration.ofSeconds(2).toNanos());
    assertThat(leases(again))
        .as("granted again without a proof")
        .isNotEmpty()
        .allMatch(l -> l.asked().equals(new MonoTime(1000)));
    assertThat(leases(proven(again))).hasSize(1);
  }

  /** A commit that hangs must not use up the lease. */
  @Test
  void isRenewedByALaterProofWhereOneHangs() {
    on(new ControllerInput.LeadershipGained(7));
    assertThat(proofs(report(0))).hasSize(1);
    assertThat(proofs(report(Duration.ofMillis(500).toNanos()))).isEmpty();
    assertThat(leases(proven(report(Duration.ofSeconds(1).toNanos()))))
        .singleElement()
        .satisfies(l -> assertThat(l.asked()).isEqualTo(new MonoTime(1_000_000_000)));
  }

  @Test
  void notForEverIsAnotherProofBegun() {
    on(new ControllerInput.LeadershipGained(7));
    long begun = 0;
    for (long second = 0; second < 60; second++) {
      begun += proofs(report(Duration.ofSeconds(second).toNanos())).size();
    }
    assertThat(begun).isEqualTo(5);
  }

  /** A clean stop may take longer than a lease lasts. */
  @Test
  void isRenewedWhileItStopsByOrder() {
    on(new ControllerInput.LeadershipGained(7));
    NodeId b = new NodeId("b");
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(new Switchover(A, b, "an operator")));
    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));
    on(new ControllerInput.Committed(cluster.state()));
    assertThat(leases(proven(report(0)))).hasSize(1);
  }

  /** A renewal costs one log entry per second, not one per report. */
  @Test
  void isRenewedAfterAFifthOfIt() {
    on(new ControllerInput.LeadershipGained(7));
    proven(report(0));
    assertThat(proofs(report(Duration.ofMillis(999).toNanos()))).isEmpty();
    assertThat(proofs(report(Duration.ofSeconds(1).toNanos()))).hasSize(1);
  }

  @Test
  void theProofOfAFailedControllerGrantsNoLeaseOfItsSuccessor() {
    on(new ControllerInput.LeadershipGained(7));
    List<ControllerOutput> before = report(1000);
    controller = controller.createSuccessor(cluster.state(), new TreeMap<>(), now);
    List<ControllerOutput> after = report(2000);

    assertThat(leases(proven(before))).isEmpty();
    assertThat(leases(proven(after))).hasSize(1);
  }

  @Test
  void aSuccessorWaitsForTheLeaseThatTheFailedControllerGranted() {
    on(new ControllerInput.LeadershipGained(7));
    now = now.plus(Duration.ofMinutes(1));
    assertThat(leases(proven(report(1000)))).hasSize(1);
    var ends = controller.buildView(now).leases().ends();

    controller = controller.createSuccessor(cluster.state(), new TreeMap<>(), now);

    assertThat(controller.buildView(now).leases().ends()).containsKey(A).isEqualTo(ends);
  }

  @Test
  void aSuccessorStillKnowsHowMuchThePrimaryHadWritten() {
    var _ = report(1000);
    controller = controller.createSuccessor(cluster.state(), new TreeMap<>(), now);
    assertThat(controller.buildView(now).primaryWal().lastSampled()).isPresent();
  }

  @Test
  void nobodyElseIsGrantedOne() {
    on(new ControllerInput.LeadershipGained(7));
    List<ControllerOutput> outputs = new ArrayList<>(proven(reportOf("b")));
    outputs.addAll(proven(report(0)));
    assertThat(of(Send.class, outputs).stream().filter(s -> !s.node().equals(A)))
        .isNotEmpty()
        .allMatch(s -> s.order().lease().isEmpty());
  }

  @Test
  void withoutTheRuleInThePolicyThereIsNone() {
    ClusterBuilder kept = asynchronous(Policy.ASYNC);
    controller = new Controller(kept.state(), 3, new TreeMap<>());
    on(new ControllerInput.LeadershipGained(7));
    List<ControllerOutput> outputs =
        proven(on(new ControllerInput.Reported(kept.observationsByNode().report("a"))));
    assertThat(of(Send.class, outputs))
        .isNotEmpty()
        .allSatisfy(s -> {
          assertThat(s.order().lease()).isEmpty();
          assertThat(s.order().goal())
              .isInstanceOfSatisfying(
                  Goal.BePrimary.class, g -> assertThat(g.needsLease()).isFalse());
        });
    assertThat(controller.buildView(now).leases().ends()).isEmpty();
  }

  @Test
  void isOverForTheLeaderOnlyAfterTheMarginSinceItAnswered() {
    on(new ControllerInput.LeadershipGained(7));
    List<ControllerOutput> asked = report(0);
    now = now.plus(Duration.ofSeconds(1));
    proven(asked);
    assertThat(ends()).hasValue(now.plus(Duration.ofMillis(5500)));
  }

  @Test
  void aNewLeaderAssumesThatOneWasGrantedJustBeforeItCame() {
    on(new ControllerInput.LeadershipGained(7));
    assertThat(ends()).hasValue(now.plus(Duration.ofMillis(5500)));
    on(new ControllerInput.LeadershipLost());
    assertThat(ends()).isEmpty();
    now = now.plus(Duration.ofSeconds(60));
    on(new ControllerInput.LeadershipGained(9));
    assertThat(ends()).hasValue(now.plus(Duration.ofMillis(5500)));
  }

  /** A primary that is being replaced gets no renewal, although it may be reinstated. */
  @Test
  void isNotRenewedOnceItsSuccessorIsBeingChosen() {
    on(new ControllerInput.LeadershipGained(7));
    proven(report(0));
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    List<ControllerOutput> later = report(Duration.ofSeconds(3).toNanos());
    assertThat(leases(later)).isEmpty();
    assertThat(leases(proven(later))).isEmpty();
  }

  /**
   * An agent that died cannot stop its server. While the server can be reached, an expired lease
   * proves nothing.
   */
  @Test
  void itsServerIsAskedForUntilAnotherOneIsChosen() {
    on(new ControllerInput.LeadershipGained(7));
    proven(report(0));
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    now = now.plus(Duration.ofSeconds(3));
    assertThat(on(new ControllerInput.Tick())).contains(new ControllerOutput.ProbeNow(A));
  }

  @Test
  void whatItMayHaveWrittenUnseenIsReckonedUntilItsLeaseIsOver() {
    on(new ControllerInput.LeadershipGained(7));
    proven(report(0));
    now = now.plus(Duration.ofSeconds(1));
    cluster.primary(p -> p.at("1:1100"));
    proven(report(Duration.ofSeconds(1).toNanos()));
    assertThat(controller.buildView(now).primaryWal().unseenBytes())
        .as("1000 bytes a second, until its standbys have detached and its last extension is over")
        .hasValue(8700);
  }

  @Test
  void aPrimaryOfWhichNobodyKnowsHowFastItWritesMayHaveComeAnywhere() {
    on(new ControllerInput.LeadershipGained(7));
    report(0);
    now = now.plus(Duration.ofMillis(199));
    report(1);
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
    now = now.plus(Duration.ofMillis(1));
    report(2);
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isPresent();
  }

  @Test
  void aShorterLeaseCountsOnlyWhenThePrimaryHasLoadedIt() {
    on(new ControllerInput.LeadershipGained(7));
    cluster.policy(withLease(LEASED, new LeaseTerms(Duration.ofSeconds(2), Duration.ofSeconds(1))));

    on(new ControllerInput.Committed(cluster.pendingRule(0, "").state()));
    assertThat(ends()).hasValue(now.plus(Duration.ofMillis(5500)));

    on(new ControllerInput.Committed(cluster.activate().state()));
    assertThat(ends()).hasValue(now.plus(Duration.ofSeconds(3)));
  }

  @Test
  void aLongDelayDoesNotHideWhatAPrimaryWithoutALeaseMayHaveWritten() {
    controller = new Controller(asynchronous(Policies.delayed(0, 10)).state(), 3, new TreeMap<>());
    report(0);
    now = now.plus(Duration.ofSeconds(1));
    report(Duration.ofSeconds(1).toNanos());

    assertThat(controller.buildView(now).primaryWal().unseenBytes()).hasValue(0);
    assertThat(controller.buildView(now.plus(Duration.ofSeconds(2))).primaryWal().unseenBytes())
        .isEmpty();
  }

  @Test
  void itsEndMovesOnUntilANodeThatThePrimaryAsksHasDetached() {
    on(new ControllerInput.LeadershipGained(7));
    cluster.withNode("c", new ObservedServer.Absent()).begin();
    on(new ControllerInput.Committed(cluster.state()));
    cluster.candidate("c", "1:100");
    reportOf("c");
    now = now.plus(Duration.ofMinutes(1));
    MonoTime end = now.plus(Duration.ofMillis(5500));
    assertThat(ends()).hasValue(end);

    cluster.candidate("b", "1:100");
    reportOf("b");
    now = now.plus(Duration.ofMinutes(1));
    assertThat(ends()).as("b may have been restored").hasValue(now.plus(Duration.ofMillis(5500)));
    reportOf("b");
    assertThat(ends()).hasValue(end);
  }

  private Optional<MonoTime> ends() {
    return Optional.ofNullable(controller.buildView(now).leases().ends().get(A));
  }

  private List<ControllerOutput> report(long asked) {
    AgentReport r = cluster.observationsByNode().report("a");
    return on(
        new ControllerInput.Reported(
            new AgentReport(
                r.node(),
                r.settings(),
                r.incarnation(),
                r.memory(),
                r.facts(),
                new MonoTime(asked))));
  }

  private List<ControllerOutput> reportOf(String name) {
    return on(new ControllerInput.Reported(cluster.observationsByNode().report(name)));
  }

  private List<ControllerOutput> proven(List<ControllerOutput> outputs) {
    return proofs(outputs).stream()
        .flatMap(p -> on(new ControllerInput.Proven(p.ticket())).stream())
        .toList();
  }

  private List<ControllerOutput> on(ControllerInput input) {
    return controller.handle(input, now);
  }

  private static List<Prove> proofs(List<ControllerOutput> outputs) {
    return of(Prove.class, outputs);
  }

  private static List<Lease> leases(List<ControllerOutput> outputs) {
    return of(Send.class, outputs).stream()
        .filter(s -> s.node().equals(A))
        .flatMap(s -> s.order().lease().stream())
        .toList();
  }

  private static <T extends ControllerOutput> List<T> of(
      Class<T> type, List<ControllerOutput> outputs) {
    return outputs.stream().filter(type::isInstance).map(type::cast).toList();
  }
}
