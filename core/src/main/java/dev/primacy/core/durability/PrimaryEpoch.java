package dev.primacy.core.durability;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One node's time as primary, with its epoch and timeline.
 *
 * @param decision the log index of the decision that began it
 * @param grant the number under which the primary is evidence for the data of its own primary
 *     epoch. Like a synchronous standby's grant, it is void once the node was wiped
 * @param start the position that was recorded when the node was chosen
 * @param lineage the history that the primary epoch's WAL continues; complete once the primary
 *     epoch is confirmed
 * @param rules every durability rule that may be in effect, oldest first, including the active one
 * @param fenced whether there is fencing evidence against this primary, which stays valid for all
 *     later epochs
 */
public record PrimaryEpoch(
    Epoch epoch,
    NodeId primary,
    Origin origin,
    long decision,
    Timeline timeline,
    long grant,
    Position start,
    Lineage lineage,
    List<LoggedDurabilityRule> rules,
    boolean fenced) {

  /** How the node became primary. */
  public enum Origin {
    BOOTSTRAPPED,
    PROMOTED,
    REINSTATED,
    /**
     * The primary ran at the site that this cluster has followed. The epoch names the node that is
     * to succeed it, and {@code start} is the WAL that its successor must hold.
     */
    SOURCE
  }

  public PrimaryEpoch {
    rules = List.copyOf(rules);
  }

  /** The newest rule, which the primary must load. */
  public LoggedDurabilityRule newestRule() {
    return rules.getLast();
  }

  /**
   * Every rule by which the primary may have acknowledged a commit: the {@link #rules}, and their
   * mixture if that allows more than they do (protocol: Durability rules).
   *
   * @param primaryEpochs all since the last confirmed one. A reinstated primary changes from the
   *     rules of its earlier primary epoch
   */
  public List<LoggedDurabilityRule> listRulesToProve(List<PrimaryEpoch> primaryEpochs) {
    return Stream.concat(rules.stream(), computeMixedRule(primaryEpochs).stream()).toList();
  }

  /**
   * Returns the rule that combines the lowest W with the standbys of all rules. During a reload, a
   * walsender takes W from its own copy of the setting, but counts every walsender that finds
   * itself named in its copy. If W is always 1, each of those could acknowledge a commit under its
   * own rule anyway.
   *
   * <p>For example, during a change from 2 of (b, c) to 1 of (c), the walsender of c may already
   * use W = 1 while that of b still finds itself named. Then b alone acknowledges a commit, which
   * neither rule allows. So a failover must also satisfy 1 of (b, c).
   */
  private Optional<LoggedDurabilityRule> computeMixedRule(List<PrimaryEpoch> primaryEpochs) {
    List<DurabilityRule> syncRules =
        primaryEpochs.stream()
            .filter(r -> r.timeline.equals(timeline) && !epoch.isBefore(r.epoch))
            .flatMap(r -> r.rules.stream())
            .map(LoggedDurabilityRule::rule)
            .filter(r -> !r.syncStandbys().isEmpty())
            .toList();
    IntSummaryStatistics required =
        syncRules.stream().mapToInt(DurabilityRule::required).summaryStatistics();
    if (required.getMax() <= 1) {
      return Optional.empty();
    }
    // A node that is evidence for its oldest grant is also evidence for its later ones.
    SortedMap<NodeId, SyncStandbyGrant> oldest = new TreeMap<>();
    syncRules.forEach(
        r -> r.syncStandbys().forEach(grant -> oldest.putIfAbsent(grant.node(), grant)));
    DurabilityRule mixed = DurabilityRule.anyOf(required.getMin(), oldest.values());
    return syncRules.contains(mixed)
        ? Optional.empty()
        : Optional.of(
            new LoggedDurabilityRule(
                LoggedDurabilityRule.MIXTURE,
                mixed,
                LoggedDurabilityRule.Stage.PENDING,
                Optional.empty()));
  }

  /** Whether a rule with W = 0 may be in effect. */
  public boolean mayBeAsync() {
    return rules.stream().anyMatch(r -> r.rule().isAsync());
  }

  /**
   * Whether the primary may acknowledge commits alone, but only under a lease whose expiry counts
   * as a fence.
   */
  public boolean isBoundByLease() {
    return mayBeAsync()
        && rules.stream()
            .allMatch(
                r -> !r.rule().isAsync() || r.lease().filter(LeaseTerms::isFence).isPresent());
  }

  /** The timeline history of the WAL that this primary writes. */
  public Lineage writtenLineage() {
    return lineage.current().equals(timeline)
        ? lineage
        : lineage.forkAt(start.lsn(), timeline); // chosen, and not confirmed yet
  }

  public PrimaryEpoch withRules(List<LoggedDurabilityRule> next) {
    return new PrimaryEpoch(
        epoch, primary, origin, decision, timeline, grant, start, lineage, next, fenced);
  }

  public PrimaryEpoch withLineage(Lineage next) {
    return new PrimaryEpoch(
        epoch, primary, origin, decision, timeline, grant, start, next, rules, fenced);
  }

  public PrimaryEpoch asFenced() {
    return new PrimaryEpoch(
        epoch, primary, origin, decision, timeline, grant, start, lineage, rules, true);
  }
}
