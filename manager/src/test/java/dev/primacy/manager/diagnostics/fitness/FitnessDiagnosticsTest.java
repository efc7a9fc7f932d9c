package dev.primacy.manager.diagnostics.fitness;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.manager.diagnostics.Diagnostics;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FitnessDiagnosticsTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void followsAnUpgradeOfTheHostsUntilTheFix() {
    cluster.facts("b", f -> f.defects("collation_mismatch=shop"));
    assertThat(diagnose()).containsExactly("b collations_differ", "b standby_unfit");

    cluster.facts("c", f -> f.defects("collation_mismatch=shop"));
    assertThat(diagnose()).contains("b next_primary_unfit");

    cluster.facts("a", f -> f.defects("collation_mismatch=shop"));
    assertThat(new FitnessDiagnostics(cluster.view()).find())
        .hasSize(3)
        .allMatch(d -> Diagnostics.isProblem(d) && d.getRemedy().endsWith("cure shop"));

    List.of("a", "b", "c").forEach(n -> cluster.facts(n, f -> f.defects()));
    assertThat(diagnose()).isEmpty();
  }

  @Test
  void anAffectedPrimaryDoesNotBlameTheSoundHosts() {
    cluster.facts("a", f -> f.defects("collation_mismatch=shop"));
    assertThat(diagnose()).containsExactly("a indexes_at_risk");
  }

  @Test
  void aMissingLibraryCountsAgainstAHostUnlessAllLackIt() {
    cluster.facts("b", f -> f.defects("missing_software=postgis"));
    assertThat(diagnose()).containsExactly("b missing_on_host", "b standby_unfit");

    cluster.facts("a", f -> f.defects("missing_software=postgis"));
    assertThat(diagnose())
        .containsExactly("a missing_on_host warning", "b missing_on_host warning");

    cluster.facts("c", f -> f.defects());
    assertThat(diagnose()).containsExactly("a missing_on_host", "b missing_on_host");
  }

  private List<String> diagnose() {
    return new FitnessDiagnostics(cluster.view())
        .find().stream()
            .map(d ->
                d.getNodes(0)
                    + " "
                    + d.getCode()
                    + (d.getCode().equals("missing_on_host") && !Diagnostics.isProblem(d)
                        ? " warning"
                        : ""))
            .toList();
  }
}
