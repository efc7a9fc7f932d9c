package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.aStoppedSite;
import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.HandOverSiteRequest;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.agents.PoolerStreams;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.metrics.Metrics;
import dev.primacy.wire.ValueMapper;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the requests that move the writes between sites. A refusal must leave the site as it is.
 */
final class SiteHandlersTest {

  @ParameterizedTest
  @CsvSource({
    "x primary 1, the source still takes writes",
    "x standby 1, standbys of the source still answer",
    "x starting, PostgreSQL is starting or stopping on x"
  })
  void aPromotionNeedsForceWhileTheSourceIsNotLost(String source, String reason) {
    ClusterBuilder site = withSource(aStandbyCluster(), source);
    assertRefused(site, () -> promote(site, promotion()), reason);

    assertThat(promote(site, promotion().setForce(true).setDryRun(true)).getChanged()).isTrue();
    assertThat(site.state().isStandbyCluster()).isTrue();

    promote(site, promotion().setForce(true));
    assertThat(site.state().isStandbyCluster()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "CHECKING, still reads the archive",
    "NEWER_WAL, still reads the archive",
    "LATER_TIMELINE, source.archive=true",
    "DIVERGED, cannot replay them"
  })
  void aPromotionGivesUpArchivedWalOnlyByForce(ObservedSource.Archive archive, String reason) {
    ClusterBuilder site = aSiteWhoseLeaderFinds(archive);

    assertRefused(site, () -> promote(site, promotion()), reason);
    assertThat(promote(site, promotion().setForce(true).setDryRun(true)).getConsequencesList())
        .anyMatch(line -> line.contains("has not read all of the archive"));
  }

  @Test
  void aLeaderThatStallsHasNotReadTheWholeArchive() {
    ClusterBuilder site = aSiteWhoseLeaderFinds(ObservedSource.Archive.NEWER_WAL);
    var restore = new Setting("backup.restore_command", List.of("cp %f %p"), "test");
    var edit = new ConfigurationEdit(List.of(restore), List.of(), false);
    var next = (ConfigurationEdit.Result.Valid) edit.applyTo(site.state().configuration(), false);
    site.apply(
        new ReplicatedCommand.ChangeConfiguration(
            next.configuration().policy(), next.configuration().postgres()));
    Sites.withSource(site, "nobody").silent("a", 60_000);

    assertRefused(site, () -> promote(site, promotion()), "still reads the archive");
  }

  @Test
  void anArchiveThatDoesNotAnswerHoldsUpNoPromotion() {
    ClusterBuilder site = aSiteWhoseLeaderFinds(ObservedSource.Archive.NO_ANSWER);

    assertThat(promote(site, promotion().setDryRun(true)).getConsequencesList())
        .anyMatch(line -> line.contains("backup.restore_command fails or hangs"));
  }

  private static ClusterBuilder aSiteWhoseLeaderFinds(ObservedSource.Archive archive) {
    var source = new ObservedSource(List.of(), List.of()).withArchive(archive);
    return aStandbyCluster().facts("a", facts -> facts.source(source));
  }

  @Test
  void aSourceThatRefusesTheAgentsIsNeitherReplacedNorFollowed() {
    var refusing =
        new ObservedSource(List.of(), List.of(new ObservedSource.Refusal("x", "no login")));
    ClusterBuilder site = aStandbyCluster().facts("a", facts -> facts.source(refusing));

    assertRefused(site, () -> promote(site, promotion()), "no login");
    assertRefused(site, () -> follow(site, following()), "no login");
  }

  @Test
  void aSiteThatIsHandingTheWritesOverDoesNotPassForPromoted() {
    ClusterBuilder site = aStoppedSite();
    assertRefused(
        site, () -> promote(site, promotion().setForce(true)), "just handing the writes over");
  }

  @Test
  void aReplacedSiteTakesTheWritesBackOnlyByForceAndOnlyOnce() {
    ClusterBuilder site = aReplacedSite();
    assertRefused(site, () -> promote(site, promotion()), "lacks its commits");

    assertThat(promote(site, promotion().setForce(true).setDryRun(true)).getConsequences(0))
        .contains("without any that the other site has made");
    assertThat(site.state().isReplaced()).isTrue();

    promote(site, promotion().setForce(true));
    assertThat(site.state().isReplaced()).isFalse();
    assertThat(site.state().timelines().last())
        .as("above that of the other site")
        .isGreaterThan(30);
    assertThat(promote(site, promotion().setForce(true)).getChanged()).isFalse();
  }

  @Test
  void aPausedSiteDoesNotTakeTheWritesBack() {
    ClusterBuilder site = aReplacedSite().paused();
    assertRefused(
        site, () -> promote(site, promotion().setForce(true).setDryRun(true)), "is paused");
  }

  @ParameterizedTest
  @CsvSource({
    "x primary 1, on this site's own timeline",
    "x wildcard 1:90 12, would count it as a synchronous standby",
    "x foreign 1:90 12, holds another database",
    "x standby 1:90 12, only standbys answer",
    "x primary 1:90 12; y primary 1:90 13, has several primaries"
  })
  void evenForceDiscardsNothingForAWrongSource(String source, String reason) {
    ClusterBuilder site = withSource(aWritableSite(), source);
    assertRefused(site, () -> follow(site, following().setForce(true)), reason);
  }

  @Test
  void aSiteFollowsOnlyTheSourceThatTheOperatorHasSeen() {
    ClusterBuilder site = withSource(aWritableSite(), "x primary 1:90 12");
    assertRefused(
        site, () -> follow(site, following("1:90 13").setForce(true)), "correct one of them");
    assertRefused(site, () -> follow(site, following("1:90 12")), "needs --force");

    follow(site, following("1:90 12").setForce(true));
    assertThat(site.state().isStandbyCluster()).isTrue();
  }

  @Test
  void aSiteWithoutASourceGetsOneOnlyIfItMayFollow() {
    ClusterBuilder site = aLoneSite();
    assertRefused(site, () -> follow(site, following()), "source.hosts is not set");
    assertRefused(site, () -> follow(site, following("1:90 12")), "needs --force");
    assertThat(follow(site, following("1:90 12").setDryRun(true)).getConsequencesList())
        .anyMatch(line -> line.startsWith("a would discard 10 "));
    assertThat(site.state().source().hosts()).isEmpty();

    assertThatThrownBy(() -> follow(site, following("1:90 12").setForce(true)))
        .isInstanceOf(ReplicatedClusters.ChangedMeanwhileException.class);
    assertThat(site.state().source().hosts()).containsExactly("x:5432");
    assertThat(site.state().isStandbyCluster())
        .as("before its agents have seen the source")
        .isFalse();
  }

  @Test
  void aDrillNeedsAStandbyClusterThatStreamsAndAPortWithoutClients() {
    ClusterBuilder writable = aWritableSite();
    assertRefused(
        writable, () -> promote(writable, promotion().setDrillPort(5433)), "no standby cluster");
    ClusterBuilder site = withSource(aStandbyCluster(), "nobody");
    assertRefused(
        site, () -> promote(site, promotion().setDrillPort(5432)), "another --drill-port");
    assertRefused(site, () -> promote(site, promotion().setDrillPort(5433)), "does not stream");
  }

  static Stream<Arguments> obstaclesOfAMove() {
    return Stream.of(
        arguments(aMovableSite().paused(), "is paused"),
        arguments(aMovableSite().begin(), "has no stable primary"),
        arguments(aMovableSite().silent("b", 60_000).silent("c", 60_000), "standby"),
        arguments(withSource(aWritableSite(), "x standby 1"), "no standby cluster streams from a"),
        arguments(aMovableSite().facts("a", f -> f.failoverSlots("cdc")), "logical slots cdc"),
        arguments(withSource(aMovableSite(), "x foreign 1"), "holds another database"),
        arguments(withSource(aMovableSite(), "x primary 1:90 12"), "takes writes too"),
        arguments(withSource(aMovableSite(), "nobody"), "has not reached its source.hosts"));
  }

  @ParameterizedTest(name = "{1}")
  @MethodSource("obstaclesOfAMove")
  void thePrimaryIsNotStoppedForAMoveThatCannotSucceed(ClusterBuilder site, String reason) {
    assertRefused(site, () -> handOver(site, move().setDryRun(true)), reason);
    assertRefused(site, () -> handOver(site, move()), reason);
  }

  @ParameterizedTest
  @CsvSource({"cdc, false", "other, true"})
  void aMoveBeginsOnceIfItsSlotsAreCopiedOrGivenUp(String copied, boolean loseSlots) {
    ClusterBuilder site = aMovableSite().facts("a", f -> f.failoverSlots("cdc"));
    var request = move().addFailoverSlots(copied).setLoseSlots(loseSlots);

    assertThat(handOver(site, request).getChanged()).isTrue();
    assertThat(new SitePreflight(site.view()).findSuccessor()).hasValue(7);
    assertThat(handOver(site, request).getChanged()).isFalse();
  }

  @Test
  void aSiteGetsItsSourceBeforeItHandsTheWritesOver() {
    ClusterBuilder site = streamToOtherSite(aLoneSite());

    assertThatThrownBy(() -> handOver(site, move()))
        .isInstanceOf(ReplicatedClusters.ChangedMeanwhileException.class);
    assertThat(site.state().source().hosts()).containsExactly("x:5432");
    assertRefused(site, () -> handOver(site, move()), "has not reached its source.hosts");
  }

  private static ClusterBuilder aLoneSite() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static ClusterBuilder aMovableSite() {
    return streamToOtherSite(withSource(aWritableSite(), "x standby 1"));
  }

  private static ClusterBuilder streamToOtherSite(ClusterBuilder site) {
    return site.primary(p -> p.walsender(ObservedServer.Upstream.STANDBY_LEADER, 100));
  }

  private static ClusterBuilder aReplacedSite() {
    ClusterBuilder site = withSource(aWritableSite(), "x primary 1:90 30^");
    return site.apply(
        new ReplicatedCommand.StepDown(
            site.state().epoch().next(), Texts.lineage("1:90 30^").current(), true));
  }

  private static void assertRefused(ClusterBuilder site, ThrowingCallable request, String reason) {
    long revision = site.state().revision();
    assertThatThrownBy(request).hasMessageContaining(reason);
    assertThat(site.state().revision()).isEqualTo(revision);
  }

  private static PromoteSiteRequest.Builder promotion() {
    return PromoteSiteRequest.newBuilder().setCluster("orders");
  }

  private static FollowSiteRequest.Builder following() {
    return FollowSiteRequest.newBuilder().setCluster("orders");
  }

  /** The command has asked the managers of a source with this history. */
  private static FollowSiteRequest.Builder following(String lineage) {
    return following()
        .addSourceHosts("x:5432")
        .setLineage(ValueMapper.write(Texts.lineage(lineage)))
        .setSourceEnd(200);
  }

  private static HandOverSiteRequest.Builder move() {
    return HandOverSiteRequest.newBuilder()
        .setCluster("orders")
        .setSuccessor(7)
        .addSourceHosts("x:5432")
        .setRequestedBy("ada");
  }

  private static SiteChangeResponse promote(
      ClusterBuilder site, PromoteSiteRequest.Builder request) {
    return buildRoleHandler(site).promote(request.build());
  }

  private static SiteChangeResponse follow(ClusterBuilder site, FollowSiteRequest.Builder request) {
    return buildRoleHandler(site).follow(request.build());
  }

  private static SiteChangeResponse handOver(
      ClusterBuilder site, HandOverSiteRequest.Builder request) {
    SiteRoleHandler roles = buildRoleHandler(site);
    var poolers =
        new PoolerStreams(roles.clusters()::snapshots, new FakeLog()::status, (_, _) -> {});
    return new SiteMoveHandler(roles.clusters(), roles.agents(), poolers, roles.configuration())
        .handOver(request.build());
  }

  private static SiteRoleHandler buildRoleHandler(ClusterBuilder site) {
    ReplicatedClusters clusters = FakeLog.applyingTo(site);
    var agents =
        new AgentStreams(
            new ManagerId("m1"),
            () -> FakeLog.only(site.state()),
            _ -> Optional.empty(),
            (_, _) -> {},
            new FakeLog()::status,
            Metrics.ofManager("m1"));
    return new SiteRoleHandler(clusters, agents, new ConfigurationHandler(clusters, agents));
  }
}
