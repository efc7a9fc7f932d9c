package dev.primacy.core.availability;

import static dev.primacy.core.availability.WriteEvidence.Finding.COMMITS;
import static dev.primacy.core.availability.WriteEvidence.Finding.COMMIT_WAITS;
import static dev.primacy.core.availability.WriteEvidence.Finding.NO_ANSWER;
import static dev.primacy.core.availability.WriteEvidence.Finding.NO_CLIENT;
import static dev.primacy.core.availability.WriteEvidence.Finding.NO_PRIMARY;
import static dev.primacy.core.availability.WriteEvidence.Finding.NO_REPORT;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.ViewBuilder.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.availability.WriteEvidence.Finding;
import dev.primacy.core.config.Policy;
import dev.primacy.core.control.Controller;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Test;

/** Tests the cases that the simulator's {@code WritesWorkTest} lacks. */
final class WriteEvidenceTest {

  private static final long REPORT_MILLIS = 250;

  private final ClusterBuilder cluster = aClusterWith(Policies.standbys(1));
  private final String standby = cluster.grant("b").applicationName();

  @Test
  void anOldReportShowsNothingAndTellsItsAge() {
    cluster.given(view -> view.judged(Verdict.AGENT_SILENT));
    assertThat(judge(cluster.silent("a", 3000))).isEqualTo(COMMITS);
    assertThat(judge(cluster.silent("a", 3001))).isEqualTo(NO_REPORT);
    assertThat(new WriteEvidence(cluster.view(), NOW).findAge()).contains(Duration.ofMillis(3001));
    assertThat(new WriteEvidence(cluster.unheard("a").view(), NOW).findAge()).isEmpty();
  }

  @Test
  void theLastViewOfAStalledManagerShowsNothing() {
    assertThat(new WriteEvidence(cluster.view(), NOW.plus(Duration.ofSeconds(4))).judge())
        .isEqualTo(NO_REPORT);
  }

  @Test
  void theFirstFindingThatAppliesCounts() {
    assertThat(judge(cluster)).isEqualTo(COMMITS);
    assertThat(judge(cluster.facts("a", f -> f.condition(HostCondition.UNKNOWN))))
        .isEqualTo(NO_CLIENT);
    assertThat(judge(cluster.primary(p -> p.commitWaits(3001)))).isEqualTo(COMMIT_WAITS);
    assertThat(judge(cluster.sees("a", new ObservedServer.Unresponsive("no answer"))))
        .isEqualTo(NO_ANSWER);
    assertThat(judge(cluster.begin())).isEqualTo(NO_PRIMARY);
  }

  @Test
  void aHungVolumeCountsBeforeItsVerdict() {
    assertThat(judge(cluster.hungVolume("a"))).isEqualTo(COMMIT_WAITS);
  }

  @Test
  void anIdlePrimaryNeedsItsStandbyToo() {
    assertThat(play(cluster, (_, _) -> {})).containsExactly(NO_REPORT, COMMITS);
    assertThat(play(cluster, (p, _) -> p.noWalsender(standby)))
        .containsExactly(NO_REPORT, COMMIT_WAITS);
  }

  @Test
  void aStandbyThatIsAlwaysBehindStillReleasesCommits() {
    assertThat(play(cluster, (p, at) -> p.at("1:" + (2000 + at)).walsender(standby, 1000 + at)))
        .containsExactly(NO_REPORT, COMMITS);
  }

  @Test
  void withRemoteApplyOnlyTheReplayCounts() {
    ClusterBuilder applying = aClusterWith(Policies.remoteApply(1));
    // A standby reports the replay of other records than commits only once a second.
    assertThat(
            play(
                applying,
                (p, at) -> p.at("1:" + (100 + at)).replaying(standby, 100 + at, at - at % 1000)))
        .containsExactly(NO_REPORT, COMMITS);
    assertThat(play(applying, (p, at) -> p.at("1:" + (100 + at)).replaying(standby, 100 + at, 0)))
        .containsExactly(NO_REPORT, COMMIT_WAITS);
  }

  @Test
  void inAPauseTheOperatorMayLetThePrimaryCommitAlone() {
    assertThat(play(cluster.paused(), (p, _) -> p.noWalsender(standby).standbyNames("")))
        .containsExactly(NO_REPORT, COMMITS);
  }

  @Test
  void anAsynchronousRuleCountsOnlyIfThePrimaryHasIt() {
    ClusterBuilder async = aClusterWith(Policies.standbys(0));
    assertThat(play(async, (p, _) -> p.noWalsender(standby))).containsExactly(NO_REPORT, COMMITS);
    assertThat(play(async, (p, _) -> p.standbyNames("other"))).containsExactly(NO_REPORT);
  }

  /** The proof that a rule is loaded can wait for a long checkpoint. */
  @Test
  void aPendingRuleCountsInPlaceOfAnAsynchronousOne() {
    ClusterBuilder changing = aClusterWith(Policies.standbys(0)).pendingRule(1, "b");
    String name = changing.grant("b").applicationName();

    assertThat(
            play(
                changing,
                (p, at) -> p.standbyNames(name).at("1:" + (2000 + at)).walsender(name, 1000 + at)))
        .containsExactly(NO_REPORT, COMMITS);
    assertThat(play(changing, (p, _) -> p.noWalsender(name))).doesNotContain(COMMITS);
  }

  private static ClusterBuilder aClusterWith(Policy policy) {
    return aCluster(policy)
        .withPrimary("a")
        .withStandby("b")
        .facts(
            "a",
            f -> f.condition(HostCondition.UNKNOWN.withClientProbe(ClientProbeResult.SUCCEEDED)));
  }

  private static Finding judge(ClusterBuilder given) {
    return new WriteEvidence(given.view(), NOW).judge();
  }

  /** Lets a new manager hear the primary for 10 s, and returns each change of its finding. */
  private static List<Finding> play(
      ClusterBuilder given, ObjLongConsumer<PrimaryBuilder> changeAtMillis) {
    Controller controller = new Controller(given.state(), 1, new TreeMap<>());
    List<Finding> findings = new ArrayList<>();
    for (long millis = 0; millis < 10_000; millis += REPORT_MILLIS) {
      long at = millis;
      MonoTime now = NOW.plus(Duration.ofMillis(at));
      AgentReport report =
          given.primary(p -> changeAtMillis.accept(p, at)).observationsByNode().report("a");
      controller.acceptInput(new ControllerInput.Reported(report), now);
      Finding finding = new WriteEvidence(controller.buildView(now), now).judge();
      if (findings.isEmpty() || findings.getLast() != finding) {
        findings.add(finding);
      }
    }
    return findings;
  }
}
