package dev.primacy.simulation.cluster;

import dev.primacy.core.observation.ProbeResult;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedServerNetwork;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The simulated network. Each direction between two processes can be cut separately, and by several
 * faults at once.
 */
public final class Network implements SimulatedServerNetwork {

  private record Way(String from, String to) {}

  private final EventScheduler clock;
  private final SeededRandom random;
  private final long latency;
  private final double loss;
  private final Map<Way, Integer> cuts = new HashMap<>();
  private final Map<Way, Long> healedAt = new HashMap<>();
  private final SortedMap<String, SimulatedHost> hosts = new TreeMap<>();
  private final SortedSet<String> shutPorts = new TreeSet<>();
  private final Map<String, Long> portsOpenedAt = new HashMap<>();

  public Network(EventScheduler clock, SeededRandom random, long latency, double loss) {
    this.clock = clock;
    this.random = random;
    this.latency = latency;
    this.loss = loss;
  }

  public static String address(String node) {
    return node + ":5432";
  }

  public void add(SimulatedHost host) {
    hosts.put(address(host.id().name()), host);
  }

  public void cut(String from, String to) {
    cuts.merge(new Way(from, to), 1, Integer::sum);
  }

  public void heal(String from, String to) {
    healedAt.put(new Way(from, to), clock.micros());
    cuts.computeIfPresent(new Way(from, to), (_, n) -> n == 1 ? null : n - 1);
  }

  /** Makes a firewall refuse new connections to the PostgreSQL of a node, or admit them again. */
  public void shutPort(String node, boolean shut) {
    if (shut) {
      shutPorts.add(node);
    } else {
      shutPorts.remove(node);
      portsOpenedAt.put(node, clock.micros());
    }
  }

  /**
   * Time since which a firewall has admitted new connections; far in the future while it refuses.
   */
  public long portOpenSince(String node) {
    return isPortOpen(node) ? portsOpenedAt.getOrDefault(node, 0L) : Long.MAX_VALUE;
  }

  public boolean isPortOpen(String node) {
    return !shutPorts.contains(node);
  }

  @Override
  public boolean isPortOpen(SimulatedHost host) {
    return isPortOpen(host.id().name());
  }

  boolean isOpen(String from, String to) {
    return cuts.isEmpty() || !cuts.containsKey(new Way(from, to));
  }

  boolean isOpenBothWays(String one, String other) {
    return isOpen(one, other) && isOpen(other, one);
  }

  /** Time since which both directions have been open; far in the future while one is cut. */
  public long openSince(String one, String other) {
    return isOpenBothWays(one, other)
        ? Math.max(
            healedAt.getOrDefault(new Way(one, other), 0L),
            healedAt.getOrDefault(new Way(other, one), 0L))
        : Long.MAX_VALUE;
  }

  /** Sends a message that may be lost, late or out of order. */
  void send(String from, String to, Runnable arrival) {
    if (isOpen(from, to) && !random.chance(loss)) {
      clock.after(latency(), arrival);
    }
  }

  @Override
  public Optional<SimulatedHost> at(String address) {
    return Optional.ofNullable(hosts.get(address));
  }

  @Override
  public boolean reaches(SimulatedHost from, SimulatedHost to) {
    return isOpen(from.id().name(), to.id().name());
  }

  @Override
  public long latency() {
    return random.mostly(latency, latency * 15);
  }

  /** Time until the result of a connection attempt is known, in microseconds. */
  long answerDelay(ProbeResult.Answer answer, long tick) {
    return switch (answer) {
      case TIMED_OUT, MUTE -> tick * 4;
      case ANSWERED, REJECTED, REFUSED, RESET, UNVERIFIED -> latency() * 2;
    };
  }

  public List<SimulatedHost> hosts() {
    return List.copyOf(hosts.values());
  }
}
