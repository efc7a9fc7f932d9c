package dev.primacy.core.cluster;

import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.PENDING;
import static dev.primacy.core.safeguard.Safeguard.UNIQUE_GRANTS;

import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the commands for durability rules and grants change in a cluster's record. */
final class DurabilityTransitions {

  private DurabilityTransitions() {}

  static void changeRule(Draft draft, ChangeRule c) {
    DurabilityRule rule = c.rule();
    PrimaryEpoch primaryEpoch = draft.primaryEpochs.getLast();
    for (SyncStandbyGrant a : primaryEpoch.newestRule().rule().syncStandbys()) {
      // A paused node keeps its grant, so that its server still streams when the agent stops
      // controlling it.
      if (!rule.includes(a.node())
          && !draft.pauses.isNodePaused(a.node())
          && !c.busyStandbys().contains(a.node())
          && draft.nodes.grantOf(a.node()).filter(a::equals).isPresent()) {
        draft.nodes = draft.nodes.update(a.node(), Node::withoutGrant);
      }
    }
    List<LoggedDurabilityRule> rules = new ArrayList<>(primaryEpoch.rules());
    Optional<LeaseTerms> lease =
        draft
            .before
            .policy()
            .leaseFor(rule, c.shortestLease())
            .map(l -> l.withWatchdog(c.watchdog()));
    rules.add(new LoggedDurabilityRule(draft.index, rule, PENDING, Optional.empty(), lease));
    replaceLastPrimaryEpoch(draft, primaryEpoch.withRules(rules));
  }

  static void changeRule(Draft draft, DurabilityRule rule) {
    changeRule(
        draft, new ChangeRule(rule, Optional.empty(), findLastLeaseLength(draft), List.of()));
  }

  /**
   * Returns the length of the last logged lease, which is the minimum for the next lease. Only
   * {@link ChangeRule} may shorten a lease, because only the leader knows the election timeout.
   */
  static Duration findLastLeaseLength(Draft draft) {
    return draft.before.primaryEpochs().reversed().stream()
        .flatMap(last -> last.newestRule().lease().stream())
        .findFirst()
        .map(LeaseTerms::length)
        .orElse(Duration.ZERO);
  }

  static void activateRule(Draft draft, ActivateRule c) {
    PrimaryEpoch primaryEpoch = draft.primaryEpochs.getLast();
    List<LoggedDurabilityRule> rules =
        primaryEpoch.rules().stream()
            .filter(r -> r.number() >= c.number())
            .map(r -> r.number() == c.number() ? r.activate(c.floor()) : r)
            .toList();
    replaceLastPrimaryEpoch(draft, primaryEpoch.withRules(rules));
  }

  /**
   * Gives a number above all earlier ones. So one comparison tells whether a grant is from before
   * or after the node's data were replaced (see {@link SyncStandbyGrant}).
   */
  static SyncStandbyGrant issueGrant(Draft draft, NodeId id) {
    draft.lastGrant += draft.safeguards.isOn(UNIQUE_GRANTS) ? 1 : 0;
    SyncStandbyGrant grant = new SyncStandbyGrant(id, draft.lastGrant);
    draft.rebuilds = draft.rebuilds.withoutConsent(List.of(id));
    draft.nodes = draft.nodes.update(id, node -> node.withGrant(Optional.of(grant)));
    return grant;
  }

  private static void replaceLastPrimaryEpoch(Draft draft, PrimaryEpoch primaryEpoch) {
    draft.primaryEpochs.set(draft.primaryEpochs.size() - 1, primaryEpoch);
  }
}
