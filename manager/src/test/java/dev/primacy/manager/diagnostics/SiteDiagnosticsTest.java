package dev.primacy.manager.diagnostics;

import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SiteDiagnosticsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          x primary 1; y standby 1   | site_ready
          x primary 1:90 2=          | site_ready
          x primary 1:90 2           | source_diverged source_diverged source_diverged
          nobody                     | source_unreachable site_ready
          x standby 1                | source_without_primary site_ready
          x starting                 | source_without_primary site_ready
          x foreign 1                | source_foreign site_ready
          x primary 1; y primary 1   | source_several_primaries site_ready
          x wildcard 1               | source_counts_any_standby site_ready
          """)
  void namesOneCauseForEachSource(String source, String codes) {
    assertThat(find(withSource(aStandbyCluster(), source)))
        .extracting(Diagnostic::getCode)
        .containsExactly(codes.split(" ", -1));
  }

  @Test
  void pointsToSiteFollowIfOnlyAnOperatorMayRewind() {
    assertThat(find(withSource(aStandbyCluster().candidate("a", "2:100"), "x primary 1")))
        .filteredOn(DiagnosticCode.SOURCE_DIVERGED::matches)
        .singleElement()
        .satisfies(found -> assertThat(found.getRemedy()).contains("primacy site follow"));
  }

  /** A major upgrade ends only when the check of the writable site passes. */
  @Test
  void anotherVersionIsAProblemOnlyForTheSiteThatFollows() {
    var source =
        new ObservedSource(
            List.of(), List.of(new ObservedSource.Refusal("x", "it runs PostgreSQL 15")));
    assertThat(find(aWritableSite().facts("a", facts -> facts.source(source))))
        .noneMatch(Diagnostics::isProblem)
        .anyMatch(found -> found.getMessage().contains("it runs PostgreSQL 15"));
    assertThat(find(withSource(aWritableSite(), "x foreign 1")))
        .extracting(Diagnostic::getCode)
        .containsExactly("other_site_unusable");
    assertThat(find(aStandbyCluster().facts("a", facts -> facts.source(source))))
        .anyMatch(DiagnosticCode.SOURCE_REFUSES::matches);
  }

  @Test
  void aSiteWhoseCommitsWouldWaitIsNotReady() {
    assertThat(find(withSource(aStandbyCluster(), "x primary 1").unheard("b").unheard("c")))
        .extracting(Diagnostic::getCode)
        .containsExactly("site_not_ready");
  }

  @ParameterizedTest
  @CsvSource({
    "archive_mode, on, site_not_ready, archive nothing",
    "wal_level, logical, site_not_ready, lose all logical slots",
    "hba, host all app all md5, settings_differ site_ready, host all app all md5",
    "shared_preload_libraries, pg_cron, settings_differ site_ready, pg_cron"
  })
  void namesWhatTheLeaderLacksOfItsSource(String name, String value, String codes, String words) {
    var leader = ServerDetails.newBuilder().putMissingSourceSettings(name, value).build();

    List<Diagnostic> found =
        new SiteDiagnostics(withSource(aStandbyCluster(), "x primary 1").view())
            .find(SourceLag.getDefaultInstance(), Map.of(new NodeId("a"), leader));

    assertThat(found).extracting(Diagnostic::getCode).containsExactly(codes.split(" ", -1));
    assertThat(found.getFirst().getMessage()).contains(words);
  }

  @ParameterizedTest
  @CsvSource({
    "x primary 1, 1, 300000, site_ready",
    "x primary 1, 1, 301000, site_not_ready",
    "x primary 1, 0, 301000, site_ready",
    "nobody, 1, 301000, source_unreachable site_ready"
  })
  void aSiteThatLagsTooFarIsNotReady(String source, long bytes, long millis, String codes) {
    SourceLag loss = SourceLag.newBuilder().setBytes(bytes).setMillis(millis).build();

    assertThat(
            new SiteDiagnostics(withSource(aStandbyCluster(), source).view()).find(loss, Map.of()))
        .extracting(Diagnostic::getCode)
        .containsExactly(codes.split(" ", -1));
  }

  @Test
  void aSiteWithoutAgentsDoesNotBlameItsSource() {
    var site = withSource(aStandbyCluster(), "x primary 1").unheard("a").unheard("b").unheard("c");

    assertThat(find(site))
        .singleElement()
        .satisfies(
            found -> assertThat(found.getMessage()).contains("nothing is known of the source"));
  }

  @Test
  void aRebuildNeedsOnlyTime() {
    var order =
        new ReplicatedCommand.OrderRebuild(
            new NodeId("c"),
            RebuildReason.REQUESTED,
            RebuildJustification.REINIT,
            0,
            Optional.empty());
    assertThat(find(withSource(aStandbyCluster().apply(order), "x primary 1").unheard("b")))
        .extracting(Diagnostic::getRemedy)
        .containsExactly("wait until c is rebuilt");
  }

  @Test
  void aWritableSiteMindsOnlyASecondWriter() {
    assertThat(find(withSource(aWritableSite(), "nobody"))).isEmpty();
    assertThat(find(withSource(aWritableSite(), "x standby 1"))).isEmpty();
    assertThat(find(withSource(aWritableSite(), "x primary 1:90 12")))
        .singleElement()
        .satisfies(found ->
            assertThat(found.getRemedy()).endsWith("--dry-run").doesNotContain("probably"));
  }

  private static List<Diagnostic> find(ClusterBuilder site) {
    return new SiteDiagnostics(site.view()).find(SourceLag.getDefaultInstance(), Map.of());
  }
}
