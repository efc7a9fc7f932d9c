package dev.primacy.core.recovery;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.ObservedServer;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The plan by which managers that have lost a cluster's record recover it from the agents.
 *
 * <p>An agent keeps the record with each order, before it obeys. So the newest record that any
 * agent holds includes every decision that had an effect on one of these nodes. The managers go on
 * from there, as a new leader goes on from the log. Decisions logged later had no effect, because
 * no agent had received them.
 *
 * <p>This is true only for nodes whose agents answer; a missing node may know more. That is ruled
 * out if the known primary could not be replaced without one of the nodes that answer. No other
 * node has then acknowledged commits.
 *
 * @param record the newest record that an agent holds
 * @param orderedAt the wall-clock time of the first order that followed from that record, in
 *     milliseconds
 * @param heard the nodes whose agents answered
 * @param missing the nodes of that record whose agents did not answer
 * @param doubt what only the missing nodes may know; empty if that cannot matter
 */
public record RecoveryPlan(
    ClusterState record,
    long orderedAt,
    List<NodeId> heard,
    List<NodeId> missing,
    Optional<Doubt> doubt) {

  /** The possibilities that cannot be excluded while nodes are missing. */
  public enum Doubt {
    /**
     * No agent that answers knows the durability rule under which the primary last acknowledged
     * commits.
     */
    PRIMARY_MISSING,
    /** A new epoch had begun: a missing node may have been promoted in it. */
    EPOCH_BEGUN,
    /** So many nodes are missing that they may have replaced the primary among themselves. */
    PRIMARY_REPLACEABLE,
    /**
     * The primary does not run. An operator may have declared it down and forced a failover, which
     * needs no node but the new primary.
     */
    PRIMARY_STOPPED
  }

  private static final Comparator<ClusterRecoverySource> AGE =
      Comparator.<ClusterRecoverySource, RecoveryGeneration>comparing(t -> t.record().generation())
          .thenComparingLong(t -> t.record().revision())
          .thenComparingLong(ClusterRecoverySource::orderedAt);

  public RecoveryPlan {
    heard = List.copyOf(heard);
    missing = List.copyOf(missing);
  }

  /**
   * Returns the plan for these agents. Empty if no agent has the record of a cluster with a
   * primary. Then the nodes that answered have no data to lose, and a primary created since cannot
   * be located.
   */
  public static Optional<RecoveryPlan> of(Collection<ClusterRecoverySource> sources) {
    return sources.stream()
        .max(AGE)
        .filter(newest ->
            newest.record().isObserved()
                || newest.record().isStandbyCluster()
                || !newest.record().primaryEpochs().isEmpty())
        .map(newest -> of(newest, sources));
  }

  private static RecoveryPlan of(
      ClusterRecoverySource newest, Collection<ClusterRecoverySource> sources) {
    ClusterState record = newest.record();
    SortedMap<NodeId, ClusterRecoverySource> heard = new TreeMap<>();
    sources.stream()
        .filter(t -> belongsToCluster(record, t) && !t.report().isReplaced(record))
        .forEach(t -> heard.put(t.node(), t));
    SortedSet<NodeId> missing = new TreeSet<>(record.nodes().ids());
    missing.removeAll(heard.keySet());
    return new RecoveryPlan(
        record,
        newest.orderedAt(),
        List.copyOf(heard.keySet()),
        List.copyOf(missing),
        findDoubt(record, heard, missing));
  }

  /**
   * The generation with which the recovery begins. It is above every generation that an agent has
   * seen, including those of interrupted recoveries.
   *
   * @param draw a random number
   */
  public static RecoveryGeneration nextGeneration(
      Collection<ClusterRecoverySource> sources, long draw) {
    return sources.stream()
        .flatMap(
            t -> Stream.of(t.record().generation(), t.report().memory().accepted().generation()))
        .max(Comparator.naturalOrder())
        .orElse(RecoveryGeneration.FIRST)
        .next(draw);
  }

  /** Whether the node's data, if it has any, belong to this cluster. */
  private static boolean belongsToCluster(ClusterState record, ClusterRecoverySource source) {
    return record.systemId().isEmpty()
        || record.isObserved(source.node())
        || record.nodes().find(source.node()).filter(Node::isDiscarded).isPresent()
        || source.report().facts().systemId().isEmpty()
        || source.report().facts().systemId().equals(record.systemId());
  }

  private static Optional<Doubt> findDoubt(
      ClusterState record,
      SortedMap<NodeId, ClusterRecoverySource> heard,
      SortedSet<NodeId> missing) {
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    if (record.isObserved()) {
      // The missing nodes may have been adopted, unless the primary is known to be still observed.
      return heard.values().stream()
              .map(ClusterRecoverySource::report)
              .anyMatch(
                  r -> r.memory().isObserving() && r.server() instanceof ObservedServer.Primary)
          ? Optional.empty()
          : Optional.of(Doubt.PRIMARY_MISSING);
    }
    if (record.isStandbyCluster()) {
      // Any missing node may have been promoted, because the promotion of a standby cluster needs
      // no particular node.
      return Optional.of(Doubt.PRIMARY_MISSING);
    }
    PrimaryEpoch last = record.primaryEpochs().getLast();
    ClusterRecoverySource primary = heard.get(last.primary());
    if (primary == null || !primary.report().memory().isEvidenceFor(last.grant())) {
      return Optional.of(Doubt.PRIMARY_MISSING);
    }
    if (hasBegunAnEpoch(record.operation())) {
      return Optional.of(Doubt.EPOCH_BEGUN);
    }
    if (last.rules().stream().anyMatch(r -> couldBeFenced(r, missing))) {
      return Optional.of(Doubt.PRIMARY_REPLACEABLE);
    }
    // An agent starts a primary only by order of the leader. So a primary that still runs has not
    // been down since this record, unless somebody started it by hand
    // (docs/design/rare-faults.md).
    return primary.report().server() instanceof ObservedServer.Primary
        ? Optional.empty()
        : Optional.of(Doubt.PRIMARY_STOPPED);
  }

  private static boolean hasBegunAnEpoch(Operation operation) {
    return switch (operation) {
      case Operation.Created _,
          Operation.Observing _,
          Operation.Adopting _,
          Operation.Following _,
          Operation.Bootstrapping _,
          Operation.Steady _,
          Operation.PreparingSwitchover _ ->
          false;
      case Operation.StoppingPrimary _, Operation.ChoosingPrimary _, Operation.Promoting _ -> true;
    };
  }

  /**
   * Whether the missing nodes alone can have taken the power to acknowledge commits from the
   * primary.
   */
  private static boolean couldBeFenced(LoggedDurabilityRule logged, SortedSet<NodeId> missing) {
    if (logged.rule().isAsync()) {
      // Without a lease, only the primary's own agent can confirm that the primary is down.
      return logged.lease().isPresent();
    }
    long absent =
        logged.rule().syncStandbys().stream().filter(a -> missing.contains(a.node())).count();
    return absent >= logged.rule().candidatesNeeded();
  }

  /** Whether the record can be taken over if an operator declares the nodes {@code gone} lost. */
  public boolean isPossible(Collection<NodeId> gone) {
    return doubt.isEmpty() || gone.containsAll(missing);
  }

  /**
   * The log entry that takes the record over.
   *
   * @param gone the nodes that an operator declared lost; none are needed if {@code doubt} is empty
   * @param generation the generation that all agents that answered have promised by now
   */
  public RecoverCluster buildLogEntry(Collection<NodeId> gone, RecoveryGeneration generation) {
    if (!isPossible(gone)) {
      throw new IllegalStateException(missing + " may know more, and " + gone + " are given up");
    }
    return new RecoverCluster(record, generation, doubt.isEmpty() ? List.of() : missing);
  }
}
