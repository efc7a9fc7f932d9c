package dev.primacy.benchmarks.interfaces;

import dev.primacy.benchmarks.fixtures.HttpPages;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import java.util.List;

/** Times the HTTP pages of the leader, of a follower and of the primary's agent. */
public final class PageTimes {

  private PageTimes() {}

  public static void measure(ClusterUnderTest testbed, Timings timings, int runs) {
    ChaosCluster cluster = testbed.cluster();
    HttpPages pages = new HttpPages(cluster);
    var leader = testbed.leader();
    for (boolean isLeader : List.of(true, false)) {
      PlannedManager manager =
          cluster.plan().managers().stream()
              .filter(each -> each.id().equals(leader) == isLeader)
              .findFirst()
              .orElseThrow();
      for (String path : List.of("/", "/state", "/metrics", "/health")) {
        timings.time(
            "`%s` of %s".formatted(path, isLeader ? "the leader" : "a follower"),
            runs,
            () -> pages.fetch(manager.http(), path));
      }
    }
    var agent = cluster.plan().node(cluster.findPrimary()).http();
    for (String path : List.of("/primary", "/patroni", "/cluster", "/metrics")) {
      timings.time("`%s` of an agent".formatted(path), runs, () -> pages.fetch(agent, path));
    }
  }
}
