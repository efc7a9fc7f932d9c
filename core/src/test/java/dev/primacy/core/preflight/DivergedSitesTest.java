package dev.primacy.core.preflight;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static dev.primacy.core.given.Texts.lsn;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.preflight.DivergedSites.Doubt;
import dev.primacy.core.wal.DivergedWal;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DivergedSitesTest {
  @Test
  void aSiteWhosePrimaryWentOnMayHoldTheCommitsToKeep() {
    assertThat(compare(aWritableSite(), "1:90 12").findDoubt()).contains(Doubt.KEPT_RUNNING);
    assertThat(compare(aWritableSite().unheard("a"), "1:90 12").findDoubt())
        .contains(Doubt.KEPT_RUNNING);
  }

  @Test
  void aSiteThatWasLostIsDemotedWithoutForce() {
    assertThat(compare(aWritableSite().candidate("a", "1:100"), "1:90 12").findDoubt()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"12:500, 1,", "12:9000000, 1, WROTE_MORE", "12:500, 1:150 2, REPLACED_SOURCE"})
  void aPromotedSiteIsDemotedWithoutForceOnlyIfTheSourceWentOn(
      String end, String source, Doubt doubt) {
    assertThat(compare(aPromotedSite(end), source).findDoubt())
        .isEqualTo(Optional.ofNullable(doubt));
  }

  @Test
  void aSiteThatSteppedDownNeedsForceOnlyIfItWasServing() {
    assertThat(compare(stepDown(aWritableSite(), true), "1:90 30^").findDoubt())
        .contains(Doubt.KEPT_RUNNING);
    assertThat(compare(stepDown(aWritableSite(), false), "1:90 30^").findDoubt()).isEmpty();
  }

  @Test
  void aPromotedSiteFollowsWithoutForceOnceTheWritesWereTakenBack() {
    assertThat(compare(stepDown(aPromotedSite("12:500"), true), "1:150 30^").findDoubt()).isEmpty();
  }

  @Test
  void measuresTheWalOfBothSites() {
    assertThat(compare(aPromotedSite("12:500"), "1").findLargestLoss())
        .contains(new DivergedWal(Texts.at("1:100"), 400, 100));
  }

  private static ClusterBuilder aPromotedSite(String end) {
    ClusterBuilder site = withSource(aStandbyCluster(), "nobody");
    var passed = (SitePreflight.Result.Passed) new SitePreflight(site.view()).checkPromotion(false);
    return site.apply(passed.command())
        .choosePromotion("a", "1:100", "b c", 1)
        .confirm("1:100 12")
        .sees("a", aPrimary().at(end).lineage("1:100 12").build());
  }

  private static DivergedSites compare(ClusterBuilder site, String source) {
    return new DivergedSites(site.view(), Texts.lineage(source), lsn(200));
  }

  private static ClusterBuilder stepDown(ClusterBuilder site, boolean wasServing) {
    return site.apply(
        new ReplicatedCommand.StepDown(
            site.state().epoch().next(), Texts.lineage("1:90 30^").current(), wasServing));
  }
}
