package dev.primacy.simulation.search;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.FencingEvidence;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the events of one simulated run, such as failovers. A run in which little happened proves
 * little.
 */
public final class RunStatistics {

  private int begun;
  private int promoted;
  private int reinstated;
  private int outlived;
  private int switchedOff;
  private int confirmed;
  private int rules;
  private int rebuilt;
  private int faults;
  private int recovered;
  private int faultDrills;
  private int switchoverDrills;
  private final Map<Excuse, Long> excuses = new EnumMap<>(Excuse.class);

  public void appended(ReplicatedCommand command, ClusterState after) {
    switch (command) {
      case ReplicatedCommand.BeginEpoch _,
          ReplicatedCommand.BeginForcedFailover _,
          ReplicatedCommand.StopPrimary _ ->
          begun++;
      case ReplicatedCommand.Choose c -> {
        if (c.choice().origin() == PrimaryEpoch.Origin.PROMOTED) {
          promoted++;
        } else {
          reinstated++;
        }
        if (c.choice().fences().stream().anyMatch(f -> f instanceof FencingEvidence.LeaseExpired)) {
          outlived++;
        }
        if (c.choice().fences().stream().anyMatch(f -> f instanceof FencingEvidence.HostOff)) {
          switchedOff++;
        }
      }
      case ReplicatedCommand.Confirm _ -> confirmed++;
      case ReplicatedCommand.ActivateRule _ -> rules++;
      case ReplicatedCommand.OrderRebuild _ -> rebuilt++;
      case ReplicatedCommand.Register _,
          ReplicatedCommand.ChangeConfiguration _,
          ReplicatedCommand.UpdateSettings _,
          ReplicatedCommand.Bootstrap _,
          ReplicatedCommand.Bootstrapped _,
          ReplicatedCommand.PrepareSwitchover _,
          ReplicatedCommand.CancelSwitchover _,
          ReplicatedCommand.BeginSwitchoverEpoch _,
          ReplicatedCommand.MeasureLoss _,
          ReplicatedCommand.ChangeRule _,
          ReplicatedCommand.GrantSyncStandby _,
          ReplicatedCommand.RemoveNode _,
          ReplicatedCommand.BeginPause _,
          ReplicatedCommand.ResumeNode _,
          ReplicatedCommand.BeginAdoption _,
          ReplicatedCommand.Adopted _,
          ReplicatedCommand.NodeAdopted _,
          ReplicatedCommand.Release _,
          ReplicatedCommand.SiteCommand _,
          ReplicatedCommand.ResumeCluster _,
          ReplicatedCommand.ResumeFailovers _ -> {}
    }
  }

  public void excused(Excuse excuse) {
    excuses.put(excuse, 1L);
  }

  public void fault() {
    faults++;
  }

  public void faultDrill() {
    faultDrills++;
  }

  public void switchoverDrill() {
    switchoverDrills++;
  }

  public void recovered() {
    recovered++;
  }

  /** Returns the counts of this run. */
  public Numbers numbers(long events, long acknowledged) {
    return new Numbers(
        1,
        events,
        faults,
        begun,
        promoted,
        reinstated,
        outlived,
        switchedOff,
        confirmed,
        rules,
        rebuilt,
        recovered,
        faultDrills,
        switchoverDrills,
        acknowledged,
        excuses.isEmpty() ? 0 : 1,
        excuses);
  }

  /** The summed counts of several runs. */
  public record Numbers(
      long runs,
      long events,
      long faults,
      long begun,
      long promoted,
      long reinstated,
      long outlived,
      long switchedOff,
      long confirmed,
      long rules,
      long rebuilt,
      long recovered,
      long faultDrills,
      long switchoverDrills,
      long acknowledged,
      long excused,
      Map<Excuse, Long> excuses) {

    static final Numbers NONE =
        new Numbers(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, Map.of());

    Numbers plus(Numbers other) {
      Map<Excuse, Long> both = new TreeMap<>(excuses);
      other.excuses.forEach((excuse, count) -> both.merge(excuse, count, Long::sum));
      return new Numbers(
          runs + other.runs,
          events + other.events,
          faults + other.faults,
          begun + other.begun,
          promoted + other.promoted,
          reinstated + other.reinstated,
          outlived + other.outlived,
          switchedOff + other.switchedOff,
          confirmed + other.confirmed,
          rules + other.rules,
          rebuilt + other.rebuilt,
          recovered + other.recovered,
          faultDrills + other.faultDrills,
          switchoverDrills + other.switchoverDrills,
          acknowledged + other.acknowledged,
          excused + other.excused,
          both);
    }
  }
}
