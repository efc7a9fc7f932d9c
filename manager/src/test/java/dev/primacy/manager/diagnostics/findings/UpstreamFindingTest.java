package dev.primacy.manager.diagnostics.findings;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.ClusterBuilder.address;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.control.HealthCheckFacts;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UpstreamFindingTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @ParameterizedTest
  @CsvSource({
    "c, false, 'names c, which is this node itself, so it streams from the primary; correct the tag'",
    "x, false, 'names x, but the cluster has no such node'",
    "b, true, 'from the primary instead of b, because commits need it'"
  })
  void saysWhyTheTagIsNotFollowed(String tag, boolean isWarning, String words) {
    cluster.settings("c", s -> s.withUpstream(Optional.of(node(tag))));

    ServerFinding finding = UpstreamFinding.check(cluster.view(), node("c")).orElseThrow();

    assertThat(finding.getCause() + "; " + finding.getRemedy()).contains(words);
    assertThat(finding.getWarning()).isEqualTo(isWarning);
  }

  @Test
  void aCascadingStandbyHasNoFindingAndItsHealthChecksKnowItsLag() {
    var upstream = new ObservedServer.Upstream(address("b"), "c_9", Optional.of(address("a")));
    cluster
        .settings("c", s -> s.withUpstream(Optional.of(node("b"))))
        .sees("c", aStandby().at("1:70").streamingFrom(upstream).build());
    ClusterView view = cluster.view();

    assertThat(UpstreamFinding.check(view, node("c"))).isEmpty();
    assertThat(
            HealthCheckFacts.ofManaged(
                    view.state(),
                    view.findFreshReport(node("c")).orElseThrow(),
                    view.findFreshReport(node("a")))
                .writeLagBytes())
        .contains(30L);
  }
}
