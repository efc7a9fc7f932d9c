package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.FinishUpgradeRequest;
import dev.primacy.api.v1.FinishUpgradeResponse;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.NodeId;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Raises the feature level, which ends the way back to the last version. So only an operator does
 * it, except in a new group.
 */
record FinishUpgradeHandler(
    JoinedGroup group, PeerManagers peers, AgentStreams agents, ReplicatedClusters clusters) {

  FinishUpgradeResponse handle(FinishUpgradeRequest request) {
    AllClusters all = group.log().state();
    requireSameLevel(collectLevels(all));
    if (all.levelInUse() < AllClusters.NEWEST_LEVEL && !request.getDryRun()) {
      clusters.commit(new Entry.Change.RaiseFeatureLevel(AllClusters.NEWEST_LEVEL));
    }
    return FinishUpgradeResponse.newBuilder()
        .setFromLevel(all.levelInUse())
        .setToLevel(AllClusters.NEWEST_LEVEL)
        .build();
  }

  /** A group that has never had a cluster has no version to go back to, and needs no operator. */
  void raiseInNewGroup() {
    AllClusters all = group.log().state();
    if (all.levelInUse() < AllClusters.NEWEST_LEVEL
        && all.byId().isEmpty()
        && all.deleted().isEmpty()
        && collectLevels(all).values().stream()
            .flatMap(Optional::stream)
            .allMatch(level -> level >= AllClusters.NEWEST_LEVEL)) {
      clusters.commit(new Entry.Change.RaiseFeatureLevel(AllClusters.NEWEST_LEVEL));
    }
  }

  private SortedMap<String, Optional<Integer>> collectLevels(AllClusters all) {
    SortedMap<String, Optional<Integer>> levels = new TreeMap<>();
    peers.useGroupMembers(group); // a manager may just have been added
    peers
        .ping()
        .forEach(
            (id, answer) -> levels.put("manager " + id, answer.map(PingResponse::getFeatureLevel)));
    for (ClusterState cluster : all.byId().values()) {
      for (NodeId node : cluster.nodes().ids()) {
        levels.put(
            "agent " + cluster.id() + "/" + node, agents.findFeatureLevel(cluster.id(), node));
      }
    }
    return levels;
  }

  /**
   * @param levels the highest level that each other process knows; empty if it does not answer
   */
  static void requireSameLevel(SortedMap<String, Optional<Integer>> levels) {
    refuseAny(
        levels,
        Optional::isEmpty,
        Reason.TOO_EARLY,
        "no answer came from %s. Start or remove what is missing");
    refuseAny(
        levels,
        level -> level.orElseThrow() > AllClusters.NEWEST_LEVEL,
        Reason.NOT_READY,
        "the leading manager runs an older version than %s. Upgrade all hosts first");
    refuseAny(
        levels,
        level -> level.orElseThrow() < AllClusters.NEWEST_LEVEL,
        Reason.NOT_READY,
        "an older version still runs as %s. Upgrade all hosts first");
  }

  private static void refuseAny(
      SortedMap<String, Optional<Integer>> levels,
      Predicate<Optional<Integer>> isObstacle,
      Reason reason,
      String message) {
    List<String> names =
        levels.entrySet().stream()
            .filter(each -> isObstacle.test(each.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    if (!names.isEmpty()) {
      throw Refusal.of(
              reason, "nothing was changed: " + message.formatted(LogLine.joinWithAnd(names)))
          .toException();
    }
  }
}
