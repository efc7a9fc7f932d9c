package dev.primacy.simulation.scenario;

import dev.primacy.core.config.Policy;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.postgres.SimulatedDurations;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * The parameters of one simulated run: the size and speed of the simulated cluster, and the faults
 * that may occur. Times are in microseconds.
 *
 * @param hosts the settings of the nodes n1, n2 and so on
 * @param batch how long a busy manager collects observations before it decides once for all
 * @param meanFaultInterval mean time between two faults
 * @param targetedFaultChance probability of a fault right after an entry of the log
 * @param savesEvery how often a manager saves how far each node has come
 * @param faults possible faults; one that is listed more often is more likely
 * @param destructions how often data or an agent's memory may be lost
 * @param lostHosts how many hosts may be lost for good
 * @param fenceCommands whether the managers can switch hosts off
 * @param cascades whether some nodes have the tag {@code upstream}
 * @param archive whether the primaries archive their history files
 * @param pauses whether an operator pauses and resumes among the faults
 * @param slotLimit {@code max_slot_wal_keep_size}; empty if the agents learn no names of nodes, and
 *     so keep no slots for them
 * @param drill whether the run ends with a test of what {@code check} and a preflight promise
 */
public record Scenario(
    long seed,
    List<HostSettings> hosts,
    int managers,
    Policy policy,
    SimulatedDurations pace,
    Safeguards safeguards,
    long latency,
    double loss,
    long fsync,
    long tick,
    long batch,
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
    boolean fenceCommands,
    boolean cascades,
    boolean archive,
    boolean pauses,
    OptionalLong slotLimit,
    boolean drill) {

  /** Short, like all times in the simulator. */
  public static final Duration DATA_TIMEOUT = Duration.ofMillis(300);

  public Scenario {
    hosts = List.copyOf(hosts);
    faults = List.copyOf(faults);
  }

  /** Heartbeats are shorter than in production, like all other times in the simulator. */
  public AgentLoop.Pace agentPace() {
    Duration beat = Duration.ofNanos(heartbeat * 1000);
    return new AgentLoop.Pace(beat, beat.dividedBy(5), beat.dividedBy(5), beat);
  }

  /** Whether the servers remove WAL, and their agents keep slots against that. */
  public boolean needsSlots() {
    return slotLimit.isPresent() && pace.walKept() != Long.MAX_VALUE;
  }

  public int nodes() {
    return hosts.size();
  }

  /** Returns the settings of a node's or a manager's host, by the number in its name. */
  public HostSettings host(String name) {
    return hosts.get(Integer.parseInt(name.substring(1)) - 1);
  }

  public String zoneOf(String name) {
    return host(name).zone();
  }

  /** Creates a scenario from the seed. Each has a few kinds of faults, at its own rates. */
  public static Scenario drawn(long seed) {
    return ScenarioDraft.wide(seed).build();
  }
}
