package dev.primacy.core.cluster;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import java.util.Collection;
import java.util.List;

/**
 * The promise of {@code synchronous.other_zone}: every commit waits for a standby outside the
 * primary's zone.
 *
 * <p>To keep it, a durability rule names only such standbys. The loss of the primary's zone then
 * leaves all N of them, which is enough for {@code R + W > N}. Only a {@code synchronous.fallback}
 * with a time lets a rule name a standby in the primary's zone.
 */
public record ZonePromise(ClusterState state) {

  public boolean isMade() {
    return state.policy().otherZone();
  }

  /** Whether the promise lets the commits of this primary wait for this standby. */
  public boolean allows(NodeId primary, NodeId standby) {
    return !isMade() || state.nodes().areInDifferentZones(primary, standby);
  }

  public List<NodeId> allowed(NodeId primary, Collection<NodeId> standbys) {
    return standbys.stream().filter(standby -> allows(primary, standby)).toList();
  }

  /** Returns those of the standbys that the first rule of a new primary may name. */
  public List<NodeId> firstStandbys(NodeId primary, List<NodeId> standbys) {
    List<NodeId> allowed = allowed(primary, standbys);
    return allowed.isEmpty() && hasFallenBack() ? standbys : allowed;
  }

  /**
   * Whether commits may be acknowledged that only the primary's zone holds, despite the promise.
   */
  public boolean isBroken() {
    if (!isMade() || !state.hasHadPrimary()) {
      return false;
    }
    PrimaryEpoch last = state.primaryEpochs().getLast();
    return last.rules().stream().anyMatch(r -> !isKeptBy(last.primary(), r.rule()));
  }

  /**
   * Whether commits already do without other zones, and the policy allows that. Then they need not
   * wait for the fallback again, also under a new primary.
   */
  public boolean hasFallenBack() {
    if (!isMade() || !state.hasHadPrimary()) {
      return false;
    }
    PrimaryEpoch last = state.primaryEpochs().getLast();
    return mayFallBack() && !isKeptBy(last.primary(), last.newestRule().rule());
  }

  /** Whether the promise is made, but ends when the other zones have been missing for some time. */
  public boolean mayFallBack() {
    return isMade() && state.policy().asyncFallback() instanceof AsyncFallbackPolicy.After;
  }

  private boolean isKeptBy(NodeId primary, DurabilityRule rule) {
    return !rule.isAsync() && rule.syncStandbys().stream().allMatch(a -> allows(primary, a.node()));
  }
}
