package dev.primacy.core.view;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.report.HostCondition;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FitnessTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void aLeftoverOnAllHostsDoesNotHideWhatOneLacks() {
    List.of("a", "c").forEach(n -> cluster.facts(n, f -> f.defects("missing_software=old")));
    cluster.facts("b", f -> f.defects("missing_software=old", "missing_software=postgis"));
    assertThat(cluster.view().fitness().isFitter(node("c"), node("b"))).isTrue();
  }

  @Test
  void theRecordedVersionCountsAndNotThePrimarys() {
    cluster.facts("c", f -> f.defects());
    List.of("a", "b").forEach(n -> cluster.facts(n, f -> f.defects("collation_mismatch=shop")));
    assertThat(cluster.view().fitness().isFitter(node("c"), node("b"))).isTrue();
  }

  @Test
  void halfWayThroughTheFixAHostLikeTheLostPrimaryIsBetter() {
    List.of("a", "c")
        .forEach(n ->
            cluster.facts(
                n, f -> f.defects("collation_mismatch=postgres", "collation_mismatch=template1")));
    cluster.facts("b", f -> f.defects("collation_mismatch=shop")).silent("a", 60_000);
    assertThat(cluster.view().fitness().isFitter(node("c"), node("b"))).isTrue();
  }

  @Test
  void onlyAnInspectedStandbyLacksWhatThePrimaryHas() {
    cluster
        .facts(
            "a",
            f ->
                f.condition(
                    new HostCondition(List.of(), List.of("archiving"), List.of(1, 2), false)))
        .facts("b", f -> f.defects());
    assertThat(Fitness.describe(cluster.view().fitness().listDefects(node("b"))))
        .isEqualTo(
            "lacks a feature of the primary: archiving; it lacks pg_hba.conf rules of the primary");
    assertThat(cluster.view().fitness().listDefects(node("c"))).isEmpty();
  }

  @Test
  void aSlowTargetDoesNotPreventASwitchoverWhileAllNodesAreSlow() {
    List.of("b", "c").forEach(n -> cluster.facts(n, f -> f.volume(900, 30)));
    assertThat(cluster.view().fitness().listNewMajorDefects(node("b"))).hasSize(1);

    cluster.facts("a", f -> f.volume(900, 30));
    assertThat(cluster.view().fitness().listNewMajorDefects(node("b"))).isEmpty();
  }

  @Test
  void aHostThatWasNotInspectedYetIsNoFitterThanThePrimary() {
    List.of("a", "b").forEach(n -> cluster.facts(n, f -> f.defects("collation_mismatch=shop")));

    assertThat(cluster.view().fitness().isFitter(node("c"), node("b"))).isFalse();
  }
}
