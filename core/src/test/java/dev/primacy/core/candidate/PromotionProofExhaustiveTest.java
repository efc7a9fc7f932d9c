package dev.primacy.core.candidate;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Compares the arithmetic of fencing and completeness with a brute-force model. The model lists
 * every set of nodes that could have acknowledged a commit, or still could.
 *
 * <p>The test covers all durability rules over three synchronous standbys with W from 0 to 3, alone
 * and with each other rule pending. It tries all sets of candidates, and all sets of candidates
 * that have void grants.
 */
final class PromotionProofExhaustiveTest {

  private static final List<String> NAMES = List.of("b", "c", "d");
  private static final int SETS = 1 << NAMES.size();

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").withStandby("d");

  @Test
  void aFenceIsFoundExactlyWhereTheOldPrimaryCannotAcknowledgeAnyMore() {
    forEachPairOfRules((rules, view) -> {
      for (int candidates = 0; candidates < SETS; candidates++) {
        boolean fenced = new FailoverForecast(view, candidates(candidates, 0)).isFenced();
        assertThat(fenced)
            .as("%s with candidates %s", rules, set(candidates))
            .isEqualTo(!couldStillAcknowledge(rules, candidates));
      }
    });
  }

  @Test
  void completenessIsFoundExactlyIfCandidatesHoldEveryAcknowledgedCommit() {
    forEachPairOfRules((rules, view) -> {
      for (int candidates = 0; candidates < SETS; candidates++) {
        for (int forgot = candidates; ; forgot = (forgot - 1) & candidates) {
          boolean complete =
              new FailoverForecast(view, candidates(candidates, forgot)).isComplete();
          assertThat(complete)
              .as("%s with candidates %s, without memory %s", rules, set(candidates), set(forgot))
              .isEqualTo(isEachAcknowledgedCommitHeld(rules, candidates & ~forgot));
          if (forgot == 0) {
            break;
          }
        }
      }
    });
  }

  @Test
  void soManyCandidatesAreNeededAsLeaveFewerThanWToTheOldPrimary() {
    for (DurabilityRule rule : rules()) {
      if (rule.isAsync()) {
        continue; // no number of candidates fences it
      }
      int least =
          IntStream.range(0, SETS)
              .filter(candidates -> !couldStillAcknowledge(List.of(rule), candidates))
              .map(Integer::bitCount)
              .min()
              .orElseThrow();
      assertThat(rule.candidatesNeeded()).as(rule.toString()).isEqualTo(least);
    }
  }

  /** Whether a set of synchronous standbys without any candidate satisfies one of the rules. */
  private boolean couldStillAcknowledge(List<DurabilityRule> rules, int candidates) {
    return acknowledgingSets(rules).anyMatch(set -> (set & candidates) == 0);
  }

  /**
   * Whether each set of nodes that may have acknowledged a commit, under any of the rules, includes
   * a candidate that counts as evidence.
   */
  private boolean isEachAcknowledgedCommitHeld(List<DurabilityRule> rules, int intactStandbys) {
    return acknowledgingSets(rules).allMatch(set -> (set & intactStandbys) != 0);
  }

  /**
   * Returns every set of nodes whose flushes can release a commit. Each walsender may have loaded
   * any of the rules. One that is named in its rule releases commits by the W of that rule.
   */
  private static IntStream acknowledgingSets(List<DurabilityRule> rules) {
    return IntStream.range(0, SETS)
        .filter(set ->
            set(set).stream().allMatch(node -> rules.stream().anyMatch(r -> r.includes(node))))
        .filter(set ->
            rules.stream()
                .filter(r -> r.isAsync() || !r.syncStandbys().isEmpty())
                .anyMatch(r -> Integer.bitCount(set) >= r.required()));
  }

  private interface Case {
    void check(List<DurabilityRule> rules, ClusterView view);
  }

  private void forEachPairOfRules(Case check) {
    for (DurabilityRule active : rules()) {
      check(List.of(active), check);
      for (DurabilityRule pending : rules()) {
        check(List.of(active, pending), check);
      }
    }
  }

  private void check(List<DurabilityRule> rules, Case check) {
    List<LoggedDurabilityRule> logged = new ArrayList<>();
    for (DurabilityRule rule : rules) {
      LoggedDurabilityRule.Stage stage =
          logged.isEmpty() ? LoggedDurabilityRule.Stage.ACTIVE : LoggedDurabilityRule.Stage.PENDING;
      logged.add(new LoggedDurabilityRule(100 + logged.size(), rule, stage, Optional.empty()));
    }
    check.check(rules, cluster.inQuestion(logged).silent("a", 60_000).view());
  }

  private List<DurabilityRule> rules() {
    List<DurabilityRule> rules = new ArrayList<>();
    rules.add(DurabilityRule.NONE_REQUIRED);
    for (int set = 0; set < SETS; set++) {
      List<SyncStandbyGrant> named =
          set(set).stream().map(node -> cluster.grant(node.name())).toList();
      for (int required = 1; required <= 3; required++) {
        rules.add(DurabilityRule.anyOf(required, named));
      }
    }
    return rules;
  }

  private List<FailoverCandidate> candidates(int set, int forgot) {
    return set(set).stream()
        .map(node ->
            new CandidateBuilder(node)
                .forgetting(set(forgot).contains(node) ? 1_000 : 0)
                .build(StandbyBuilder.aStandby().build()))
        .toList();
  }

  private static List<NodeId> set(int bits) {
    return IntStream.range(0, NAMES.size())
        .filter(i -> (bits >> i & 1) == 1)
        .mapToObj(i -> new NodeId(NAMES.get(i)))
        .toList();
  }
}
