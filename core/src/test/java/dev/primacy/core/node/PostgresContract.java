package dev.primacy.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.ContractWorld.Commit;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the properties of PostgreSQL on which the managers' decisions rely. The simulated server
 * passes these tests in each build, and the real one in the integration tests. So the simulator
 * cannot differ unnoticed.
 */
public abstract class PostgresContract extends ContractSteps {

  private static final int SMALL = 100;
  private static final int LARGE = 500_000;
  private static final Timeline SECOND = new Timeline(2, 4711);

  @Test
  void foundedPrimaryIsOnTimelineOneAndAcknowledgesAlone() {
    assertThat(primary("a").lineage().current()).isEqualTo(Timeline.FIRST);
    acknowledged(world.commit("a", SMALL));
  }

  @Test
  void cloneIsADetachedStandbyOfTheSameCluster() {
    assertThat(facts("b").systemId()).isEqualTo(facts("a").systemId()).isPresent();
    assertThat(standby("b").isDetached()).isTrue();
    world.await("b has replayed what it has", () -> standby("b").settled());
  }

  @Test
  void attachedStandbyStreamsUnderItsGrant() {
    SyncStandbyGrant b = attach("b", "a");
    Commit commit = acknowledged(world.commit("a", SMALL));
    world.await("b shows the row", () -> world.shows("b", commit));
    assertThat(primary("a").findWalsender(b.applicationName())).isPresent();
    assertThat(facts("b").token()).hasValue(b.number());
    assertThat(standby("b").upstream())
        .hasValue(new ObservedServer.Upstream(world.address("a"), b.applicationName()));
  }

  @Test
  void loadedRuleWaitsForTheStandbysItNames() {
    SyncStandbyGrant b = attach("b", "a");
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    acknowledged(world.commit("a", SMALL));
    load("a", DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("c"), number()))));
    neverAcknowledged(world.commit("a", SMALL));
  }

  @Test
  void loadedRuleAsksAsManyAsItSays() {
    SyncStandbyGrant b = attach("b", "a");
    SyncStandbyGrant c = attach("c", "a");
    load("a", DurabilityRule.anyOf(1, List.of(b, c)));
    perform("c", new Detach());
    acknowledged(world.commit("a", SMALL));
    load("a", DurabilityRule.anyOf(2, List.of(b, c)));
    neverAcknowledged(world.commit("a", SMALL));
  }

  @Test
  void weakerRuleReleasesWhoeverWaits() {
    SyncStandbyGrant b = attach("b", "a");
    load("a", DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("c"), number()))));
    Commit waiting = neverAcknowledged(world.commit("a", SMALL));
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    acknowledged(waiting);
  }

  @Test
  void loadedRuleTellsItsBarrier() {
    SyncStandbyGrant b = attach("b", "a");
    Commit before = acknowledged(world.commit("a", SMALL));
    Lsn written = primary("a").flushed();
    long number = load("a", DurabilityRule.anyOf(1, List.of(b)));
    ObservedServer.Loaded loaded = primary("a").loaded().orElseThrow();
    assertThat(loaded.rule()).isEqualTo(number);
    assertThat(loaded.barrier()).isGreaterThanOrEqualTo(written);
    assertThat(before.isAcknowledged()).isTrue();
  }

  @Test
  void sentinelAcknowledgesNothing() {
    world.promoteByHand("b");
    world.await("b is a primary", () -> facts("b").server() instanceof ObservedServer.Primary);
    assertThat(primary("b").standbyNames()).isEqualTo(DurabilityRule.SENTINEL);
    neverAcknowledged(world.commit("b", SMALL));
  }

  @Test
  void detachedStandbyStaysWhereItIs() {
    attach("b", "a");
    acknowledged(world.commit("a", SMALL));
    ObservedServer.Standby frozen = detach("b");
    acknowledged(world.commit("a", SMALL));
    world.pass(LONG);
    assertThat(standby("b").end()).isEqualTo(frozen.end());
    assertThat(standby("b").settled()).isTrue();
    assertThat(standby("b").lineage().contains(frozen.end())).isTrue();
  }

  @Test
  void detachedStandbyAcknowledgesNothingMore() {
    SyncStandbyGrant b = attach("b", "a");
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    detach("b");
    neverAcknowledged(world.commit("a", SMALL));
  }

  @Test
  void acknowledgementMayComeLateFromWhatIsOnItsWay() {
    SyncStandbyGrant b = attach("b", "a");
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    world.freeze("b");
    Commit late = world.commit("a", SMALL);
    world.awaitSent("a", "b");
    world.freeze("a");
    world.thaw("b");
    world.await("b shows the row", () -> world.shows("b", late));
    detach("b");
    assertThat(late.isAcknowledged()).isFalse();
    world.thaw("a");
    acknowledged(late);
  }

  @Test
  void promotedStandbyTakesTheTimelineThatWasOrdered() {
    attach("b", "a");
    acknowledged(world.commit("a", SMALL));
    world.crash("a");
    ObservedServer.Standby before = detach("b");
    DurabilityRule rule =
        DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("c"), number())));
    perform("b", new Promote(new Timeline(7, 4712), number(), rule));
    ObservedServer.Primary promoted = primary("b");
    assertThat(promoted.lineage().current()).isEqualTo(new Timeline(7, 4712));
    assertThat(promoted.lineage().contains(before.end())).isTrue();
    assertThat(promoted.lineage().branches()).hasSize(1);
    assertThat(promoted.standbyNames()).isEqualTo(rule.formatStandbyNames());
    assertThat(promoted.loaded()).isPresent();
    neverAcknowledged(world.commit("b", SMALL));
  }

  @Test
  void timelinesOfOneNumberThatWereBegunByHandDiffer() {
    attach("b", "a");
    attach("c", "a");
    acknowledged(world.commit("a", SMALL));
    for (String node : List.of("b", "c")) {
      detach(node);
      world.promoteByHand(node);
      world.await(
          node + " is a primary", () -> facts(node).server() instanceof ObservedServer.Primary);
    }
    Timeline one = primary("b").lineage().current();
    Timeline other = primary("c").lineage().current();
    assertThat(one.number()).isEqualTo(other.number());
    assertThat(one).isNotEqualTo(other);
    assertThat(primary("b").lineage().current()).as("at the next look").isEqualTo(one);
    perform("b", new Stop());
    perform("b", new StartDetached());
    world.await("b has replayed what it has", () -> standby("b").settled());
    assertThat(standby("b").end().timeline()).as("in its next incarnation").isEqualTo(one);
  }

  @Test
  void whoeverFollowsATimelineThatWasBegunByHandKnowsItAsTheSame() {
    attach("b", "a");
    attach("c", "a");
    acknowledged(world.commit("a", SMALL));
    var end = detach("c").end(); // or it might have received more than b
    world.await("b holds what c holds", () -> !standby("b").end().isBefore(end));
    detach("b");
    world.promoteByHand("b");
    world.await("b is a primary", () -> facts("b").server() instanceof ObservedServer.Primary);
    attach("c", "b");
    Timeline begun = primary("b").lineage().current();
    world.await("c follows", () -> standby("c").end().timeline().equals(begun));
  }

  @Test
  void standbyFollowsOverAGapInTheTimelines() {
    attach("b", "a");
    attach("c", "a");
    acknowledged(world.commit("a", SMALL));
    var end = detach("c").end(); // or it might have received more than b
    world.await("b holds what c holds", () -> !standby("b").end().isBefore(end));
    world.crash("a");
    SyncStandbyGrant c = new SyncStandbyGrant(new NodeId("c"), number());
    promote("b", new Timeline(4, 4713), DurabilityRule.anyOf(1, List.of(c)));
    attach(c, "b");
    Commit commit = acknowledged(world.commit("b", SMALL));
    world.await("c shows the row", () -> world.shows("c", commit));
    assertThat(standby("c").end().timeline()).isEqualTo(new Timeline(4, 4713));
    assertThat(standby("c").lineage()).isEqualTo(primary("b").lineage());
  }

  @Test
  void promotionToATimelineThatExistsIsRefused() {
    attach("b", "a");
    world.crash("a");
    detach("b");
    DurabilityRule rule =
        DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("c"), number())));
    assertThat(server("b").perform(new Promote(Timeline.FIRST, number(), rule))).isFalse();
    assertThat(facts("b").server()).isInstanceOf(ObservedServer.Standby.class);
    assertThat(facts("b").describeTrouble()).isPresent();
  }

  @Test
  void attachedStandbyIsNotPromoted() {
    attach("b", "a");
    assertThat(
            server("b").perform(new Promote(SECOND, number(), DurabilityRule.anyOf(1, List.of()))))
        .isFalse();
    assertThat(standby("b").receiving()).isTrue();
  }

  @Test
  void crashedPrimaryStartsAsAStandbyThatWaits() {
    acknowledged(world.commit("a", SMALL));
    Lsn written = primary("a").flushed();
    world.crash("a");
    assertThat(facts("a").server()).isEqualTo(new ObservedServer.Down(false));
    perform("a", new StartDetached());
    world.await("a has replayed what it has", () -> standby("a").settled());
    assertThat(standby("a").isDetached()).isTrue();
    assertThat(standby("a").end().lsn()).isGreaterThanOrEqualTo(written);
    assertThat(standby("a").end().timeline()).isEqualTo(Timeline.FIRST);
  }

  @Test
  void standbyThatWasAttachedStartsDetached() {
    attach("b", "a");
    world.crash("b");
    perform("b", new StartDetached());
    assertThat(standby("b").isDetached()).isTrue();
  }

  @Test
  void followerWithMoreWalAcknowledgesWhatItNeverReceives() {
    SyncStandbyGrant b = attach("b", "a");
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    acknowledged(world.commit("a", SMALL));
    detach("b");
    neverAcknowledged(world.commit("a", LARGE));
    world.crash("a");
    SyncStandbyGrant a = new SyncStandbyGrant(new NodeId("a"), number());
    promote("b", SECOND, DurabilityRule.anyOf(1, List.of(a)));
    perform("a", new StartDetached());
    world.await("a has replayed what it has", () -> standby("a").settled());
    var more = standby("a").end();
    assertThat(primary("b").lineage().contains(more)).isFalse();
    // An agent must never do this. The test shows what would happen.
    perform(
        "a",
        new Attach(
            new ObservedServer.Upstream(world.address("b"), a.applicationName()),
            1,
            Lineage.FIRST));
    Commit lost = acknowledged(world.commit("b", SMALL));
    ObservedServer.Walsender liar = primary("b").findWalsender(a.applicationName()).orElseThrow();
    assertThat(liar.flushed()).isGreaterThan(primary("b").flushed());
    world.pass(LONG);
    assertThat(world.shows("a", lost)).isFalse();
  }

  @Test
  void rewoundServerIsOnThePrimarysHistory() {
    attach("b", "a");
    acknowledged(world.commit("a", SMALL));
    detach("b");
    acknowledged(world.commit("a", SMALL));
    world.crash("a");
    SyncStandbyGrant a = new SyncStandbyGrant(new NodeId("a"), number());
    promote("b", SECOND, DurabilityRule.anyOf(1, List.of(a)));
    perform("a", new StartDetached());
    world.await("a has replayed what it has", () -> standby("a").settled());
    assertThat(primary("b").lineage().contains(standby("a").end())).isFalse();
    perform("a", new Rewind(world.address("b"), a.number()));
    assertThat(facts("a").server()).isEqualTo(new ObservedServer.Down(false));
    assertThat(facts("a").token()).hasValue(a.number());
    perform("a", new StartDetached());
    world.await("a has replayed what it has", () -> standby("a").settled());
    assertThat(primary("b").lineage().contains(standby("a").end())).isTrue();
    attach(a, "b");
    acknowledged(world.commit("b", SMALL));
  }

  @Test
  void rewindOfAPrimaryIsRefused() {
    assertThat(server("a").perform(new Rewind(world.address("b"), number()))).isFalse();
    assertThat(facts("a").server()).isInstanceOf(ObservedServer.Primary.class);
  }

  @Test
  void markerIsAcknowledgedThroughTheLoadedRule() {
    SyncStandbyGrant b = attach("b", "a");
    Epoch first = new Epoch(1);
    load("a", DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("c"), number()))));
    perform("a", new WriteMarker(first, new NodeId("a"), 17));
    world.pass(LONG);
    assertThat(primary("a").marker()).isEqualTo(Epoch.NONE);
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    world.await("the marker is acknowledged", () -> primary("a").marker().equals(first));
    world.await("b has replayed the marker", () -> standby("b").marker().equals(first));
  }

  @Test
  void onlyItsSlotKeepsTheWalOfAnAbsentNodeAfterAFailover() {
    attach("b", "a");
    attach("c", "a");
    world.nameNodes("a", "b", "c");
    awaitWithReconciliation(
        "c has a copy",
        () -> world.keepsWalFor("a", "primacy_b") && world.keepsWalFor("c", "primacy_b"));
    Lsn left = detach("b").end().lsn();
    Commit missed = acknowledged(world.commit("a", SMALL));
    world.await("c has the commit", () -> world.shows("c", missed));

    world.crash("a");
    promote("c", SECOND, DurabilityRule.NONE_REQUIRED);
    world.nameNodes("b", "c");
    awaitWithReconciliation("no other slot is left", () -> !world.keepsWalFor("c", "primacy_a"));
    world.removeWal("c");
    attach("b", "c");
    world.await("b has the commit", () -> world.shows("b", missed));

    perform("b", new Stop());
    world.nameNodes("c");
    awaitWithReconciliation("the slot is dropped", () -> !world.keepsWalFor("c", "primacy_b"));
    world.removeWal("c");
    world.await("the WAL is gone", () -> primary("c").oldestWal().isAfter(left));
  }

  @Test
  void shutdownWaitsForAFrozenStandbyUntilTheAgentCutsItOff() {
    attach("b", "a");
    world.freeze("b");
    perform("a", new LocalEffect.StopCleanly());
    world.pass(LONG);
    assertThat(facts("a").isStopping()).isTrue();

    world.await(
        "a has stopped cleanly",
        () -> facts("a").server() instanceof ObservedServer.Down down && down.end().isPresent());
    assertThat(facts("a").stopHeldUpBy()).contains("walsender", "terminated the connection");
  }

  @Test
  void stoppedServerIsDead() {
    perform("a", new Stop());
    assertThat(facts("a").server()).isEqualTo(new ObservedServer.Down(false));
    assertThat(facts("a").incarnation()).isZero();
  }

  @Test
  void eachStartIsAnotherIncarnation() {
    long before = facts("b").incarnation();
    perform("b", new Stop());
    perform("b", new StartDetached());
    assertThat(facts("b").incarnation()).isNotZero().isNotEqualTo(before);
  }

  @Test
  void anyEffectAgainChangesNothing() {
    SyncStandbyGrant b = attach("b", "a");
    DurabilityRule rule = DurabilityRule.anyOf(1, List.of(b));
    again(
        "b",
        new Attach(
            new ObservedServer.Upstream(world.address("a"), b.applicationName()),
            b.number(),
            Lineage.FIRST));
    again("a", new LoadRule(number(), rule));
    again("a", new WriteMarker(new Epoch(1), new NodeId("a"), 17));
    world.await("the marker is acknowledged", () -> primary("a").marker().number() == 1);
    again("b", new Detach());
    again("a", new Stop());
    again("b", new Promote(SECOND, number(), DurabilityRule.anyOf(1, List.of())));
    again("a", new StartDetached());
    again("c", new Stop());
    again("c", new Clone(world.address("b"), number()));
    perform("c", new StartDetached());
    world.await("c has replayed what it has", () -> standby("c").settled());
    again("c", new StartDetached());
  }

  private void again(String node, LocalEffect effect) {
    perform(node, effect);
    LocalFacts once = facts(node);
    perform(node, effect);
    LocalFacts twice = facts(node);
    assertThat(twice.incarnation())
        .as("the incarnation after %s", effect)
        .isEqualTo(once.incarnation());
    assertThat(twice.token()).isEqualTo(once.token());
    assertThat(twice.server().getClass()).isEqualTo(once.server().getClass());
    assertThat(lastingState(twice.server()))
        .as("what %s left", effect)
        .isEqualTo(lastingState(once.server()));
  }

  /**
   * The parts of a server's state that only an effect changes. WAL positions and anything still
   * under way are left out.
   */
  private static List<Object> lastingState(ObservedServer server) {
    return switch (server) {
      case ObservedServer.Absent absent -> List.of(absent);
      case ObservedServer.Unusable unusable -> List.of(unusable);
      case ObservedServer.Down down -> List.of(down);
      case ObservedServer.Unresponsive unresponsive -> List.of(unresponsive);
      case ObservedServer.Standby s -> List.of(s.lineage(), s.upstream());
      case ObservedServer.Primary p -> List.of(p.lineage(), p.standbyNames(), p.loaded());
    };
  }
}
