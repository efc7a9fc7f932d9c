package dev.primacy.core.node;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.wal.Lineage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In each row, the node's WAL ends at 1:100. */
final class StandbyClusterStepsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          - | x standby 1; y primary 1         | false | attach y
          - | x standby 1                      | false | attach x
          - | x primary 1; y primary 1:100 2   | false | AS_ORDERED
          - | x primary 1:90 2                 | false | AS_ORDERED
          - | x foreign 1                      | false | AS_ORDERED
          - | nobody                           | true  | attach restore_command
          x | nobody                           | true  | AS_ORDERED
          x | x primary 1:100 2                | false | AS_ORDERED
          x | x standby 1; y primary 1:100 2   | false | Detach
          x | x primary 1:90 2                 | false | Detach
          x | x wildcard 1                     | false | Detach
          z | nobody                           | false | Detach
          """)
  void theLeaderChoosesItsUpstream(String upstream, String source, boolean archive, String step) {
    StandbyBuilder standby =
        upstream.equals("-")
            ? aStandby()
            : aStandby().streamingFrom(ObservedServer.Upstream.forSource(upstream));
    FactsBuilder facts = FactsBuilder.facts(standby.build()).source(Sites.parseSource(source));
    assertThat(
            describe(
                StandbyClusterSteps.followSource(
                    new Goal.FollowSource(Sites.HOSTS, archive), buildContext(facts, true))))
        .isEqualTo(step);
  }

  @ParameterizedTest
  @CsvSource({
    "1:100 2, true, attach a",
    "1:100 2, false, LEADER_UNPROVEN",
    "1:90 2, true, AS_ORDERED"
  })
  void anotherNodeAttachesOnlyOnTheHistoryOfTheLeader(String lineage, boolean proven, String step) {
    assertThat(
            describe(
                StandbyClusterSteps.followLeader(
                    new Goal.FollowStandbyLeader("a", Texts.lineage(lineage)),
                    buildContext(FactsBuilder.facts(), proven))))
        .isEqualTo(step);
  }

  @ParameterizedTest
  @CsvSource({
    "x, CHECKING, AS_ORDERED",
    "x, NEWER_WAL, Detach",
    "x that still sends, NEWER_WAL, AS_ORDERED",
    "-, NEWER_WAL, attach restore_command",
    "archive, NEWER_WAL, AS_ORDERED",
    "archive, NO_ANSWER, Detach",
    "archive, LATER_TIMELINE, Detach"
  })
  void withoutASourceTheLeaderReadsTheArchiveWhileThatHasNewerWal(
      String upstream, ObservedSource.Archive archive, String step) {
    StandbyBuilder standby =
        switch (upstream) {
          case "-" -> aStandby();
          case "archive" -> aStandby().streamingFrom(ObservedServer.Upstream.ARCHIVE);
          default ->
              aStandby()
                  .streamingFrom(ObservedServer.Upstream.forSource("x"))
                  .heardMillisAgo(upstream.equals("x") ? 11_000 : 100);
        };
    FactsBuilder facts =
        FactsBuilder.facts(standby.build())
            .source(Sites.parseSource("nobody").withArchive(archive));

    assertThat(
            describe(
                StandbyClusterSteps.followSource(
                    new Goal.FollowSource(Sites.HOSTS, false), buildContext(facts, true))))
        .isEqualTo(step);
  }

  @Test
  void aDivergedLeaderLeavesTheLostPrimary() {
    var standby = aStandby().streamingFrom(ObservedServer.Upstream.forSource("x")).lacksWal();
    FactsBuilder facts =
        FactsBuilder.facts(standby.build()).source(Sites.parseSource("y primary 1:90 2"));
    assertThat(
            describe(
                StandbyClusterSteps.followSource(
                    new Goal.FollowSource(Sites.HOSTS, false), buildContext(facts, true))))
        .isEqualTo("Detach");
  }

  @Test
  void aServerThatWasPromotedByHandIsStopped() {
    StepContext promoted =
        buildContext(FactsBuilder.facts(PrimaryBuilder.aPrimary().build()), true);
    assertThat(
            describe(
                StandbyClusterSteps.followSource(
                    new Goal.FollowSource(Sites.HOSTS, false), promoted)))
        .isEqualTo("Stop");
    assertThat(
            describe(
                StandbyClusterSteps.followLeader(
                    new Goal.FollowStandbyLeader("a", Lineage.FIRST), promoted)))
        .isEqualTo("Stop");
  }

  private static StepContext buildContext(FactsBuilder facts, boolean proven) {
    return new StepContext(
        node("b"),
        MemoryBuilder.aMemory().build(),
        facts.build(),
        proven,
        false,
        1,
        Epoch.NONE,
        false,
        0,
        Safeguards.ALL);
  }

  private static String describe(NodeControllerResult step) {
    if (step instanceof NodeControllerResult.Do(var effect)) {
      return effect instanceof LocalEffect.Attach attach
          ? "attach " + attach.upstream().address()
          : effect.getClass().getSimpleName();
    }
    return ((NodeControllerResult.Rest) step).why().name();
  }
}
