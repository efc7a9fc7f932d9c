package dev.primacy.core.cluster;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/**
 * The promise of {@code synchronous.other_zone}: every commit waits for a standby outside the
 * primary's zone.
 *
 * <p>To keep it, a durability rule names only such standbys. The loss of the primary's zone then
 * leaves all N of them, which is enough for {@code R + W > N}. Only a {@code synchronous.fallback}
 * with a time lets a rule name a standby in the primary's zone.
 */
public record ZonePromise(ClusterState state) {

  public boolean isEnabled() {
    return state.policy().otherZone();
  }

  /** Whether the promise lets the commits of this primary wait for this standby. */
  public boolean allows(NodeId primary, NodeId standby) {
    return !isEnabled() || state.nodes().areInDifferentZones(primary, standby);
  }

  public List<NodeId> filterAllowed(NodeId primary, Collection<NodeId> standbys) {
    return standbys.stream().filter(standby -> allows(primary, standby)).toList();
  }

  /** Whether commits may wait for this standby now: by the promise, or after a fallback. */
  public boolean allowsNow(NodeId primary, NodeId standby) {
    return allows(primary, standby) || hasFallenBack();
  }

  /** Whether commits could wait for this standby, if it were not for its zone. */
  public boolean excludesForZone(NodeId primary, NodeId standby) {
    return !allows(primary, standby)
        && state.nodes().find(standby).filter(n -> n.settings().acknowledge()).isPresent();
  }

  /**
   * Returns those of the standbys that the first rule of a new primary may name. After a fallback
   * to the primary's own zone, the rule is limited to other zones again only if a standby there has
   * caught up.
   */
  public List<NodeId> chooseFirstStandbys(
      NodeId primary, List<NodeId> standbys, Predicate<NodeId> isCaughtUp) {
    List<NodeId> allowed = filterAllowed(primary, standbys);
    if (!hasFallenBack()) {
      return allowed;
    }
    List<NodeId> caughtUp = allowed.stream().filter(isCaughtUp).toList();
    return caughtUp.isEmpty()
        ? standbys.stream().filter(standby -> !allowed.contains(standby)).toList()
        : caughtUp;
  }

  /**
   * Whether commits may be acknowledged that only the primary's zone holds, despite the promise.
   */
  public boolean isBroken() {
    if (!isEnabled() || !state.hasHadPrimary()) {
      return false;
    }
    PrimaryEpoch last = state.primaryEpochs().getLast();
    return last.rules().stream().anyMatch(r -> !isKeptBy(last.primary(), r.rule()));
  }

  /**
   * Whether commits have already stopped waiting for a standby in another zone, and the policy
   * allows that. Then they need not wait for the fallback again, even under a new primary.
   */
  public boolean hasFallenBack() {
    if (!isEnabled() || !state.hasHadPrimary()) {
      return false;
    }
    for (PrimaryEpoch epoch : state.primaryEpochs().reversed()) {
      for (LoggedDurabilityRule logged : epoch.rules().reversed()) {
        // A rule that names no standby yet, as after a switchover, does not show that the fallback
        // has ended.
        if (logged.rule().isAsync() || !logged.rule().syncStandbys().isEmpty()) {
          return mayFallBack() && !isKeptBy(epoch.primary(), logged.rule());
        }
      }
    }
    return false;
  }

  /** Whether the promise is made, but ends when the other zones have been missing for some time. */
  public boolean mayFallBack() {
    return isEnabled() && state.policy().hasFallbackTime();
  }

  private boolean isKeptBy(NodeId primary, DurabilityRule rule) {
    return !rule.isAsync() && rule.syncStandbys().stream().allMatch(a -> allows(primary, a.node()));
  }
}
