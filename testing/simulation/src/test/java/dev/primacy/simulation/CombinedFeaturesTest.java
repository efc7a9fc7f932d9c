package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.outage.ExcuseFinder;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedReplayBlockReason;
import dev.primacy.simulation.scenario.HostSettings;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.search.Excuse;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Schedules in which writes once stopped. The search draws them only rarely. */
final class CombinedFeaturesTest {

  private static final NodeId N1 = new NodeId("n1");
  private static final NodeId N2 = new NodeId("n2");
  private static final NodeId N3 = new NodeId("n3");

  @Test
  void aSwitchoverDoesNotWaitForTheZoneFallbackAgain() {
    Stage stage = withPrimaryN1(ScenarioDraft.tight(1).promisesZones(2).degradesAfterMillis(100));
    stage.agent(N2).power(false);
    stage.until("the fallback", () -> new ZonePromise(stage.state()).hasFallenBack());
    stage.commits(5);
    new SimulatedOperator(stage.world()).changeFallback(Duration.ofHours(1));

    new Drill(stage.world()).requireBoundedGap(N3);

    assertThat(stage.primary()).isEqualTo(N3);
  }

  @Test
  void theFallbackEndsTheWaitForAFollowersReplay() {
    Stage stage =
        withPrimaryN1(
            ScenarioDraft.tight(1)
                .degradesAfterMillis(500)
                .host(3, new HostSettings("", PromotionPriority.MUST_NOT, true, false)));
    stage.commits(5);
    stage.world().host(N3).holdReplay(SimulatedReplayBlockReason.BACKLOG);
    stage.commits(5);
    stage.agent(N1).power(false);
    stage.until("n2 is promoted", stage.world().host(N2)::isPrimary);
    assertThat(stage.primaryEpoch().newestRule().rule().includes(N3)).isTrue();

    stage.commits(5);

    assertThat(stage.primaryEpoch().mayBeAsync()).isTrue();
    stage.world().host(N3).holdReplay(SimulatedReplayBlockReason.NONE);
    stage.until("commits wait for n3 again", () -> !stage.primaryEpoch().mayBeAsync());
    stage.commits(5);
  }

  @Test
  void writesDoNotWaitForTheRewindOfADelayedStandby() {
    Stage stage =
        withPrimaryN1(
            ScenarioDraft.tight(1)
                .host(3, new HostSettings("", PromotionPriority.MUST_NOT, false, true)));
    SimulatedHost delayed = stage.world().host(N3);
    stage.until("n3 streams", () -> delayed.lastHeard(stage.world().host(N1)).isPresent());
    stage.world().makeDelaysLong(true);
    stage.agent(N2).power(false);
    stage.pass(100);
    stage.agent(N3).crash(); // so that n2 cannot fetch the WAL that it lacks
    stage.agent(N1).power(false);
    stage.agent(N2).power(true);
    stage.pass(stage.state().policy().times().rebootTimeout().toMillis());
    stage.until("n2 is chosen", () -> stage.primary().equals(N2));
    stage.agent(N3).start();
    stage.pass(1000);

    stage.agent(N1).power(true);

    stage.commits(5);
  }

  @Test
  void aFailoverWaitsForWalThatAnApplyDelayHides() {
    Stage stage =
        withPrimaryN1(
            ScenarioDraft.tight(1)
                .required(0)
                .maxLagLastSeen(2000)
                .leaseMillis(1000)
                .commitsEveryMillis(10)
                .host(3, new HostSettings("", PromotionPriority.MUST_NOT, false, true)));
    SimulatedHost delayed = stage.world().host(N3);
    stage.until("n3 streams", () -> delayed.lastHeard(stage.world().host(N1)).isPresent());
    stage.pass(1000);
    delayed.passDelay(); // so that it knows the beginning of the epoch
    stage.world().makeDelaysLong(true);
    stage.agent(N2).power(false);
    stage.pass(3000);
    stage.agent(N1).power(false);
    stage.agent(N3).power(false);
    stage.agent(N3).power(true);
    stage.agent(N2).power(true);
    stage.pass(10_000);

    ExcuseFinder excuses = new ExcuseFinder(stage.world());
    assertThat(stage.primary()).isEqualTo(N1);
    assertThat(excuses.find()).contains(Excuse.LOSS_ABOVE_LIMIT);

    delayed.passDelay();

    assertThat(excuses.find()).isEmpty();
    stage.until("n2 is chosen", () -> stage.primary().equals(N2));
    stage.commits(5);
  }

  @Test
  void aCatchUpNeedsNoSlotAtItsSource() {
    Stage stage =
        withPrimaryN1(
            ScenarioDraft.tight(1)
                .keepsWalOnlyForSlots()
                .host(3, new HostSettings("", PromotionPriority.MUST_NOT, true, false)));
    stage.pass(2000); // for the slots
    stage.world().network().cut("n1", "n2");
    stage.commits(5);
    stage.agent(N1).power(false);
    stage.world().host(N3).slots().orElseThrow().dropIfUnread(SlotNames.forNode("n2"));

    stage.until("n2 is chosen", () -> stage.primary().equals(N2));
    stage.commits(5);
  }

  private static Stage withPrimaryN1(ScenarioDraft draft) {
    Stage stage = new Stage(draft.build(), 40);
    new SimulatedOperator(stage.world()).moveTo(N1);
    stage.until("n1 is primary", () -> stage.isHealthy() && stage.primary().equals(N1));
    return stage;
  }
}
