package dev.primacy.core.node;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.node.SteppedAgent.RULE;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests a primary that serves reads for at most 30 s while it hears neither managers nor standbys.
 */
final class IsolationTimerTest {

  private static final Goal.BePrimary BE_PRIMARY =
      bePrimary(RULE, Optional.of(Duration.ofSeconds(30)));
  private static final ObservedServer ALONE =
      aPrimary().at("2:100").lineage("1:100 2").loaded(RULE, 100).marker(2).build();
  private static final ObservedServer FOLLOWED =
      aPrimary()
          .at("2:100")
          .lineage("1:100 2")
          .loaded(RULE, 100)
          .marker(2)
          .walsender("c_8", 100)
          .build();
  private static final String GOES_ON = "rests: AS_ORDERED";
  private static final String STOPS = "stops it cleanly";

  private static Goal.BePrimary bePrimary(LoggedDurabilityRule rule, Optional<Duration> limit) {
    Goal.BePrimary some = SteppedAgent.bePrimary(PrimaryEpoch.Origin.PROMOTED, 2);
    return new Goal.BePrimary(
        some.epoch(),
        some.origin(),
        some.timeline(),
        some.from(),
        rule.number(),
        rule.rule(),
        some.decision(),
        Optional.empty(),
        Optional.empty(),
        limit,
        false,
        List.of(),
        List.of(peer("a", 1), peer("b", 7), peer("c", 8)));
  }

  private static LeasePeer peer(String name, long grant) {
    NodeId node = Texts.node(name);
    return new LeasePeer(node, name + ":5432", Optional.of(new SyncStandbyGrant(node, grant)), 1);
  }

  /** A firewall may only have forgotten its connections. */
  @Test
  void asksTheStandbysOfItsRuleBeforeItStops() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    looks(agent, ALONE, 4);
    assertThat(agent.askNodesIfDue(ALONE)).isEmpty();

    looks(agent, ALONE, 1);
    AgentAction.AskNodes round = agent.askNodesIfDue(ALONE).orElseThrow();

    assertThat(round.nodes()).containsExactly(peer("c", 8));
    assertThat(round.required()).isOne();
    assertThat(round.confirmation()).isEqualTo(new AgentEvent.SyncStandbysFollow());
    assertThat(agent.askNodesIfDue(ALONE)).as("again at once").isEmpty();
  }

  /** The leader's order may never arrive, while another manager answers all the time. */
  @Test
  void stopsAtOnceWhenAManagerNamesALaterPrimary() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    long own = BE_PRIMARY.epoch().number();

    assertThat(looks(agent.hearsOfOtherPrimary(own - 1), ALONE, 1)).isEqualTo(GOES_ON);
    assertThat(looks(agent.hearsOfOtherPrimary(own + 1), ALONE, 1)).isEqualTo(STOPS);
  }

  @Test
  void saysWhyItHasStopped() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    looks(agent, ALONE, 31);

    LocalFacts down = FactsBuilder.facts(new ObservedServer.Down(false, Optional.empty())).build();

    assertThat(agent.report(down).facts().describeTrouble().orElseThrow())
        .contains("has shut PostgreSQL down", "failover.isolation_limit");
  }

  /** The primary may have been replaced long ago, and would show old rows without end. */
  @Test
  void stopsWhenItHasHeardNeitherManagersNorStandbysForTheLimit() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    assertThat(looks(agent, ALONE, 30)).isEqualTo(GOES_ON);
    assertThat(looks(agent, ALONE, 1)).isEqualTo(STOPS);
  }

  /** The loss of all managers stops no primary that can commit (I7). */
  @Test
  void goesOnForEverWhileAStandbyStreams() {
    assertThat(looks(agent(remembering(BE_PRIMARY)), FOLLOWED, 500)).isEqualTo(GOES_ON);
  }

  @Test
  void goesOnForEverWhileAManagerIsHeard() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    for (int i = 0; i < 20; i++) {
      assertThat(looks(agent, ALONE, 25)).isEqualTo(GOES_ON);
      agent.hearsManager();
    }
  }

  @Test
  void theTimeCountsFromTheLastStandbyThatStreamed() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    looks(agent, FOLLOWED, 500);
    assertThat(looks(agent, ALONE, 29)).isEqualTo(GOES_ON);
    assertThat(looks(agent, ALONE, 1)).isEqualTo(STOPS);
  }

  /** The host was suspended, so the agent could not have heard anyone meanwhile. */
  @Test
  void timeInWhichTheAgentDidNotRunIsNoSilence() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    looks(agent, ALONE, 1);
    assertThat(agent.afterMillis(3_600_000).step(ALONE)).isEqualTo(GOES_ON);
  }

  @Test
  void thePolicyMayLetItServeForEver() {
    Goal.BePrimary always = bePrimary(RULE, Optional.empty());
    assertThat(looks(agent(remembering(always)), ALONE, 500)).isEqualTo(GOES_ON);
  }

  /**
   * For a primary that needs no synchronous standby, its lease decides whether it goes on without
   * managers.
   */
  @Test
  void onePrimaryWithoutStandbysGoesOn() {
    LoggedDurabilityRule nobody =
        new LoggedDurabilityRule(
            41, DurabilityRule.NONE_REQUIRED, LoggedDurabilityRule.Stage.ACTIVE, Optional.empty());
    ObservedServer single =
        aPrimary().at("2:100").lineage("1:100 2").loaded(nobody, 100).marker(2).build();
    Goal.BePrimary goal = bePrimary(nobody, Optional.of(Duration.ofSeconds(30)));
    assertThat(looks(agent(remembering(goal)), single, 500)).isEqualTo(GOES_ON);
  }

  /** The primary promised the next epoch, and was cut off before it heard which node was chosen. */
  @Test
  void stopsAlsoAfterPromisingANewEpoch() {
    SteppedAgent agent = agent(remembering(BE_PRIMARY));
    looks(agent, ALONE, 1);
    agent.ordered(3, 5, 40, new Goal.PromiseOnly()).step(ALONE);
    assertThat(looks(agent, ALONE, 31)).isEqualTo(STOPS);
  }

  /** Observes the server once a second, and returns the result of the last observation. */
  private static String looks(SteppedAgent agent, ObservedServer server, int times) {
    String last = "";
    for (int i = 0; i < times; i++) {
      last = agent.afterMillis(1000).step(server);
    }
    return last;
  }
}
