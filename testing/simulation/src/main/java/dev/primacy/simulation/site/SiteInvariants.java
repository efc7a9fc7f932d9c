package dev.primacy.simulation.site;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.control.Controller;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** The invariants that concern two sites together: I21 to I23, and I4, I10 and I15 across them. */
final class SiteInvariants {
  private static final int NUMBERS_LEFT_FREE = 10;

  private final List<World> sites;
  private final SortedSet<Integer> timelines = new TreeSet<>();
  private BitSet handedOver = new BitSet();
  private boolean isSplit;
  private boolean wasEverSplit;
  // The site that a promotion has left behind, and the last timeline number that is free for it.
  private final Map<World, Integer> lastFreeTimeline = new HashMap<>();
  private boolean hasUsedUpFreeTimelines;

  SiteInvariants(List<World> sites) {
    this.sites = sites;
    sites.forEach(site -> site.alsoCheck(new AtSite(site)));
  }

  /** Whether both sites may take writes, because an operator has promoted one. */
  boolean isSplit() {
    return isSplit;
  }

  void endSplit() {
    isSplit = false;
  }

  private static void require(boolean holds, String invariant, Object what) {
    if (!holds) {
      throw new InvariantViolation(invariant, what.toString());
    }
  }

  private final class AtSite implements Invariant {
    private final World site;
    private long followsSince;
    private boolean hasHadLease;
    private Epoch published = Epoch.NONE;

    AtSite(World site) {
      this.site = site;
    }

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      hasHadLease |= after.policy().lease().isPresent();
      if (!before.isStandbyCluster()) {
        followsSince = site.clock().micros();
      }
      if (command instanceof ReplicatedCommand.HandOver) {
        handedOver =
            site.history().listCommitsToHandOver(before.primaryEpochs().getLast().timeline());
      } else if (command instanceof ReplicatedCommand.PromoteSite promotion) {
        onPromotion(promotion);
      } else if (command instanceof ReplicatedCommand.TakeWritesBack back) {
        isSplit = true;
        lastFreeTimeline.remove(site);
        lastFreeTimeline.put(site.otherSite().orElseThrow(), back.takenTimeline());
      }
      require(
          !after.isReplaced() || !site.otherSite().orElseThrow().raft().state().isReplaced(),
          "SitesNeverStopEachOther",
          command);
      // An agent's answer may be older than the end of a split.
      require(wasEverSplit || !after.isReplaced(), "OnlyPromotionsStopASite", command);
      requireOneWritableSite();
      checkTopology(after);
    }

    private void onPromotion(ReplicatedCommand.PromoteSite promotion) {
      World source = site.otherSite().orElseThrow();
      site.history().takeOver(promotion.handedOver() ? handedOver : new BitSet(), source.history());
      lastFreeTimeline.remove(site);
      if (promotion.handedOver()) {
        require(
            source.history().choices().getLast().epoch().isBefore(promotion.epoch()),
            "EpochIsAboveTheSource",
            promotion);
      } else {
        wasEverSplit = true;
        isSplit = true;
        lastFreeTimeline.put(source, promotion.lineage().current().number() + NUMBERS_LEFT_FREE);
      }
    }

    private void requireOneWritableSite() {
      require(
          isSplit || !sites.stream().allMatch(each -> each.raft().state().hasHadPrimary()),
          "OneWritableSite",
          site.raft().state());
    }

    private void checkTopology(ClusterState state) {
      ClusterTopology topology =
          TopologyBuilder.build(
              new Controller(state, 1, new TreeMap<>()).buildView(new MonoTime(0)));
      require(!topology.epoch().isBefore(published), "PublishedEpochsOnlyGrow", topology);
      published = topology.epoch();
      boolean isConfirmed =
          !state.isStandbyCluster()
              && state.primaryEpochs().stream()
                  .noneMatch(e -> e.origin() == PrimaryEpoch.Origin.SOURCE);
      require(
          isConfirmed || topology.primary().isEmpty(), "StandbyClustersPublishNoPrimary", topology);
    }

    @Override
    public void recovered(ClusterState state) {
      published = Epoch.NONE; // the last entries may be lost
      requireOneWritableSite();
    }

    /** As in I9, a replaced primary may outlive its lease if its agent is dead. */
    @Override
    public void acknowledged(
        World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
      if (site.raft().state().isStandbyCluster() && !isSplit && (promised || !hasHadLease)) {
        require(
            site.history().writtenAt(number) < followsSince,
            "StandbyClustersAcknowledgeNothing",
            record);
      }
    }

    @Override
    public void promoted(SimulatedHost host, SimulatedWalRecord first) {
      int number = first.timeline().number();
      hasUsedUpFreeTimelines |=
          lastFreeTimeline.entrySet().stream()
              .anyMatch(free -> free.getKey().raft().state().timelines().last() > free.getValue());
      require(
          timelines.add(number) || hasUsedUpFreeTimelines, "TimelinesAreUniqueAcrossSites", first);
    }
  }
}
