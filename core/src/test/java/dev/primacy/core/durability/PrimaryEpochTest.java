package dev.primacy.core.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class PrimaryEpochTest {
  private final PrimaryEpoch before =
      primaryEpoch(1, 1, DurabilityRule.anyOf(2, List.of(grant("b", 2), grant("c", 3))));
  private final DurabilityRule reduced = DurabilityRule.anyOf(1, List.of(grant("b", 5)));

  @Test
  void aReinstatedPrimaryMixesItsNewRuleWithItsOldOne() {
    assertThat(toProve(primaryEpoch(2, 1, reduced)))
        .containsExactly("1 of (b_5)", "1 of (b_2 c_3)");
  }

  @Test
  void aPromotedOneNeverHadTheOldRule() {
    assertThat(toProve(primaryEpoch(2, 2, reduced))).containsExactly("1 of (b_5)");
  }

  private List<String> toProve(PrimaryEpoch next) {
    return next.listRulesToProve(List.of(before, next)).stream()
        .map(r -> r.rule().toString())
        .toList();
  }

  private static SyncStandbyGrant grant(String node, long number) {
    return new SyncStandbyGrant(Texts.node(node), number);
  }

  private static PrimaryEpoch primaryEpoch(int epoch, int timeline, DurabilityRule rule) {
    return new PrimaryEpoch(
        new Epoch(epoch),
        Texts.node("a"),
        timeline == epoch ? PrimaryEpoch.Origin.PROMOTED : PrimaryEpoch.Origin.REINSTATED,
        epoch,
        Texts.timeline(timeline),
        epoch,
        Texts.at("1:100"),
        Texts.lineage("1"),
        List.of(
            new LoggedDurabilityRule(
                epoch, rule, LoggedDurabilityRule.Stage.ACTIVE, Optional.empty())),
        false);
  }
}
