package dev.primacy.manager.agents;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the streams of agents whose cluster is unknown to these managers. Such an agent remembers
 * orders for that cluster. The copies that these agents keep are the only record of the cluster.
 *
 * <p>Not thread-safe: {@link AgentStreams} guards it.
 */
final class AgentsOfLostClusters {

  private static final Logger LOGGER = LoggerFactory.getLogger(AgentsOfLostClusters.class);

  // The newest stream of a node is the last of its list.
  private final SortedMap<AgentStreams.Key, List<AgentStream>> streams = new TreeMap<>();

  void add(AgentStreams.Key key, AgentStream stream) {
    List<AgentStream> all = streams.computeIfAbsent(key, _ -> new ArrayList<>());
    if (all.contains(stream)) {
      return;
    }
    if (all.isEmpty()) {
      // No warning, because a manager knows no cluster for a moment after its start.
      LOGGER
          .atInfo()
          .addKeyValue("cluster", key.cluster())
          .log(
              "this manager does not know the cluster yet, but the agent of {} keeps a copy of the cluster's state; if this message comes again: primacy status",
              key.node());
    }
    all.removeIf(other -> other.instance() == stream.instance() || !other.isLive());
    all.add(stream);
  }

  void remove(AgentStreams.Key key, AgentStream stream) {
    List<AgentStream> all = streams.getOrDefault(key, List.of());
    if (all.contains(stream)) {
      all.remove(stream);
      if (all.isEmpty()) {
        streams.remove(key);
      }
    }
  }

  @Nullable AgentStream findNewestStream(AgentStreams.Key key) {
    List<AgentStream> all = streams.get(key);
    return all == null ? null : all.getLast();
  }

  SortedMap<ClusterId, SortedSet<NodeId>> listClusters(Predicate<ClusterId> wanted) {
    SortedMap<ClusterId, SortedSet<NodeId>> clusters = new TreeMap<>();
    for (AgentStreams.Key key : streams.keySet()) {
      if (wanted.test(key.cluster())) {
        clusters.computeIfAbsent(key.cluster(), _ -> new TreeSet<>()).add(key.node());
      }
    }
    return clusters;
  }

  /** Returns the last reports of a cluster's agents. A node that two agents claim is left out. */
  SortedMap<NodeId, AgentReport> collectLastReports(ClusterId cluster) {
    SortedMap<NodeId, AgentReport> heard = new TreeMap<>();
    streams.forEach((key, all) -> {
      if (key.cluster().equals(cluster) && all.size() == 1) {
        all.getFirst().findFreshReport().ifPresent(report -> heard.put(key.node(), report));
      }
    });
    return heard;
  }
}
