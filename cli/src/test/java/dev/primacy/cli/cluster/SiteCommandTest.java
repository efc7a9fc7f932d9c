package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.GetSiteResponse;
import dev.primacy.api.v1.Handover;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.cli.FakeOperators;
import dev.primacy.cli.command.CommandFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only the command sees both sites, so no manager can make these checks for it. */
final class SiteCommandTest extends CommandFixture {

  private static final long STANDBY_ID = 7;

  private FakeOperators other;
  private String ownFile;
  private String otherFile;

  @BeforeEach
  void startOtherSite(@TempDir Path directory) throws IOException {
    other = FakeOperators.start();
    ownFile = writeClientFile(directory.resolve("own.yaml"), manager);
    otherFile = writeClientFile(directory.resolve("other.yaml"), other);
  }

  @AfterEach
  void stopOtherSite() {
    other.close();
  }

  @Test
  void neverFollowsAnotherDatabase() {
    GetSiteResponse.Builder foreign = buildWritableSite("berlin");
    foreign.getStatusBuilder().setSystemId("2");
    manager.reportSite(buildWritableSite("paris"));
    other.reportSite(foreign);
    assertThat(run("site", "follow", "orders", "--source", otherFile, "--force", "--yes"))
        .isEqualTo(1);
    assertThat(err()).contains("the sites hold different databases");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void movesNothingBetweenTwoWritableSites() {
    manager.reportSite(buildWritableSite("paris"));
    other.reportSite(buildWritableSite("berlin"));
    assertThat(move()).isEqualTo(1);
    assertThat(err()).contains("neither site is a standby cluster");
    assertThat(manager.acceptedRequests() + other.acceptedRequests()).isZero();
  }

  @Test
  void promotesNeitherOfTwoStandbyClustersWithoutAHandover() {
    manager.reportSite(buildStandbySite("paris").setId(STANDBY_ID + 1));
    other.reportSite(buildStandbySite("berlin"));
    assertThat(move()).isEqualTo(1);
    assertThat(err()).contains("both sites are standby clusters");
    assertThat(manager.acceptedRequests() + other.acceptedRequests()).isZero();
  }

  @Test
  void doesNotPromoteAfterTheOldSiteHasAbortedTheMove() {
    manager.reportSite(buildWritableSite("paris"));
    other.reportSite(buildStandbySite("berlin"));
    assertThat(move()).isEqualTo(1);
    assertThat(err()).contains("was aborted, and the writes stay at the old site");
    assertThat(manager.acceptedRequests()).isOne();
    assertThat(other.acceptedRequests()).isZero();
  }

  @Test
  void completesAMoveAlthoughAManagerReportsTheStateFromBeforeIt() {
    GetSiteResponse.Builder handedOver =
        buildStandbySite("paris").setId(STANDBY_ID + 1).setHandover(Handover.getDefaultInstance());
    handedOver.getStatusBuilder().setRevision(2).getSiteBuilder().setSuccessor(STANDBY_ID);
    manager.reportSite(handedOver, buildWritableSite("paris"), handedOver);
    other.reportSite(buildStandbySite("berlin"), buildWritableSite("berlin"));
    assertThat(move()).as(err()).isZero();
    assertThat(manager.acceptedRequests()).isZero();
    assertThat(other.acceptedRequests()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"on, 2, --yes, n2", "on, 2, --dry-run, ''", "on, 6, --yes, ''", "off, 2, --yes, ''"})
  void restartsTheWritableSiteOnlyIfARestoreCouldFollowTheAbandonedTimeline(
      String archiveMode, int timeline, String consent, String restarted) {
    GetSiteResponse.Builder searching = buildWritableSite("berlin");
    searching.getLineageBuilder().getCurrentBuilder().setNumber(timeline);
    searching
        .getStatusBuilder()
        .setPrimary("n2")
        .addNodesBuilder()
        .setName("n2")
        .getDetailsBuilder()
        .getArchiverBuilder()
        .setMode(archiveMode);
    GetSiteResponse.Builder found = searching.clone();
    found
        .getStatusBuilder()
        .getNodesBuilder(0)
        .getDetailsBuilder()
        .addFindingsBuilder()
        .setKind(ServerFindingKind.SERVER_FINDING_KIND_FOREIGN_TIMELINE);
    other.reportSite(searching, searching, searching, found);
    manager.reportSite(
        buildWritableSite("paris").setLastTimeline(5),
        buildStandbySite("paris").setLastTimeline(5));

    assertThat(run("site", "follow", "orders", "--source", otherFile, consent)).as(err()).isZero();

    assertThat(String.join(" ", other.restarted())).isEqualTo(restarted);
    assertThat(manager.restarted()).isEmpty();
  }

  @Test
  void doesNotClaimToFollowWhileTheOldPrimaryMayRun() {
    GetSiteResponse.Builder writable = buildWritableSite("paris");
    writable.getStatusBuilder().setPrimary("n2");
    GetSiteResponse.Builder following = buildStandbySite("paris");
    following
        .getStatusBuilder()
        .addNodesBuilder()
        .setName("n2")
        .setState(NodeState.NODE_STATE_SILENT);
    manager.reportSite(writable, following);

    assertThat(run("site", "follow", "orders", "--yes", "--wait", "1")).isNotZero();

    assertThat(err()).contains("n2 may still run as a primary");
    assertThat(out()).doesNotContain("this site follows");
  }

  @Test
  void waitsForAsLongAsARewindAdvances() {
    GetSiteResponse.Builder site = buildStandbySite("paris");
    NodeStatus.Builder node = site.getStatusBuilder().addNodesBuilder().setName("n1");
    for (int bytes = 0; bytes < 10; bytes++) {
      node.setState(NodeState.NODE_STATE_REBUILDING)
          .getDetailsBuilder()
          .putProgress("rebuild", bytes);
      manager.reportSite(site);
    }
    node.setState(NodeState.NODE_STATE_STREAMING);
    manager.reportSite(site);

    assertThat(run("site", "follow", "orders", "--yes", "--wait", "1")).as(this::err).isZero();
  }

  private int move() {
    return run("site", "switchover", "orders", "--from", ownFile, "--to", otherFile, "--yes");
  }

  private static String writeClientFile(Path file, FakeOperators site) throws IOException {
    return Files.writeString(file, "managers: ['%s']".formatted(site.address())).toString();
  }

  private static GetSiteResponse.Builder buildWritableSite(String host) {
    GetSiteResponse.Builder site = GetSiteResponse.newBuilder().addAddresses(host + ":5432");
    site.getStatusBuilder().setSystemId("1").setRevision(1).setPhase(Phase.PHASE_STEADY);
    return site;
  }

  private static GetSiteResponse.Builder buildStandbySite(String host) {
    GetSiteResponse.Builder site = buildWritableSite(host).setId(STANDBY_ID);
    site.getStatusBuilder()
        .setPhase(Phase.PHASE_FOLLOWING)
        .getSiteBuilder()
        .addSourceHosts("source:5432")
        .setStandbyLeader("n1");
    return site;
  }
}
