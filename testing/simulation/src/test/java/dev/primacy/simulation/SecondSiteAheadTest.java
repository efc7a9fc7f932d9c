package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.Rebuilds;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.Network;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.scenario.ScenarioDraft;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The source gets a new primary that lacks WAL which the second site holds. */
final class SecondSiteAheadTest {

  /** How the source goes on. */
  enum Event {
    LOSSLESS_FAILOVER,
    ASYNCHRONOUS_FAILOVER,
    FORCED_FAILOVER,
    RESTORE
  }

  @Test
  void followsALosslessFailoverByItself() {
    World second = play(Event.LOSSLESS_FAILOVER, Safeguards.ALL);
    assertThat(listJustifications(second))
        .hasSize(3)
        .containsOnly(RebuildJustification.NEVER_ACKNOWLEDGED);
    assertThat(isOnTimeline(second, 2)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "LOSSLESS_FAILOVER")
  void keepsAcknowledgedCommitsUntilAnOperatorGivesThemUp(Event event) {
    World second = play(event, Safeguards.ALL);
    assertThat(listJustifications(second)).isEmpty();
    assertThat(isOnTimeline(second, 1)).isTrue();

    var consent =
        (SitePreflight.Result.Passed)
            new SitePreflight(second.leaderView().orElseThrow()).checkFollowing();
    new SimulatedOperator(second).inject(consent.command());
    second.clock().runUntil(second.clock().micros() + 3_000_000);
    assertThat(listJustifications(second))
        .hasSize(3)
        .containsOnly(RebuildJustification.SITE_FOLLOW);
    assertThat(isOnTimeline(second, 2)).isTrue();
    assertThat(second.raft().state().following().orElseThrow().acceptedForks()).isEmpty();

    Canary.of(Safeguard.REBUILD_NEEDS_JUSTIFICATION).assertBreaks(without -> play(event, without));
  }

  /** A second restore to the same point would otherwise count as accepted. */
  @Test
  void aLostNodeDoesNotKeepTheConsentAlive() {
    World second = play(Event.RESTORE, Safeguards.ALL);
    second.agent(List.copyOf(second.raft().state().nodes().ids()).getLast()).power(false);
    var consent =
        (SitePreflight.Result.Passed)
            new SitePreflight(second.leaderView().orElseThrow()).checkFollowing();

    new SimulatedOperator(second).inject(consent.command());
    second.clock().runUntil(second.clock().micros() + 15_000_000);

    assertThat(listJustifications(second)).containsOnly(RebuildJustification.SITE_FOLLOW);
    assertThat(second.raft().state().following().orElseThrow().acceptedForks()).isEmpty();
  }

  private static World play(Event event, Safeguards safeguards) {
    ScenarioDraft draft = ScenarioDraft.tight(1).nodes(3).required(1).safeguards(safeguards);
    Stage source =
        new Stage(
            (event == Event.ASYNCHRONOUS_FAILOVER
                    ? draft.required(0).maxLagLastSeen(1 << 20).leaseMillis(500)
                    : draft)
                .build(),
            60);
    World second = addSecondSite(source);
    switch (event) {
      case LOSSLESS_FAILOVER, ASYNCHRONOUS_FAILOVER -> failOver(source);
      case FORCED_FAILOVER -> forceFailover(source);
      case RESTORE -> restore(source);
    }
    source.pass(3000);
    return second;
  }

  private static World addSecondSite(Stage source) {
    World second = source.world().addSecondSite();
    List<String> hosts = source.nodes().stream().map(node -> Network.address(node.name())).toList();
    new SimulatedOperator(second)
        .inject(
            new ReplicatedCommand.ChangeConfiguration(
                source.state().policy(),
                PostgresConfiguration.NONE.withSource(new SourceSettings(hosts, false, "slot"))));
    second.start();
    source.until(
        "the second site follows",
        () -> second.hosts().stream().allMatch(host -> host.upstreamOfStandby().isPresent()));
    source.commits(5);
    return second;
  }

  private static void failOver(Stage source) {
    NodeId old = source.primary();
    source.standbys().forEach(node -> source.world().network().cut(old.name(), node.name()));
    source.pass(100);
    source.agent(old).power(false);
  }

  private static void forceFailover(Stage source) {
    NodeId old = source.primary();
    NodeId behind = source.standbys().getFirst();
    source.world().network().cut(old.name(), behind.name());
    source.commits(10);
    source.agent(old).power(false);
    source.agent(source.standbys().getLast()).power(false);
    source.pass(1000);
    var accepted = Optional.of(new ForcedFailover.Accepted(1 << 20, Optional.empty()));
    new SimulatedOperator(source.world())
        .inject(
            new ReplicatedCommand.BeginForcedFailover(
                new ForcedFailover(
                    source.state().epoch().next(), old, behind, true, accepted, "an operator"),
                new EpochCause(old, Verdict.SUSPECTED, List.of())));
  }

  private static void restore(Stage source) {
    NodeId node = source.standbys().getFirst();
    source.backUp(node);
    source.commits(10);
    source.release(true);
    source.until("all have let go", () -> source.nodes().stream().allMatch(source::hasLetGo));
    source.world().hosts().forEach(SimulatedHost::killServer);
    source.pass(200);
    source.world().host(node).byHand().restoreAsPrimary(true);
    source.goOnFrom(node);
  }

  private static List<RebuildJustification> listJustifications(World site) {
    return site.raft().state().rebuilds().history().stream()
        .map(Rebuilds.Ordered::justification)
        .toList();
  }

  private static boolean isOnTimeline(World site, int number) {
    return site.hosts().stream()
        .allMatch(host -> host.wal().orElseThrow().timeline().number() == number);
  }
}
