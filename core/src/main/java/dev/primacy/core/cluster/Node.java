package dev.primacy.core.cluster;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.rebuild.RebuildReason;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The replicated record of one node.
 *
 * @param registrationIndex the log index of its last registration; an agent whose memory is newer
 *     must register again
 * @param enrolmentIndex the log index at which the registered agent enrolled; an agent of this name
 *     that enrolled earlier has been replaced
 * @param grant its current right to count as a synchronous standby
 * @param rebuild the order to replace its data directory, until it gets a new grant
 * @param observed present while it has data that Primacy has neither made nor adopted
 * @param joined whether it has ever had a grant, or been primary
 */
public record Node(
    NodeSettings settings,
    long registrationIndex,
    long enrolmentIndex,
    Optional<SyncStandbyGrant> grant,
    Optional<Rebuild> rebuild,
    Optional<Observed> observed,
    boolean joined) {
  /**
   * The mark of a node whose agent only observes, although the cluster is managed.
   *
   * @param token the token of the node's adoption; empty until an operator requests an adoption
   */
  public record Observed(OptionalLong token) {
    static final Observed UNTIL_ADOPTED = new Observed(OptionalLong.empty());
  }

  /**
   * The order to replace a node's data by a copy. Only the log gives this order, so that no data
   * are destroyed because of a guess.
   *
   * @param order the log index of the order, which serves as its number
   * @param voidsData whether the managers ignore the node's data until they are replaced, because
   *     they may come from epochs unknown to the record. No later epoch lifts such an order
   */
  public record Rebuild(long order, RebuildReason reason, boolean voidsData) {}

  Node withSettings(NodeSettings next) {
    return new Node(next, registrationIndex, enrolmentIndex, grant, rebuild, observed, joined);
  }

  Node withGrant(Optional<SyncStandbyGrant> next) {
    return new Node(
        settings, registrationIndex, enrolmentIndex, next, Optional.empty(), observed, true);
  }

  Node asJoined() {
    return new Node(settings, registrationIndex, enrolmentIndex, grant, rebuild, observed, true);
  }

  Node withoutGrant() {
    return new Node(
        settings,
        registrationIndex,
        enrolmentIndex,
        Optional.empty(),
        rebuild.filter(Rebuild::voidsData),
        observed,
        joined);
  }

  Node withRebuild(Rebuild next) {
    return new Node(
        settings,
        registrationIndex,
        enrolmentIndex,
        Optional.empty(),
        Optional.of(next),
        Optional.empty(),
        joined);
  }

  /** Returns this node without a grant and without an order to rebuild. */
  Node withObserved(Optional<Observed> next) {
    return new Node(
        settings,
        registrationIndex,
        enrolmentIndex,
        Optional.empty(),
        Optional.empty(),
        next,
        joined);
  }

  /** Whether the node serves a drill, or has not been rebuilt since its last drill. */
  public boolean hasDrillData() {
    return rebuild.filter(order -> order.reason() == RebuildReason.DRILL).isPresent();
  }

  public boolean isDiscarded() {
    return rebuild.filter(order -> order.reason() == RebuildReason.DISCARDED).isPresent();
  }
}
