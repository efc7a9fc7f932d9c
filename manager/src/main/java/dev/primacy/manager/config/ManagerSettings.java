package dev.primacy.manager.config;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.FenceCommand;
import dev.primacy.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The {@code manager} section of a host's configuration: the identity of this manager, and the
 * addresses of all managers.
 *
 * @param dataDir this manager's own directory, with its Raft log and the identity under which it
 *     may vote
 * @param peers all managers of the group, including this one
 * @param tls this manager's certificate; without it, no connection is secured
 * @param zone the zone in which it runs; empty if not set
 */
public record ManagerSettings(
    ManagerId id,
    Path dataDir,
    List<Peer> peers,
    Optional<TlsFiles> tls,
    Duration electionTimeout,
    String zone,
    List<Fence> fences) {

  public static final Duration DEFAULT_ELECTION_TIMEOUT = ElectionTimeout.DEFAULT.value();

  /** Settings with the default limits of Raft. */
  public ManagerSettings(ManagerId id, Path dataDir, List<Peer> peers, Optional<TlsFiles> tls) {
    this(id, dataDir, peers, tls, DEFAULT_ELECTION_TIMEOUT, "", List.of());
  }

  /**
   * The command that switches off the host of one node. Only this file can name one, because it
   * runs on the manager's host.
   */
  public record Fence(ClusterId cluster, NodeId node, FenceCommand command) {}

  /**
   * One manager of the group. It listens on these addresses, and all others connect to them.
   *
   * @param api gRPC for agents, clients and operators
   * @param raft Raft among the managers
   * @param http health and metrics
   */
  public record Peer(ManagerId id, Address api, Address raft, Address http) {}

  public ManagerSettings {
    peers = List.copyOf(peers);
    fences = List.copyOf(fences);
    if (peers.stream().noneMatch(peer -> peer.id().equals(id))) {
      throw new IllegalArgumentException("manager " + id + " is not listed in manager.peers");
    }
  }

  /** Returns these settings with this zone, unless they have one. */
  public ManagerSettings withDefaultZone(String other) {
    return zone.isEmpty()
        ? new ManagerSettings(id, dataDir, peers, tls, electionTimeout, other, fences)
        : this;
  }

  /** This manager's own entry among the peers. */
  public Peer self() {
    return peers.stream().filter(peer -> peer.id().equals(id)).findFirst().orElseThrow();
  }

  /**
   * Whether other hosts can connect to this manager without TLS. Anybody on the network can then
   * read its traffic and send it requests.
   */
  public boolean isExposed() {
    Peer self = self();
    return tls.isEmpty()
        && !(self.api().isLoopback() && self.raft().isLoopback() && self.http().isLoopback());
  }
}
