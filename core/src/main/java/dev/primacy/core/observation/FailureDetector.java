package dev.primacy.core.observation;

import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Observation.Seen;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * Decides whether the current primary has failed.
 *
 * <p>The primary's own agent comes first: if it reports an exit or a running server, no other
 * evidence is needed. If the agent is silent, or gets no answer from its server, the others decide.
 * The primary has then failed only if a majority of managers and every standby that can be asked
 * failed to reach it. If the agent is silent, refused connections from a majority of managers are
 * enough.
 *
 * <p>A single manager or standby that reaches the primary outweighs all others. So does a standby
 * that has received from it since the suspicion began. Silence alone proves nothing, because the
 * fault may lie with the observers.
 */
public final class FailureDetector {
  // The longest time that a write may wait on a slow volume, in multiples of Times.stuck. A limit
  // is needed because one write may hang for ever while the device completes all others.
  private static final int MAX_QUEUE_TIME_FACTOR = 30;

  private final SortedMap<NodeId, NodeObservations> observationsByNode;
  private final int managers;
  private final Times times;
  private final MonoTime now;
  private final Safeguards safeguards;

  /** Only the simulator turns some of the safeguards off. */
  public FailureDetector(
      SortedMap<NodeId, NodeObservations> observationsByNode,
      int managers,
      Times times,
      MonoTime now,
      Safeguards safeguards) {
    this.safeguards = safeguards;
    this.observationsByNode = observationsByNode;
    this.managers = managers;
    this.times = times;
    this.now = now;
  }

  /**
   * Returns the verdict on the node, with its evidence.
   *
   * @param grant the grant number under which the node is evidence for its own primary epoch
   * @param appointment whether the node has already been promoted in this epoch
   * @param suspectedSince when this manager's suspicion began; empty if there is none
   */
  public VerdictWithEvidence judge(
      NodeId node, long grant, PrimaryAppointment appointment, Optional<MonoTime> suspectedSince) {
    NodeObservations observations = observationsByNode.getOrDefault(node, NodeObservations.NOTHING);
    VerdictWithEvidence ofServer =
        judgeLogins(node, judgeServer(node, grant, appointment, observations, suspectedSince));
    if (observations.duplicate() || appointment == PrimaryAppointment.HELD_UNHEARD) {
      return ofServer;
    }
    // A hung tablespace explains neither a frozen server nor failed logins, and must not hide them.
    boolean hasOwnFault =
        (ofServer.verdict() == Verdict.FROZEN || ofServer.verdict() == Verdict.REFUSES_CLIENTS)
            && !observations.volumes().wasEssentialStalledWithin(times.responseTimeout(), now);
    boolean isLostAnyway =
        hasOwnFault
            || ofServer.isExitReported()
            || ofServer.verdict() == Verdict.CRASHED
            || ofServer.verdict() == Verdict.STATE_LOST;
    List<Observation> ofVolumes =
        isLostAnyway
            ? toEvidence(node, observations.volumes().listStalled(now, times))
            : collectStorageFailures(node);
    return ofVolumes.isEmpty()
        ? ofServer
        : new VerdictWithEvidence(
            isLostAnyway ? ofServer.verdict() : Verdict.STORAGE_HUNG,
            Stream.concat(ofServer.evidence().stream(), ofVolumes.stream()).toList(),
            ofServer.reachedByOthers());
  }

  /**
   * Changes the verdict if a host fault keeps new clients out. Open sessions, also the agent's own,
   * may work while no new client gets in.
   */
  private VerdictWithEvidence judgeLogins(NodeId node, VerdictWithEvidence ofServer) {
    ClientAccess access = new ClientAccess(observationsByNode, node, times, now);
    boolean isHeard =
        ofServer.verdict() == Verdict.HEALTHY || ofServer.verdict() == Verdict.NO_LOCAL_ANSWER;
    // A silent agent is no reason to skip this check, because the network fault may be what
    // silences it.
    if (!isHeard
        && (ofServer.verdict() != Verdict.AGENT_SILENT || access.findNetworkFault().isEmpty())) {
      return ofServer;
    }
    ClientProbeResult probe = access.judge();
    return probe.isHostFault() && probe.lasting().compareTo(times.responseTimeout()) >= 0
        ? new VerdictWithEvidence(Verdict.REFUSES_CLIENTS, access.collectEvidence(), true)
        : ofServer;
  }

  /**
   * Returns the evidence that the node's storage has failed. A slow volume that still completes
   * writes has not failed, unless clients wait for it for minutes.
   */
  private List<Observation> collectStorageFailures(NodeId node) {
    NodeObservations own = observationsByNode.getOrDefault(node, NodeObservations.NOTHING);
    List<VolumeSample> failed = own.volumes().listHarmful(now, times);
    if (!failed.isEmpty() || !own.volumes().wasJustSlow(now, times)) {
      return toEvidence(node, failed);
    }
    long longest = times.progressTimeout().toMillis() * MAX_QUEUE_TIME_FACTOR;
    List<VolumeSample> endless =
        own.volumes().listSlow(now, times).stream()
            .filter(v ->
                v.writeTime().toMillis() >= longest
                    && (v.isEssential() || v.clientWait().compareTo(times.progressTimeout()) >= 0))
            .toList();
    boolean isCommitEndless =
        own.findFreshReport(now, times.failoverDelay())
            .filter(r ->
                r.server() instanceof ObservedServer.Primary p && p.commitWaitMillis() >= longest)
            .isPresent();
    return endless.isEmpty() && isCommitEndless
        ? List.of(buildAgentObservation(node, own, Seen.COMMIT_STUCK))
        : toEvidence(node, endless);
  }

  private List<Observation> toEvidence(NodeId node, List<VolumeSample> volumes) {
    long ago =
        observationsByNode
            .getOrDefault(node, NodeObservations.NOTHING)
            .volumes()
            .slowAt()
            .map(now::millisSince)
            .orElse(0L);
    return volumes.stream()
        .map(volume ->
            new Observation("agent " + node, Seen.VOLUME_FAILED, ago, "", volume.describe()))
        .toList();
  }

  private VerdictWithEvidence judgeServer(
      NodeId node,
      long grant,
      PrimaryAppointment appointment,
      NodeObservations observations,
      Optional<MonoTime> suspectedSince) {
    if (observations.duplicate()) {
      // One of the two nodes that claim this name may be reachable.
      return new VerdictWithEvidence(Verdict.DUPLICATE, List.of(), true);
    }
    // An older report still counts if it says that the server is stopping. Such a server refuses
    // connections, which would look like a crash while its agent is late.
    Optional<AgentReport> fresh =
        observations
            .findFreshReport(now, times.suspectAfter())
            .or(() ->
                observations
                    .findFreshReport(now, times.progressTimeout())
                    .filter(r -> r.facts().isStopping()));
    if (fresh.isPresent()) {
      return judgeReport(node, grant, appointment, observations, fresh.get(), suspectedSince);
    }
    if (observations.report().isEmpty() && observations.probes().isEmpty()) {
      return VerdictWithEvidence.UNKNOWN;
    }
    List<Observation> own =
        observations
            .report()
            .map(_ -> buildAgentObservation(node, observations, Seen.AGENT_SILENT))
            .stream()
            .toList();
    return suspectedSince
        .map(
            since -> judgeSilence(observations, since, own, collectOthersObservations(node, since)))
        .orElse(new VerdictWithEvidence(Verdict.SUSPECTED, own));
  }

  private VerdictWithEvidence judgeReport(
      NodeId node,
      long grant,
      PrimaryAppointment appointment,
      NodeObservations observations,
      AgentReport report,
      Optional<MonoTime> suspectedSince) {
    boolean mayBeOld = appointment == PrimaryAppointment.HELD_UNHEARD;
    // A report of no state and no data may date from when the node was new, so the other observers
    // decide. If the node has really lost both, no server answers them.
    if (mayBeOld && !report.memory().enrolled() && report.isEmpty()) {
      return judgeByOthers(node, observations, suspectedSince);
    }
    if (!report.memory().isEvidenceFor(grant) || observations.isRestored()) {
      return VerdictWithEvidence.of(
          Verdict.STATE_LOST, buildAgentObservation(node, observations, Seen.MEMORY_LOST));
    }
    if (appointment.isAwaitedBy(report.server())) {
      return VerdictWithEvidence.of(Verdict.BECOMING_PRIMARY);
    }
    if (mayBeOld && isFailure(observations, report.server())) {
      return judgeByOthers(node, observations, suspectedSince);
    }
    return switch (report.server()) {
      case ObservedServer.Primary p when isStuck(observations, p) ->
          VerdictWithEvidence.of(
              Verdict.STORAGE_HUNG, buildAgentObservation(node, observations, Seen.COMMIT_STUCK));
      case ObservedServer.Primary _ ->
          VerdictWithEvidence.of(
              Verdict.HEALTHY, buildAgentObservation(node, observations, Seen.RUNNING_REPORTED));
      // A stopping primary has not failed. A failover would cut off its last checkpoint, its
      // archiver and its logical subscribers.
      case ObservedServer.Unresponsive _ when report.facts().isStopping() ->
          VerdictWithEvidence.of(
              Verdict.STOPPING,
              buildAgentObservation(node, observations, Seen.UNRESPONSIVE_REPORTED));
      case ObservedServer.Unresponsive _ -> {
        List<Observation> own =
            List.of(buildAgentObservation(node, observations, Seen.UNRESPONSIVE_REPORTED));
        yield suspectedSince
            .map(since -> judgeUnresponsive(since, own, collectOthersObservations(node, since)))
            .orElse(new VerdictWithEvidence(Verdict.SUSPECTED, own));
      }
      case ObservedServer.Down _ when report.facts().isStoppedByLease() ->
          VerdictWithEvidence.of(
              Verdict.LEASE_EXPIRED,
              buildAgentObservation(node, observations, Seen.LEASE_STOP_REPORTED));
      case ObservedServer.Down down when down.end().isPresent() ->
          VerdictWithEvidence.of(
              Verdict.CRASHED,
              buildAgentObservation(node, observations, Seen.EXIT_REPORTED),
              buildAgentObservation(node, observations, Seen.CLEAN_STOP_REPORTED));
      // The server has stopped being primary, for whatever reason, and always restarts as a
      // standby.
      case ObservedServer.Down _, ObservedServer.Standby _ ->
          VerdictWithEvidence.of(
              Verdict.CRASHED, buildAgentObservation(node, observations, Seen.EXIT_REPORTED));
      // The data directory is missing or unusable, so the server is lost. Its processes may still
      // run for a while, and its agent cannot see them: so the others' observations are added.
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> {
        List<Observation> own =
            List.of(buildAgentObservation(node, observations, Seen.EXIT_REPORTED));
        yield suspectedSince
            .map(since ->
                VerdictWithEvidence.of(
                    Verdict.CRASHED, own, collectOthersObservations(node, since)))
            .orElse(new VerdictWithEvidence(Verdict.CRASHED, own));
      }
    };
  }

  private VerdictWithEvidence judgeByOthers(
      NodeId node, NodeObservations observations, Optional<MonoTime> suspectedSince) {
    return suspectedSince
        .map(since ->
            judgeSilence(observations, since, List.of(), collectOthersObservations(node, since)))
        .orElse(VerdictWithEvidence.of(Verdict.SUSPECTED));
  }

  /** Whether this report of the agent would begin a failover without any other observer. */
  private boolean isFailure(NodeObservations observations, ObservedServer server) {
    return server instanceof ObservedServer.Primary p
        ? isStuck(observations, p)
        : !(server instanceof ObservedServer.Unresponsive);
  }

  private boolean isStuck(NodeObservations observations, ObservedServer.Primary primary) {
    return observations.volumes().isCommitStuck(primary.commitWaitMillis(), now, times);
  }

  private VerdictWithEvidence judgeSilence(
      NodeObservations observations,
      MonoTime since,
      List<Observation> own,
      PeerObservations others) {
    Verdict verdict;
    if (others.wasAnyManagerAnswered()) {
      verdict = Verdict.AGENT_SILENT;
    } else if (others.isHeardByAnyStandby()) {
      verdict = Verdict.CUT_OFF;
    } else if (others.wereMostProbesRefused()) {
      verdict = Verdict.CRASHED;
    } else if (isSilentForLong(observations, since) && isUnreachableForOthers(others)) {
      verdict = others.didMostProbesFindItMute() ? Verdict.FROZEN : Verdict.UNREACHABLE;
    } else {
      verdict = Verdict.SUSPECTED;
    }
    return VerdictWithEvidence.of(verdict, own, others);
  }

  /** Decides when the agent is alive but gets no answer from its server. */
  private VerdictWithEvidence judgeUnresponsive(
      MonoTime since, List<Observation> own, PeerObservations others) {
    Verdict verdict;
    if (others.wasAnyManagerAnswered() || others.isHeardByAnyStandby()) {
      verdict = Verdict.NO_LOCAL_ANSWER;
    } else if (now.since(since).compareTo(times.failoverDelay()) >= 0
        && isUnreachableForOthers(others)) {
      verdict = Verdict.FROZEN;
    } else {
      verdict = Verdict.SUSPECTED;
    }
    return VerdictWithEvidence.of(verdict, own, others);
  }

  /**
   * An agent that this manager has never heard may still be connecting, so it gets twice the time.
   */
  private boolean isSilentForLong(NodeObservations observations, MonoTime since) {
    return observations.report().isPresent()
        ? observations.isSilentFor(now, times.failoverDelay())
        : now.since(since).compareTo(times.failoverDelay().multipliedBy(2)) >= 0;
  }

  private boolean isUnreachableForOthers(PeerObservations others) {
    return others.wereMostProbesUnanswered() && others.haveAllStandbyProbesFailed();
  }

  private PeerObservations collectOthersObservations(NodeId suspect, MonoTime since) {
    return new PeerObservations(
        observationsByNode, suspect, times, now, since, managers, safeguards);
  }

  private Observation buildAgentObservation(NodeId node, NodeObservations observations, Seen seen) {
    long ago = observations.report().map(h -> now.millisSince(h.at())).orElse(0L);
    // A clean stop is always recorded together with an exit, and that observation already has the
    // details of the shutdown.
    if (seen == Seen.CLEAN_STOP_REPORTED) {
      return new Observation("agent " + node, seen, ago);
    }
    return observations
        .report()
        .flatMap(h -> h.report().facts().stop().shutdown())
        .map(end -> new Observation("agent " + node, seen, ago, end.heldUpBy(), end.crashCause()))
        .orElse(new Observation("agent " + node, seen, ago));
  }
}
