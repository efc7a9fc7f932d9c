package dev.primacy.manager.diagnostics;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.Failover;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.given.Texts;
import dev.primacy.core.preflight.LastResort;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.manager.status.ClusterStatusMapper;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * For each action that the simulated operator takes, {@code check} prints the command that does the
 * same.
 */
final class LastResortTest {
  private final ClusterBuilder cluster =
      Sites.aWritableSite().given(v -> v.operationMillis(10_000));

  @ParameterizedTest
  @EnumSource(LastResort.Action.class)
  void checkPrintsTheCommand(LastResort.Action action) {
    String command =
        switch (action) {
          case ALLOW_ACKNOWLEDGING -> {
            loseStandbys().withNode("d", aStandby().build()).neverAcknowledges("d");
            yield "let d acknowledge commits as a synchronous standby, remove 'acknowledge: false' from its primacy.yaml, then: primacy reload orders";
          }
          case STAY_IN_ONE_ZONE -> {
            loseStandbys()
                .withNode("d", aStandby().stillReceiving().build())
                .inZones("x y z x")
                .policy(Policy.QUORUM.withOtherZone(true));
            yield "primacy config set orders synchronous.other_zone=false";
          }
          case FALL_BACK -> {
            loseStandbys();
            yield "primacy config set orders synchronous.fallback=10s";
          }
          case ALLOW_PROMOTION -> {
            loseAllButB().promotion("b", PromotionPriority.MUST_NOT);
            yield "let b become primary, remove 'promotion: must_not' from primacy.yaml there, then: primacy reload orders";
          }
          case FORCE_FAILOVER -> {
            loseAllButB();
            yield "primacy failover orders --to b --dry-run";
          }
          case PROMOTE_OTHER_SITE -> {
            Sites.withSource(loseAllButB().sees("b", new ObservedServer.Absent()), "x standby 1");
            yield "at the other site: primacy site promote orders --dry-run";
          }
          case RESTORE -> {
            loseAllButB().sees("b", new ObservedServer.Absent());
            yield "primacy release orders --force";
          }
        };

    assertThat(LastResort.find(cluster.view(), waiting()).map(LastResort::action)).contains(action);
    assertThat(check()).filteredOn(line -> line.endsWith(command)).hasSize(1);
  }

  @Test
  void oneZoneIsNotAdvisedWithoutAStandbyInIt() {
    loseStandbys().inZones("x y z").policy(Policy.QUORUM.withOtherZone(true));

    assertThat(String.join("\n", check()))
        .doesNotContain("other_zone=false")
        .contains("synchronous.fallback=10s");
  }

  @Test
  void aHarmlessCommandComesBeforeTheOneThatLowersDurability() {
    for (String node : List.of("b", "c")) {
      cluster.primary(p -> p.noWalsender(cluster.grant(node).applicationName()));
    }
    cluster.given(v -> v.unacknowledged(200, 10_000));

    assertThat(check().getFirst())
        .containsSubsequence("journalctl", "as a last resort", "synchronous.fallback=10s")
        .contains("only on the primary, and are lost with it", "until you undo it");
  }

  @Test
  void aServerThatIsStillStartingNeedsNoRestore() {
    loseAllButB().sees("b", new ObservedServer.Unresponsive("starting"));
    assertThat(LastResort.find(cluster.view(), waiting())).isEmpty();
  }

  @Test
  void aFailoverGetsTimeBeforeAnOperatorIsAsked() {
    loseAllButB().begin().given(v -> v.operationMillis(9999));
    assertThat(LastResort.find(cluster.view(), waiting())).isEmpty();
  }

  @Test
  void aWaitForABetterChoiceEndsByItselfAndNeedsNoForcedFailover() {
    loseAllButB();
    assertThat(LastResort.find(cluster.view(), NoActionReason.WAITING_FOR_CANDIDATES))
        .map(LastResort::action)
        .contains(LastResort.Action.FORCE_FAILOVER);
    assertThat(LastResort.find(cluster.view(), NoActionReason.WAITING_FOR_BETTER_CHOICE)).isEmpty();
  }

  @Test
  void aNodeThatWasPromotedByHandIsNotAdvisedForItsTimeline() {
    loseAllButB().withNode("d", aStandby().at("2*:110").lineage("1:90 2*").build());
    assertThat(LastResort.findBestNode(cluster.view())).contains(Texts.node("b"));
  }

  @Test
  void aPrimaryThatHasOnlyJustFailedGetsTime() {
    loseAllButB().given(v -> v.operationMillis(3_600_000).suspectedFor(9999));
    assertThat(LastResort.find(cluster.view(), waiting())).isEmpty();
  }

  @Test
  void aRestoreNeedsLastingSilenceAndNamesWhatItLoses() {
    cluster
        .unheard("a")
        .sees("b", new ObservedServer.Absent())
        .silent("c", 9999)
        .given(v -> v.judged(Verdict.UNREACHABLE));
    assertThat(LastResort.find(cluster.view(), waiting())).isEmpty();

    cluster.silent("c", 10_000);
    assertThat(String.join("\n", check()))
        .contains("bring back a and c, which may hold the newest commits", "loses every commit");
  }

  @Test
  void anOldPrimaryThatRecoversIsAwaitedAndThenNamed() {
    cluster
        .begin()
        .unheard("c")
        .candidate("b", "1:90")
        .promised("a")
        .sees("a", new ObservedServer.Unresponsive("starting"));
    assertThat(LastResort.find(cluster.view(), waiting())).isEmpty();

    cluster.given(v -> v.operationMillis(300_000));
    assertThat(String.join("\n", check())).contains("bring back a and c", "--to b --dry-run");
  }

  @Test
  void aStoppedPrimaryWithoutItsStateFileGoesBeforeAStandby() {
    cluster
        .unheard("c")
        .reenrolled("a")
        .sees("a", new ObservedServer.Down(false))
        .given(v -> v.judged(Verdict.STATE_LOST));
    assertThat(String.join("\n", check())).contains("--to a --dry-run");
  }

  @Test
  void aCatchUpThatHasNotStalledNeedsNoOperator() {
    cluster
        .begin()
        .unheard("a")
        .candidate("b", "1:90")
        .candidate("c", "1:100")
        .promotion("c", PromotionPriority.MUST_NOT);
    assertThat(waiting()).isEqualTo(NoActionReason.CATCHING_UP);
    assertThat(LastResort.find(cluster.view(), waiting())).isEmpty();
  }

  @Test
  void aStandbyOnAHungVolumeIsNamedBeforeAFailoverLosesItsCommits() {
    cluster.withNode("d", aStandby().build()).hungVolume("d");
    loseAllButB();
    assertThat(String.join("\n", check())).contains("bring back a, c and d", "--to b --dry-run");
  }

  @Test
  void aPausedStandbyIsNamedBeforeAFailoverLosesItsCommits() {
    cluster.withNode("d", aStandby().build()).paused("d");
    loseAllButB();
    assertThat(String.join("\n", check())).contains("bring back a, c and d");
  }

  private ClusterBuilder loseStandbys() {
    for (String node : List.of("b", "c")) {
      cluster.unheard(node).primary(p -> p.noWalsender(cluster.grant(node).applicationName()));
    }
    return cluster.given(v -> v.unacknowledged(200, 10_000));
  }

  private ClusterBuilder loseAllButB() {
    return cluster.unheard("a").unheard("c").given(v -> v.judged(Verdict.UNREACHABLE));
  }

  private NoActionReason waiting() {
    return ((Decision.Hold) Failover.decide(cluster.view())).reason();
  }

  private List<String> check() {
    StatusResponse status =
        StatusResponse.newBuilder()
            .addClusters(
                ClusterStatusMapper.write(cluster.view(), Optional.of(waiting()), Map.of()))
            .build();
    return Diagnostics.listAll(Diagnostics.addTo(status, 0)).stream()
        .filter(Diagnostics::isProblem)
        .map(Diagnostics::describe)
        .toList();
  }
}
