package dev.primacy.simulation.scenario;

import dev.primacy.core.cluster.Policy;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.postgres.SimulatedDurations;
import java.time.Duration;
import java.util.List;

/**
 * The parameters of one simulated run: the size and speed of the simulated cluster, and the faults
 * that may occur. Times are in microseconds.
 *
 * @param zones over how many zones the nodes are spread in turn; 0 if they have none
 * @param meanFaultInterval mean time between two faults
 * @param targetedFaultChance probability of a fault right after an entry of the log
 * @param savesEvery how often a manager saves how far each node has come
 * @param faults possible faults; one that is listed more often is more likely
 * @param destructions how often data or an agent's memory may be lost
 * @param lostHosts how many hosts may be lost for good
 * @param fenceCommands whether the managers can switch hosts off
 */
public record Scenario(
    long seed,
    int nodes,
    int managers,
    int zones,
    Policy policy,
    SimulatedDurations pace,
    Safeguards safeguards,
    long latency,
    double loss,
    long fsync,
    long tick,
    long heartbeat,
    long keepAlive,
    long election,
    long unawareFor,
    double lateProposals,
    long commitEvery,
    long meanFaultInterval,
    double targetedFaultChance,
    long longestFault,
    long savesEvery,
    List<SimulatedFault> faults,
    int destructions,
    int lostHosts,
    long setUp,
    long safety,
    long liveness,
    boolean fenceCommands) {

  /** Short, like all times in the simulator. */
  public static final Duration DATA_PATIENCE = Duration.ofMillis(300);

  public Scenario {
    faults = List.copyOf(faults);
  }

  /** Heartbeats are shorter than in production, like all other times in the simulator. */
  public AgentLoop.Pace agentPace() {
    Duration beat = Duration.ofNanos(heartbeat * 1000);
    return new AgentLoop.Pace(beat, beat.dividedBy(5), beat.dividedBy(5), beat);
  }

  /** Returns the zone of a node or a manager, by the number in its name. */
  public String zoneOf(String name) {
    return zones == 0 ? "" : "z" + Integer.parseInt(name.substring(1)) % zones;
  }

  /** Like {@link #drawn}, but commits must wait for another one of two or three zones. */
  public static Scenario drawnInZones(long seed) {
    return ScenarioDraft.wide(seed).promisesZones(2 + (int) (seed % 2)).build();
  }

  /** Creates a scenario from the seed. Each has a few kinds of faults, at its own rates. */
  public static Scenario drawn(long seed) {
    return ScenarioDraft.wide(seed).build();
  }
}
