package dev.primacy.core.given;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.HostFences;
import dev.primacy.core.view.LeaseTimes;
import dev.primacy.core.view.OperationProgress;
import dev.primacy.core.view.OrderedWork;
import dev.primacy.core.view.PoolerHold;
import dev.primacy.core.view.PrimaryWal;
import dev.primacy.core.view.SyncReplication;
import dev.primacy.core.view.UnacknowledgedWal;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Builds the parts of a view that are neither in the record nor in the reports. */
public final class ViewBuilder {

  public static final MonoTime NOW = new MonoTime(1_000_000_000_000L);

  private PoolerHold poolers = PoolerHold.NO_POOLERS;

  private final PrimaryBuilder primary = PrimaryBuilder.aPrimary().marker(1);
  private VerdictWithEvidence judgement = new VerdictWithEvidence(Verdict.HEALTHY, List.of());
  private long operationMillis;
  private Optional<MonoTime> suspectedSince = Optional.empty();

  private final SortedMap<SyncStandbyGrant, MonoTime> missingSince = new TreeMap<>();
  private Optional<MonoTime> shortSince = Optional.empty();
  private Optional<UnacknowledgedWal> unacknowledged = Optional.empty();
  private Optional<Position> lastSampled = Optional.empty();
  private long inFlightBytes;
  private OptionalLong unseenBytes = OptionalLong.of(0);
  private final SortedMap<NodeId, MonoTime> leaseEnds = new TreeMap<>();
  private final SortedMap<SyncStandbyGrant, Position> acknowledged = new TreeMap<>();
  private final SortedMap<NodeId, StreamProgress> progress = new TreeMap<>();
  private final List<Consumer<ObservationFixtures>> reports = new ArrayList<>();

  ViewBuilder() {}

  public ViewBuilder judged(Verdict verdict, Observation... evidence) {
    judgement = new VerdictWithEvidence(verdict, List.of(evidence));
    return this;
  }

  /** Another observer than the primary's own agent has just reached the primary. */
  public ViewBuilder met() {
    judgement = new VerdictWithEvidence(judgement.verdict(), judgement.evidence(), true);
    return this;
  }

  public ViewBuilder suspectedFor(long millis) {
    suspectedSince = Optional.of(NOW.minusMillis(millis));
    return this;
  }

  /** This manager first saw the current operation this long ago. */
  public ViewBuilder operationMillis(long millis) {
    operationMillis = millis;
    return this;
  }

  /** The grant has had no walsender for this long. */
  public ViewBuilder missing(SyncStandbyGrant grant, long millis) {
    missingSince.put(grant, NOW.minusMillis(millis));
    return this;
  }

  /** Fewer standbys than the durability rule requires have had a walsender for this long. */
  public ViewBuilder shortFor(long millis) {
    shortSince = Optional.of(NOW.minusMillis(millis));
    return this;
  }

  /**
   * The primary of epoch 1 flushed this WAL so long ago, and too few standbys have acknowledged it.
   */
  public ViewBuilder unacknowledged(long end, long millis) {
    unacknowledged =
        Optional.of(new UnacknowledgedWal(new Epoch(1), new Lsn(end), NOW.minusMillis(millis)));
    return this;
  }

  public ViewBuilder progress(String node, StreamProgress seen) {
    progress.put(Texts.node(node), seen);
    return this;
  }

  public ViewBuilder sampled(String position) {
    lastSampled = Optional.of(Texts.at(position));
    return this;
  }

  /** The primary may have written this many bytes since it was sampled. */
  public ViewBuilder unseen(long bytes) {
    unseenBytes = OptionalLong.of(bytes);
    return this;
  }

  /** It is unknown how much the primary has written since it was sampled. */
  public ViewBuilder longUnseen() {
    unseenBytes = OptionalLong.empty();
    return this;
  }

  /** The primary's agent has reported that WAL was acknowledged up to here under this grant. */
  public ViewBuilder acknowledged(String node, long grant, String position) {
    acknowledged.put(new SyncStandbyGrant(Texts.node(node), grant), Texts.at(position));
    return this;
  }

  /**
   * The lease of the node's agent expires in this many milliseconds; if negative, it expired that
   * long ago.
   */
  public ViewBuilder leaseEndsIn(String node, long millis) {
    leaseEnds.put(Texts.node(node), NOW.minusMillis(-millis));
    return this;
  }

  /** The node's agent has reported for this long that it has no state file. */
  public ViewBuilder unenrolledFor(String node, long millis) {
    reports.add(observationsByNode -> observationsByNode.unenrolledFor(node, millis));
    return this;
  }

  /** The agent of {@code by} has just tried to connect to the node's server. */
  public ViewBuilder asked(String node, String by, Answer answer) {
    reports.add(observationsByNode -> observationsByNode.asked(node, by, answer));
    return this;
  }

  void primary(Consumer<PrimaryBuilder> change) {
    change.accept(primary);
  }

  ObservedServer.Primary primary() {
    return primary.build();
  }

  ClusterView build(ClusterState state, ObservationFixtures observationsByNode) {
    reports.forEach(report -> report.accept(observationsByNode));
    return new ClusterView(
        state,
        state.policy().times(),
        observationsByNode.at(NOW),
        judgement,
        suspectedSince,
        NOW,
        new OperationProgress(
            NOW.minusMillis(operationMillis), Optional.empty(), List.of(), OrderedWork.NONE),
        new SyncReplication(
            missingSince,
            shortSince,
            unacknowledged,
            Optional.of(unacknowledged.map(UnacknowledgedWal::since).orElse(NOW)),
            acknowledged),
        new PrimaryWal(lastSampled, inFlightBytes, unseenBytes),
        new LeaseTimes(leaseEnds, Duration.ZERO),
        HostFences.NONE,
        progress,
        poolers,
        Safeguards.ALL);
  }

  public ViewBuilder probed(String node, Answer answer) {
    reports.add(observationsByNode -> observationsByNode.probed(node, answer));
    return this;
  }

  public ViewBuilder poolers(PoolerHold pause) {
    poolers = pause;
    return this;
  }

  public ViewBuilder inFlight(long bytes) {
    inFlightBytes = bytes;
    return this;
  }
}
