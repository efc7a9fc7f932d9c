package dev.primacy.core.observation;

import static java.util.stream.Collectors.groupingBy;

import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.ClientProbeResult.State;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges whether new clients reach a node's running server, from the probes of its own agent and of
 * the other agents.
 *
 * <p>A fault of the network needs two witnesses, because the fault may lie with one witness' own
 * host. One agent that gets through at the same address outweighs all others, and so does an
 * application.
 */
public record ClientAccess(
    SortedMap<NodeId, NodeObservations> observationsByNode,
    NodeId node,
    Times times,
    MonoTime now) {

  /** What the agent of another node has found. */
  public record Witness(NodeId observer, PeerProbeResult probe) {
    boolean cannotConnect() {
      return probe.state() == PeerProbeResult.State.NO_CONNECTION;
    }
  }

  /**
   * A fault at one of the node's addresses.
   *
   * @param witnesses the other nodes that see it; if there is only one, the node's agent does too
   * @param lasting how long two witnesses have seen it
   */
  public record NetworkFault(List<Witness> witnesses, Duration lasting) {

    public boolean losesLargePackets() {
      return witnesses.stream()
          .anyMatch(w -> w.probe().state() == PeerProbeResult.State.LARGE_PACKETS_LOST);
    }

    public String address() {
      return witnesses.getFirst().probe().address();
    }

    public String describe() {
      String observers =
          witnesses.stream().map(w -> w.observer().name()).collect(Collectors.joining(" and "));
      return (losesLargePackets()
              ? "large packets from %s to %s or back get lost, while small ones arrive"
              : "new connections from %s to %s fail")
          .formatted(observers, address());
    }
  }

  /**
   * Returns a host fault if witnesses have found a network fault, and otherwise the result of the
   * node's own client probe.
   */
  public ClientProbeResult judge() {
    return findNetworkFault()
        .map(fault -> new ClientProbeResult(State.HOST_FAULT, fault.describe(), fault.lasting()))
        .orElseGet(this::ownProbe);
  }

  /** Returns the witnesses of a fault of the host; none unless {@link #judge} has found one. */
  List<Observation> collectEvidence() {
    List<Observation> evidence = new ArrayList<>();
    for (NetworkFault fault : findNetworkFault().stream().toList()) {
      for (Witness witness : fault.witnesses()) {
        evidence.add(
            buildObservation(witness.observer(), evidence.isEmpty() ? fault.describe() : ""));
      }
    }
    ClientProbeResult own = ownProbe();
    if (own.mayBeHostFault()) {
      evidence.add(buildObservation(node, own.error()));
    }
    if (own.isHostFault()) {
      evidence.add(buildObservation(node, "the superuser gets the same error on the Unix socket"));
    }
    return evidence;
  }

  public Optional<NetworkFault> findNetworkFault() {
    if (listWitnesses().noneMatch(w -> w.probe().hasFailed())) {
      return Optional.empty();
    }
    State own = findCurrentOwnState();
    if (own == State.HOST_FAULT) {
      return Optional.empty();
    }
    // A fault of a separate network for replication harms clients only if their commits hang.
    boolean mayCommitsHang = own != State.SUCCEEDED && own != State.LOCKED_OUT;
    return listWitnesses()
        .filter(w -> mayCommitsHang || isForClients(w))
        .collect(groupingBy(w -> w.probe().address(), TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .flatMap(witnesses -> confirmFault(witnesses).stream())
        .max(Comparator.comparing(NetworkFault::lasting));
  }

  /** Whether all witnesses fail to connect to the node's address for clients. */
  public boolean isClosedToWitnesses() {
    List<Witness> witnesses = listWitnessesForClients();
    return !witnesses.isEmpty() && witnesses.stream().allMatch(Witness::cannotConnect);
  }

  /**
   * Whether a firewall admits only applications to the node's separate address for clients. One
   * login since the witnesses began to fail shows that, because a pool may connect only rarely.
   */
  private boolean admitsOnlyApplications() {
    return findSeparateAddress().isPresent()
        && isClosedToWitnesses()
        && measureTimeSince(ClientProbeResult::admittedAt)
            .map(times.responseTimeout()::plus)
            .filter(ago ->
                listWitnessesForClients().stream()
                    .allMatch(w -> w.probe().lasting().compareTo(ago) > 0))
            .isPresent();
  }

  /** No application may ever connect to a standby, so the primary's firewall stands for its own. */
  private boolean isShutOutOnPurpose(Witness witness) {
    return witness.cannotConnect()
        && findSeparateAddress().equals(Optional.of(witness.probe().address()))
        && (admitsOnlyApplications() // also while its agent is down
            || listFreshReports()
                .filter(report -> report.server() instanceof ObservedServer.Primary)
                .anyMatch(primary ->
                    new ClientAccess(observationsByNode, primary.node(), times, now)
                        .admitsOnlyApplications()));
  }

  /** Returns the state of the node's own probe; pending if the fault has silenced its agent. */
  public State findCurrentOwnState() {
    return observationsOf(node).isSilentFor(now, times.progressTimeout())
        ? State.PENDING
        : ownProbe().state();
  }

  private Optional<NetworkFault> confirmFault(List<Witness> witnesses) {
    if (!witnesses.stream().allMatch(w -> w.probe().hasFailed())) {
      return Optional.empty();
    }
    // The witnesses also fail while the server is down or its host stalls, and a little longer. So
    // a fault counts only for as long as the server has been running.
    List<Duration> limits = new ArrayList<>(List.of(observationsOf(node).computeRunningTime(now)));
    if (witnesses.stream().allMatch(Witness::cannotConnect)) {
      // If the node's own probe fails too, the cause may be a storm of connections. That keeps the
      // witnesses out as well, and would follow the clients to a new primary.
      if (ownProbe().state() == State.FAILED) {
        return Optional.empty();
      }
      measureTimeSince(ClientProbeResult::failedAt).ifPresent(limits::add);
      measureTimeSince(ClientProbeResult::admittedAt)
          .filter(_ -> !doCommitsWait())
          .ifPresent(limits::add);
    }
    return Stream.concat(
            witnesses.stream().map(w -> w.probe().lasting()),
            Stream.of(ownProbe())
                .filter(own -> own.state() == State.PORT_FAULT)
                .map(ClientProbeResult::lasting))
        .sorted(Comparator.reverseOrder())
        .skip(1)
        .findFirst()
        .map(both -> Collections.min(List.of(both, Collections.min(limits))))
        .filter(lasting ->
            lasting.compareTo(times.responseTimeout().plus(times.responseTimeout())) >= 0)
        .map(lasting -> new NetworkFault(witnesses, lasting));
  }

  /** The own probe cannot tell that while it does not get in. */
  private boolean doCommitsWait() {
    return ownProbe().state() == State.COMMIT_HANGS
        || findLastReport(node)
            .filter(report ->
                report.server() instanceof ObservedServer.Primary primary
                    && primary.commitWaitMillis() >= times.progressTimeout().toMillis())
            .isPresent();
  }

  private Optional<Duration> measureTimeSince(
      Function<ClientProbeResult, Optional<MonoTime>> event) {
    return observationsOf(node)
        .report()
        .flatMap(heard ->
            event
                .apply(ownProbe())
                .map(heard.report().asked()::since)
                .map(now.since(heard.at())::plus));
  }

  /**
   * Whether the node has admitted new clients for at least {@code time}, according to its own probe
   * and to all witnesses except {@code ignored}.
   *
   * @param ignored a node whose own network is at fault
   */
  public boolean hasSucceededFor(Duration time, NodeId ignored) {
    return ownProbe().hasSucceededFor(time)
        && listWitnesses()
            .filter(w -> !w.observer().equals(ignored))
            .allMatch(w -> !w.probe().hasFailed() && w.probe().lasting().compareTo(time) >= 0);
  }

  /** Lists the agents that have failed to get through for so long, although the server runs. */
  public List<Witness> listFailingWitnesses(Duration time) {
    return observationsOf(node).computeRunningTime(now).compareTo(time) < 0
        ? List.of()
        : listWitnesses()
            .filter(w -> w.probe().hasFailed() && w.probe().lasting().compareTo(time) >= 0)
            .toList();
  }

  private Stream<Witness> listWitnesses() {
    return listAllWitnesses().filter(w -> !isShutOutOnPurpose(w));
  }

  private List<Witness> listWitnessesForClients() {
    return listAllWitnesses().filter(this::isForClients).toList();
  }

  private boolean isForClients(Witness witness) {
    return findLastReport(node)
        .filter(report -> report.settings().address().equals(witness.probe().address()))
        .isPresent();
  }

  private Optional<String> findSeparateAddress() {
    return findLastReport(node)
        .map(AgentReport::settings)
        .filter(settings -> !settings.address().equals(settings.replicationAddress()))
        .map(settings -> settings.address());
  }

  private Stream<AgentReport> listFreshReports() {
    return observationsByNode.values().stream()
        .flatMap(other -> other.findFreshReport(now, times.progressTimeout()).stream());
  }

  private Stream<Witness> listAllWitnesses() {
    return listFreshReports()
        .flatMap(report ->
            report.facts().condition().peerProbes().stream()
                .filter(probe -> probe.node().equals(node))
                .map(probe -> new Witness(report.node(), probe)));
  }

  private ClientProbeResult ownProbe() {
    return findLastReport(node)
        .map(report -> report.facts().condition().clientProbe())
        .orElse(ClientProbeResult.PENDING);
  }

  private Observation buildObservation(NodeId observer, String error) {
    long ago = observationsOf(observer).report().map(h -> now.millisSince(h.at())).orElse(0L);
    return new Observation("agent " + observer, Observation.Seen.LOGIN_FAILED, ago, "", error);
  }

  private Optional<AgentReport> findLastReport(NodeId id) {
    return observationsOf(id).report().map(NodeObservations.Heard::report);
  }

  private NodeObservations observationsOf(NodeId id) {
    return observationsByNode.getOrDefault(id, NodeObservations.NOTHING);
  }
}
