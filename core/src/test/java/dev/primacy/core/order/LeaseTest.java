package dev.primacy.core.order;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.RULE;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.facts;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.node.SteppedAgent;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests an agent whose server acknowledges commits alone, in epoch 2, under leases of 5 s. */
final class LeaseTest {

  private static final LoggedDurabilityRule ALONE =
      new LoggedDurabilityRule(
          41, DurabilityRule.NONE_REQUIRED, LoggedDurabilityRule.Stage.ACTIVE, Optional.empty());
  private static final Goal.BePrimary BE_PRIMARY = bePrimary(ALONE);
  private static final ObservedServer WAITS =
      aPrimary()
          .at("2:100")
          .lineage("1:100 2")
          .standbyNames(DurabilityRule.SENTINEL)
          .marker(2)
          .build();
  private static final ObservedServer ASYNC_PRIMARY =
      aPrimary().at("2:100").lineage("1:100 2").loaded(ALONE, 100).marker(2).build();
  private static final String STOPS = "stops it";

  private static Goal.BePrimary bePrimary(LoggedDurabilityRule rule) {
    return bePrimary(rule, true);
  }

  private static Goal.BePrimary bePrimary(LoggedDurabilityRule rule, boolean leased) {
    Goal.BePrimary some = SteppedAgent.bePrimary(PrimaryEpoch.Origin.PROMOTED, 2);
    return new Goal.BePrimary(
        some.epoch(),
        some.origin(),
        some.timeline(),
        some.from(),
        rule.number(),
        rule.rule(),
        some.decision(),
        leased);
  }

  @Test
  void acknowledgesAloneOnlyUnderALease() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    assertThat(agent.step(WAITS)).isEqualTo("rests: NO_LEASE");
    assertThat(agent.leased(0, 5000).step(WAITS)).startsWith("loads");
  }

  /**
   * From its first commit on, the new primary applies the rule that requires no synchronous
   * standby.
   */
  @Test
  void isPromotedToAcknowledgeAloneOnlyUnderALease() {
    LocalFacts standby = facts(aStandby().build()).build();
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).orderedAgain(standby);
    assertThat(agent.step(standby)).isEqualTo("rests: NO_LEASE");
    assertThat(agent.leased(4500, 5000).step(standby))
        .as("almost over")
        .isEqualTo("rests: NO_LEASE");
    assertThat(agent.leased(0, 5000).step(standby)).contains("attempts 2");
  }

  /** The manager counts from after its answer, and the agent from before its request. */
  @Test
  void aLeaseCountsFromTheAsking() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(2000, 5000).afterMillis(2999);
    assertThat(agent.step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
    assertThat(agent.afterMillis(1).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @Test
  void aLeaseThatComesTooLateIsNone() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(5000, 5000);
    assertThat(agent.step(WAITS)).isEqualTo("rests: NO_LEASE");
    assertThat(agent.holdsLease()).isFalse();
  }

  @Test
  void renewedItGoesOn() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(0, 5000).afterMillis(4000);
    assertThat(agent.leased(100, 5000).afterMillis(4000).step(ASYNC_PRIMARY))
        .isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void anOlderLeaseThatComesLateShortensNothing() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(0, 5000).leased(4000, 5000);
    assertThat(agent.afterMillis(4999).step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void aLeaseOfAnotherIncarnationIsIgnored() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(99, 0, 5000);
    assertThat(agent.step(WAITS)).isEqualTo("rests: NO_LEASE");
  }

  /**
   * The server went on acknowledging commits during the restart, so the old lease still binds the
   * new agent.
   */
  @Test
  void anAgentThatIsRestartedGoesOnWithItsLeaseAndNotWithoutOne() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(0, 5000).restarted();
    assertThat(agent.afterMillis(4999).step(ASYNC_PRIMARY)).startsWith("rests");
    assertThat(agent.afterMillis(1).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
    assertThat(agent(remembering(BE_PRIMARY)).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void whenItIsOver(String why, Goal goal, ObservedServer server, String expected) {
    SteppedAgent agent = agent(remembering(goal)).leased(0, 5000).afterMillis(5000);
    assertThat(agent.step(server)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> whenItIsOver() {
    return Stream.of(
        arguments("it ends its server", BE_PRIMARY, ASYNC_PRIMARY, STOPS),
        arguments(
            "also one that does not answer",
            BE_PRIMARY,
            new ObservedServer.Unresponsive("mute"),
            STOPS),
        arguments("also what is left of one", BE_PRIMARY, new ObservedServer.Down(true), STOPS),
        arguments("also where it was told to go on", new Goal.PromiseOnly(), ASYNC_PRIMARY, STOPS),
        arguments(
            "also while the rule that asks somebody is not loaded yet",
            bePrimary(RULE),
            ASYNC_PRIMARY,
            STOPS),
        arguments(
            "not one that asks somebody",
            bePrimary(RULE),
            aPrimary().at("2:100").lineage("1:100 2").loaded(RULE, 100).marker(2).build(),
            "rests: AS_ORDERED"),
        arguments(
            "not a standby, which acknowledges nothing",
            new Goal.Detached(),
            aStandby().build(),
            "rests: AS_ORDERED"));
  }

  @Test
  void isLaidDownWhenNobodyNeedsItAnyMore() {
    SteppedAgent agent = agent(remembering(bePrimary(RULE))).leased(0, 5000);
    agent.step(ASYNC_PRIMARY);
    assertThat(agent.holdsLease()).isTrue();
    agent.step(aPrimary().at("2:100").lineage("1:100 2").loaded(RULE, 100).marker(2).build());
    assertThat(agent.holdsLease()).isFalse();
  }

  /**
   * The lease has expired and the server is down, so the old lease must not affect the next primary
   * epoch.
   */
  @Test
  void onceTheServerIsDownTheNextLeaseCounts() {
    SteppedAgent agent = agent(remembering(new Goal.Detached())).leased(0, 5000);
    agent.afterMillis(5000).step(new ObservedServer.Down(false));
    assertThat(agent.holdsLease()).isFalse();
  }

  @Test
  void switchedOnItBindsOnlyWhenOneHasArrivedThatCanBeRenewedInTime() {
    SteppedAgent agent = agent(remembering(bePrimary(ALONE, false))).ordered(2, 5, 50, BE_PRIMARY);

    assertThat(agent.step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
    assertThat(agent.leased(4990, 5000).step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
    assertThat(agent.leased(0, 5000).step(ASYNC_PRIMARY)).isEqualTo("remembers BePrimary");
    assertThat(agent.afterMillis(5000).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @Test
  void switchedOffItsEndStopsNothing() {
    SteppedAgent agent =
        agent(remembering(BE_PRIMARY)).leased(0, 5000).ordered(2, 5, 50, bePrimary(ALONE, false));

    assertThat(agent.step(ASYNC_PRIMARY)).isEqualTo("remembers BePrimary");
    assertThat(agent.afterMillis(5000).step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void aLeaseFromAnOlderFileLastsNoLongerThanTheManagersAssume() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY)).leased(0, 60_000).restarted();
    assertThat(agent.afterMillis(20_000).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @Test
  void aPausedPrimaryOutlivesItsLeaseAndResumesOnlyWithANewOne() {
    SteppedAgent agent =
        agent(remembering(BE_PRIMARY))
            .leased(0, 5000)
            .ordered(2, 5, 50, new Goal.Paused(Goal.Paused.Serving.WRITES));
    assertThat(agent.step(ASYNC_PRIMARY)).isEqualTo("remembers Paused");
    assertThat(agent.holdsLease()).isFalse();

    assertThat(agent.afterMillis(60_000).ordered(2, 5, 51, BE_PRIMARY).step(ASYNC_PRIMARY))
        .isEqualTo("rests: PAUSED");
    assertThat(agent.leased(0, 5000).step(ASYNC_PRIMARY)).isEqualTo("remembers BePrimary");
    assertThat(agent.step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void theOtherNodesExtendItFromTheAsking() {
    SteppedAgent agent =
        agent(remembering(BE_PRIMARY)).leased(0, 5000).afterMillis(4000).followed(1000);
    assertThat(agent.afterMillis(3999).step(ASYNC_PRIMARY)).isEqualTo("rests: AS_ORDERED");
    assertThat(agent.afterMillis(1).followed(0).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @Test
  void aLongLeaseIsExtendedByWhatExceedsTheDelayAndNeverShortened() {
    Lease lease = new Lease(1, new MonoTime(0), Duration.ofSeconds(41));
    assertThat(lease.extend(1, lease.expiry().minusMillis(16_000))).isEqualTo(lease);
    assertThat(lease.extend(1, lease.expiry().minusMillis(1000)).expiry())
        .isEqualTo(lease.expiry().plus(Duration.ofSeconds(14)));
  }

  @Test
  void anAgentThatStartsLateHasOneLeaseFromItsFirstObservationToRenewIt() {
    SteppedAgent agent =
        agent(remembering(BE_PRIMARY)).leased(0, 5000).afterMillis(60_000).restarted().begun();
    assertThat(agent.afterMillis(4000).step(ASYNC_PRIMARY)).startsWith("rests");
    assertThat(agent.afterMillis(4999).step(ASYNC_PRIMARY)).startsWith("rests");
    assertThat(agent.afterMillis(1).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @ParameterizedTest
  @CsvSource({"20000, 21000", "40000, 15000", "60000, 15000"})
  void aStartingAgentKeepsTheRestOfALongLeaseOrGetsOneExtension(long startsAfter, long left) {
    Goal goal =
        new Goal.BePrimary(
            BE_PRIMARY.epoch(),
            BE_PRIMARY.origin(),
            BE_PRIMARY.timeline(),
            BE_PRIMARY.from(),
            BE_PRIMARY.number(),
            BE_PRIMARY.rule(),
            BE_PRIMARY.decision(),
            Optional.of(Duration.ofSeconds(41)),
            Optional.empty(),
            Optional.empty(),
            false,
            List.of(),
            List.of());
    SteppedAgent agent =
        agent(remembering(goal)).leased(0, 41_000).afterMillis(startsAfter).restarted().begun();
    assertThat(agent.step(ASYNC_PRIMARY)).startsWith("rests");
    assertThat(agent.afterMillis(left - 1).step(ASYNC_PRIMARY)).startsWith("rests");
    assertThat(agent.afterMillis(1).step(ASYNC_PRIMARY)).isEqualTo(STOPS);
  }

  @Test
  void aConfirmationGivesTheNextAgentTimeToStartEvenIfItAddsNoTime() {
    Lease lease = new Lease(1, new MonoTime(0), Duration.ofSeconds(41));
    assertThat(lease.asInherited().extend(1, lease.asked())).isEqualTo(lease);
  }

  @Test
  void theTimeToStartLetsNoServerBeginToAcknowledgeAlone() {
    SteppedAgent agent =
        agent(remembering(BE_PRIMARY)).leased(0, 5000).afterMillis(60_000).restarted().begun();
    assertThat(agent.step(WAITS)).isEqualTo("rests: NO_LEASE");
  }

  /** Its timer would stop the standby that the node is by then. */
  @Test
  void aReplacedPrimaryDropsItWhenItsServerHasEnded() {
    SteppedAgent agent = agent(remembering(Goal.StopPrimary.CLEANLY)).leased(0, 5000);
    var _ = agent.step(new ObservedServer.Down(true));
    assertThat(agent.holdsLease()).isTrue();
    var _ = agent.step(new ObservedServer.Down(false));
    assertThat(agent.holdsLease()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aNewAgentBlamesTheLeaseOnlyIfItHasStoppedTheServer(boolean wasRunning) {
    LocalFacts down = facts(new ObservedServer.Down(false)).build();
    SteppedAgent agent =
        agent(remembering(BE_PRIMARY)).leased(0, 5000).afterMillis(5000).restarted();
    var _ = agent.step(wasRunning ? ASYNC_PRIMARY : down.server());
    assertThat(agent.report(down).facts().isStoppedByLease()).isEqualTo(wasRunning);
  }
}
