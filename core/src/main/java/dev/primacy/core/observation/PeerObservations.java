package dev.primacy.core.observation;

import static dev.primacy.core.safeguard.Safeguard.ALIVE_IF_ONE_MANAGER_CONNECTS;
import static dev.primacy.core.safeguard.Safeguard.ALIVE_IF_STANDBY_CONNECTS;
import static dev.primacy.core.safeguard.Safeguard.ALIVE_IF_STANDBY_RECEIVES;
import static dev.primacy.core.safeguard.Safeguard.UNREACHABLE_NEEDS_MAJORITY;

import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Observation.Seen;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * Observations of a suspected node that do not come from its own agent. They are the managers'
 * probes, the messages that standbys received from it, and the results of the standbys' own
 * attempts to reach it.
 *
 * <p>Silence may be a fault of the observer's own network, but an answer can only come from a
 * server that runs. So one answer to any manager or standby outweighs all silence (I17). A wrong
 * verdict interrupts writes. It cannot lose a synchronous commit, because a failover needs its own
 * evidence.
 */
final class PeerObservations {

  private final SortedMap<NodeId, NodeObservations> observationsByNode;
  private final NodeId suspect;
  private final Times times;
  private final MonoTime now;
  private final MonoTime since;
  private final List<ProbeResult> probes;
  private final int managers;
  private final Safeguards safeguards;

  PeerObservations(
      SortedMap<NodeId, NodeObservations> observationsByNode,
      NodeId suspect,
      Times times,
      MonoTime now,
      MonoTime since,
      int managers,
      Safeguards safeguards) {
    this.managers = managers;
    this.safeguards = safeguards;
    this.observationsByNode = observationsByNode;
    this.suspect = suspect;
    this.times = times;
    this.now = now;
    this.since = since;
    this.probes =
        suspectObservations().probes().values().stream().filter(p -> isRecent(p.at())).toList();
  }

  boolean wasAnyManagerAnswered() {
    return safeguards.isOn(ALIVE_IF_ONE_MANAGER_CONNECTS)
        && probes.stream().anyMatch(p -> p.answer().isFromServer());
  }

  /**
   * Whether a standby has received from the node, or reached it, since the suspicion began. The
   * replication state {@code streaming} proves nothing.
   */
  boolean isHeardByAnyStandby() {
    return listStandbys().anyMatch(s -> isHeardBy(s) || isReachedBy(s));
  }

  /**
   * Whether a manager or a standby has reached the node. A standby counts only while its own agent
   * is heard.
   */
  boolean wasReachedByAnyone() {
    return wasAnyManagerAnswered() || isHeardByAnyStandby();
  }

  boolean wereMostProbesRefused() {
    return isMajority(probes.stream().filter(p -> p.answer() == Answer.REFUSED).count());
  }

  boolean didMostProbesFindItMute() {
    return isMajority(probes.stream().filter(p -> p.answer() == Answer.MUTE).count());
  }

  boolean wereMostProbesUnanswered() {
    return isMajority(probes.stream().filter(p -> !p.answer().isFromServer()).count());
  }

  /**
   * Whether this many managers are a majority. If fewer were enough, one broken link between the
   * leader and the primary would cause a failover.
   */
  private boolean isMajority(long some) {
    return some * 2 > managers || (some > 0 && safeguards.isOff(UNREACHABLE_NEEDS_MAJORITY));
  }

  /**
   * Whether every standby whose agent is heard has failed to reach the node. After the time limit
   * {@code responseTimeout}, missing results are no longer awaited.
   */
  boolean haveAllStandbyProbesFailed() {
    return now.since(since).compareTo(times.responseTimeout()) >= 0
        || listStandbys()
            .allMatch(
                s -> findRecentProbeBy(s).filter(a -> !a.answer().isFromServer()).isPresent());
  }

  List<Observation> collectEvidence() {
    List<Observation> evidence = new ArrayList<>();
    probes.forEach(
        p -> evidence.add(buildObservation(p.observer().name(), p.answer().toEvidence(), p.at())));
    observationsByNode.forEach((id, observations) -> {
      if (!id.equals(suspect) && isHeardBy(observations)) {
        MonoTime at = observations.heardUpstreamAt().orElseThrow();
        evidence.add(buildObservation("standby " + id, Seen.HEARD_BY_STANDBY, at));
      }
    });
    suspectObservations()
        .asked()
        .forEach((standby, asked) -> {
          if (isRecent(asked.at())) {
            evidence.add(
                buildObservation("standby " + standby, asked.answer().toEvidence(), asked.at()));
          }
        });
    return evidence;
  }

  private NodeObservations suspectObservations() {
    return observationsByNode.getOrDefault(suspect, NodeObservations.NOTHING);
  }

  private Stream<NodeObservations> listStandbys() {
    return observationsByNode.entrySet().stream()
        .filter(e -> !e.getKey().equals(suspect))
        .map(Map.Entry::getValue)
        .filter(s ->
            s.findFreshReport(now, times.failoverDelay())
                .filter(r -> r.server() instanceof ObservedServer.Standby)
                .isPresent());
  }

  /**
   * Whether the standby has recently received from the node. This can be wrong for a moment: a
   * standby that was frozen may only now read messages that a dead primary sent earlier.
   */
  private boolean isHeardBy(NodeObservations standby) {
    return safeguards.isOn(ALIVE_IF_STANDBY_RECEIVES)
        && standby.heardUpstreamAt().filter(this::isRecent).isPresent();
  }

  private boolean isReachedBy(NodeObservations standby) {
    return safeguards.isOn(ALIVE_IF_STANDBY_CONNECTS)
        && findRecentProbeBy(standby).filter(a -> a.answer().isFromServer()).isPresent();
  }

  private Optional<ProbeResult.Asked> findRecentProbeBy(NodeObservations standby) {
    return standby
        .report()
        .flatMap(h -> Optional.ofNullable(suspectObservations().asked().get(h.report().node())))
        .filter(a -> isRecent(a.at()));
  }

  // While a node is suspected, the others try again and again, and a node with writes sends
  // all the time. Without this limit, an old observation would count for or against the node for
  // ever.
  private boolean isRecent(MonoTime at) {
    return !at.isBefore(since) && now.since(at).compareTo(times.responseTimeout()) <= 0;
  }

  private Observation buildObservation(String observer, Seen seen, MonoTime at) {
    return new Observation(observer, seen, now.millisSince(at));
  }
}
