package dev.primacy.core.cluster;

import dev.primacy.core.cluster.ReplicatedCommand.ChangeConfiguration;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.rebuild.Rebuilds;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.wal.OrderedTimeline;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * A mutable copy of a cluster's record, used while one command is applied. {@link
 * ClusterState#apply} decides whether the command fits. The {@code …Transitions} class of the
 * command's subject then changes these fields, and checks nothing again.
 */
final class Draft {
  /** The number of operations that the record keeps. */
  static final int HISTORY = 32;

  final ClusterState before;
  final long index;
  final long atMillis;
  final Safeguards safeguards;

  RecoveryGeneration generation;
  OptionalLong systemId;
  Epoch epoch;
  Operation operation;
  final List<PrimaryEpoch> primaryEpochs;
  Nodes nodes;
  long lastGrant;
  int lastTimeline;
  final List<OrderedTimeline> orderedTimelines;
  SitePromotions sitePromotions;
  int failovers;
  int crashes;
  Pauses pauses;
  long adoptedAt;
  Rebuilds rebuilds;
  ClusterConfiguration configuration;
  final List<OperationRecord> history;

  Draft(ClusterState before, long index, long atMillis, Safeguards safeguards) {
    this.before = before;
    this.index = index;
    this.atMillis = atMillis;
    this.safeguards = safeguards;
    generation = before.generation();
    systemId = before.systemId();
    epoch = before.epoch();
    configuration = before.configuration();
    operation = before.operation();
    primaryEpochs = new ArrayList<>(before.primaryEpochs());
    nodes = before.nodes();
    lastGrant = before.lastGrant();
    lastTimeline = before.timelines().last();
    orderedTimelines = new ArrayList<>(before.timelines().ordered());
    sitePromotions = before.sitePromotions();
    failovers = before.failovers().count();
    crashes = before.failovers().crashes();
    pauses = before.pauses();
    adoptedAt = before.adoptedAt();
    rebuilds = before.rebuilds();
    history = new ArrayList<>(before.history());
  }

  void configure(ChangeConfiguration c) {
    configuration = configuration.withNextVersion(c.policy(), c.postgres());
  }

  void resumeFailovers() {
    failovers = 0;
    crashes = 0;
  }

  void addToHistory(OperationRecord record) {
    history.replaceAll(OperationRecord::supersede);
    history.add(record);
    if (history.size() > HISTORY) {
      history.removeFirst();
    }
  }

  void replaceLastRecord(OperationRecord record) {
    history.set(history.size() - 1, record);
  }

  ClusterState build() {
    return new ClusterState(
        before.id(),
        generation,
        systemId,
        epoch,
        operation,
        primaryEpochs,
        nodes,
        lastGrant,
        new UsedTimelines(lastTimeline, orderedTimelines),
        sitePromotions,
        new RecentFailovers(failovers, crashes),
        configuration,
        pauses,
        adoptedAt,
        history,
        rebuilds,
        index);
  }
}
