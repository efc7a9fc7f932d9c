package dev.primacy.core.report;

import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.PeerProbeResult;
import java.util.List;

/**
 * What an agent knows of how well its host would serve as primary. It outlasts a stop of the
 * server.
 *
 * @param features what the server is set up for, such as TLS or archiving, in words
 * @param clientRules a hash of each rule in pg_hba.conf; empty until the server was first inspected
 * @param outdated whether the server has started, perhaps with other libraries, and is still being
 *     inspected
 * @param lostAtFailover what a switchover away from this node would lose, in words
 * @param peerProbes whether new connections from this host reach the other nodes
 */
public record HostCondition(
    List<Defect> defects,
    List<String> features,
    List<Integer> clientRules,
    boolean outdated,
    NodeSpeed speed,
    List<String> lostAtFailover,
    ClientProbeResult clientProbe,
    List<PeerProbeResult> peerProbes) {
  public static final HostCondition UNKNOWN =
      new HostCondition(List.of(), List.of(), List.of(), false);

  public HostCondition {
    defects = List.copyOf(defects);
    features = List.copyOf(features);
    clientRules = List.copyOf(clientRules);
    lostAtFailover = List.copyOf(lostAtFailover);
    peerProbes = List.copyOf(peerProbes);
  }

  /** A condition without measurements, of a node whose failover would lose nothing. */
  public HostCondition(
      List<Defect> defects, List<String> features, List<Integer> clientRules, boolean outdated) {
    this(
        defects,
        features,
        clientRules,
        outdated,
        NodeSpeed.UNKNOWN,
        List.of(),
        ClientProbeResult.PENDING,
        List.of());
  }

  public HostCondition withSpeed(NodeSpeed measured) {
    return new HostCondition(
        defects,
        features,
        clientRules,
        outdated,
        measured,
        lostAtFailover,
        clientProbe,
        peerProbes);
  }

  public HostCondition withClientProbe(ClientProbeResult result) {
    return new HostCondition(
        defects, features, clientRules, outdated, speed, lostAtFailover, result, peerProbes);
  }

  public HostCondition withPeerProbes(List<PeerProbeResult> results) {
    return new HostCondition(
        defects, features, clientRules, outdated, speed, lostAtFailover, clientProbe, results);
  }

  /** Returns the words for a physical slot, which is lost only if the successor has no copy. */
  public static String describePhysicalSlot(String name) {
    return "the physical slot " + name;
  }

  /** Whether the server was ever inspected. Every server has a client rule, for replication. */
  public boolean isKnown() {
    return !clientRules.isEmpty();
  }
}
