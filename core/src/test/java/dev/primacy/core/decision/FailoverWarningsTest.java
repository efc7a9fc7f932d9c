package dev.primacy.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.decision.SwitchoverWarning.Inspected;
import dev.primacy.core.decision.SwitchoverWarning.Kind;
import dev.primacy.core.node.ServerActivity;
import dev.primacy.core.node.ServerInventory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class FailoverWarningsTest {
  private static Inspected node(String name, String ssl, String rule, String... missing) {
    var found =
        new ServerInventory(
            List.of(missing), List.of(), new TreeMap<>(Map.of("ssl", ssl)), List.of(rule), true);
    return new Inspected(new NodeId(name), Optional.of(ServerActivity.QUIET.with(found)));
  }

  @Test
  void aMissingLibraryCountsAgainstAHostOnlyIfAnotherHasIt() {
    Inspected lacking = node("b", "on", "all", "the library postgis");
    assertThat(SwitchoverWarning.of(node("a", "on", "all"), lacking))
        .extracting(SwitchoverWarning::kind)
        .containsExactly(Kind.MISSING_ON_HOST);
    assertThat(SwitchoverWarning.of(lacking, node("a", "on", "all")))
        .extracting(SwitchoverWarning::kind)
        .containsExactly(Kind.MISSING_ON_HOST);
    assertThat(SwitchoverWarning.of(node("a", "on", "all", "the library postgis"), lacking))
        .extracting(SwitchoverWarning::kind)
        .containsOnly(Kind.MISSING_EVERYWHERE);
  }

  @Test
  void namesSettingsAndClientRulesThatDiffer() {
    assertThat(SwitchoverWarning.of(node("a", "on", "host shop"), node("b", "off", "host crm")))
        .extracting(SwitchoverWarning::found)
        .satisfiesExactly(
            ssl -> assertThat(ssl).startsWith("ssl is 'off' on b, but 'on' on the primary a"),
            rule -> assertThat(rule).startsWith("b lacks client rules").endsWith("host shop"));
  }

  @Test
  void aLatePrimaryDoesNotExcuseAStandby() {
    Inspected late = new Inspected(new NodeId("a"), Optional.empty());

    assertThat(FailoverWarnings.ofInventories(late, List.of(node("b", "on", "all", "a locale"))))
        .extracting(SwitchoverWarning::kind)
        .containsExactly(Kind.MISSING_ON_HOST);
  }
}
