package dev.primacy.core.events;

import dev.primacy.core.availability.Availability;
import dev.primacy.core.availability.AvailabilitySample;
import dev.primacy.core.availability.WriteEvidence;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.UnacknowledgedWal;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Measures for how long writes stopped, for the log and the history. For a change of primary, that
 * is from the old primary's last sign of life to the report of the new primary's first commit. The
 * phases of an operation would say less, because they begin with the suspicion and cover only one
 * epoch.
 */
final class WriteGapMeter {

  private static final Duration CONTACT_TIMEOUT = Duration.ofSeconds(5);
  // Without a change of primary, a shorter gap is only a slow commit.
  static final Duration MIN_OUTAGE = Duration.ofSeconds(2);

  /** A time in which a node's reports, or news of the writes, have arrived without a break. */
  private record Contact(MonoTime since, MonoTime last) {
    boolean isBrokenAt(MonoTime now) {
      return now.since(last).compareTo(CONTACT_TIMEOUT) >= 0;
    }

    Contact extendTo(MonoTime now) {
      return new Contact(isBrokenAt(now) ? now : since, now);
    }
  }

  /**
   * An outage that has not ended.
   *
   * @param hasOwnCause whether it began while the primary was up or the cluster was paused, and so
   *     is more than the beginning of a change of primary
   */
  private record Gap(MonoTime start, Outage outage, boolean hasOwnCause) {}

  private final SortedMap<NodeId, Contact> contacts = new TreeMap<>();
  private final StandbyStreams streams = new StandbyStreams();
  private Optional<Contact> watched = Optional.empty();
  private Optional<MonoTime> servedAt = Optional.empty();
  private Optional<MonoTime> failingSince = Optional.empty();
  private Optional<MonoTime> lastEnd = Optional.empty();
  private Optional<Gap> gap = Optional.empty();
  private boolean isCalm;
  private Epoch serving = Epoch.NONE;
  private Epoch committed = Epoch.NONE;
  private MonoTime committedAt = new MonoTime(0);

  /** Returns the outage that has ended with this view. */
  Optional<Outage> measure(ClusterView view, long nowMillis) {
    view.observationsByNode()
        .values()
        .forEach(node -> node.report().ifPresent(this::recordContact));
    ClusterState state = view.state();
    Availability writes = judgeWrites(view);
    recordWrites(writes, view);
    Optional<MonoTime> streamsEndedAt = streams.observe(view);

    Optional<Outage> ended = Optional.empty();
    Optional<PrimaryEpoch> confirmed = state.lastConfirmedEpoch();
    if (confirmed.isPresent() && !confirmed.get().epoch().equals(serving)) {
      ended = endWithNewPrimary(confirmed.get(), view, nowMillis);
      if (!serving.equals(Epoch.NONE)) {
        closeGap(view.now());
      }
      serving = confirmed.get().epoch();
    } else if (isCalm && gap.isPresent()) {
      Optional<Duration> length =
          writes == Availability.AVAILABLE
              ? findWatchedStart().map(view.now()::since)
              : Optional.empty();
      ended = findOngoing().map(outage -> outage.withEnd(nowMillis, length));
      closeGap(view.now());
    } else if (writes == Availability.UNAVAILABLE && gap.isEmpty()) {
      gap = openGap(view, nowMillis);
    } else if (writes == Availability.UNOBSERVED && gap.isEmpty()) {
      gap = streamsEndedAt.map(at -> openUnwatchedGap(at, view, nowMillis));
    }

    if (state.isStandbyCluster()) {
      servedAt = Optional.empty(); // the writes go on at the other site
    } else if (view.isPrimaryUp()) {
      servedAt = findLastSignOfLife(view);
    } else if (writes == Availability.AVAILABLE) {
      // Writes go to a node that was promoted by hand.
      servedAt = Optional.of(view.now());
    }
    return ended;
  }

  private void recordWrites(Availability writes, ClusterView view) {
    MonoTime now = view.now();
    // After a silence, a wait for the standbys looks short at first, however long it has lasted.
    boolean isProven = !view.isPrimaryUp() || new WriteEvidence(view, now).hasReleasedCommits();
    isCalm = (writes == Availability.AVAILABLE && isProven) || writes == Availability.NOT_EXPECTED;
    boolean fails = writes == Availability.UNAVAILABLE;
    failingSince = fails ? Optional.of(failingSince.orElse(now)) : Optional.empty();
    if (fails || writes == Availability.AVAILABLE) {
      watched = Optional.of(watched.orElse(new Contact(now, now)).extendTo(now));
    }
  }

  Optional<Outage> findOngoing() {
    return gap.map(Gap::outage);
  }

  /** Whether the last view has shown that there is no outage. */
  boolean isCalm() {
    return isCalm;
  }

  private static Availability judgeWrites(ClusterView view) {
    if (view.state().isStandbyCluster() || view.state().isObserved()) {
      return Availability.NOT_EXPECTED;
    }
    if (findFailedProbe(view).isPresent()) {
      return Availability.UNAVAILABLE;
    }
    return AvailabilitySample.of(view)
        .map(AvailabilitySample::kind)
        // A change of primary ends only with its confirmation.
        .filter(
            kind -> kind != Availability.AVAILABLE || view.isPrimaryUp() || view.state().isPaused())
        .orElse(Availability.UNOBSERVED);
  }

  private static Optional<ClientProbeResult> findFailedProbe(ClusterView view) {
    if (!view.isPrimaryUp() || !view.isPrimaryReportCurrent()) {
      return Optional.empty();
    }
    return view.state()
        .primary()
        .map(view.fitness()::clientProbeOf)
        .filter(ClientProbeResult::hasFailed);
  }

  private Optional<Gap> openGap(ClusterView view, long nowMillis) {
    MonoTime start = findStart(view);
    if (view.now().since(start).compareTo(MIN_OUTAGE) < 0) {
      return Optional.empty();
    }
    boolean hasOwnCause = view.isPrimaryUp() || view.state().isPaused();
    boolean wasFoundAtOnce =
        watched.filter(c -> start.since(c.since()).abs().toSeconds() < 1).isPresent();
    String cause = describeCause(view) + (wasFoundAtOnce ? OutageText.START_UNSEEN : "");
    Outage outage = Outage.begin(nowMillis - view.now().millisSince(start), cause);
    return Optional.of(new Gap(start, outage, hasOwnCause));
  }

  /** Opens a gap that only the standbys show. It gets a bound, and no length. */
  private Gap openUnwatchedGap(MonoTime streamsEndedAt, ClusterView view, long nowMillis) {
    watched = Optional.empty();
    MonoTime start = lastEnd.filter(streamsEndedAt::isBefore).orElse(streamsEndedAt);
    String cause =
        "too few standbys streamed, and %s gave no report"
            .formatted(view.state().primary().orElseThrow());
    return new Gap(start, Outage.begin(nowMillis - view.now().millisSince(start), cause), true);
  }

  private MonoTime findStart(ClusterView view) {
    MonoTime start = servedAt.or(() -> failingSince).orElse(view.now());
    if (view.runningPrimary().isPresent() && view.isPrimaryUp()) {
      start =
          view.syncReplication()
              .unacknowledged()
              .map(UnacknowledgedWal::since)
              .orElse(start)
              .orEarlier(start);
    }
    start =
        findFailedProbe(view)
            .map(probe -> view.now().minusMillis(probe.lasting().toMillis()))
            .orElse(start)
            .orEarlier(start);
    return lastEnd.filter(start::isBefore).orElse(start);
  }

  private static String describeCause(ClusterView view) {
    ClusterState state = view.state();
    if (view.isPrimaryUp()) {
      return findFailedProbe(view)
          .filter(probe -> probe.state() != ClientProbeResult.State.COMMIT_HANGS)
          .map(probe -> "new clients failed: " + probe.error())
          .orElseGet(() -> describeHangingCommits(view));
    }
    return state.history().stream()
        .filter(operation -> operation.outcome() == OperationRecord.Outcome.UNDER_WAY)
        .findFirst()
        .map(OutageText::describe)
        .or(() -> state.primary().map(node -> OutageText.describe(node, view.judgement())))
        .map(cause -> state.isPaused() ? cause + " during a pause" : cause)
        .orElse("no primary");
  }

  private static String describeHangingCommits(ClusterView view) {
    boolean lacksStandbys =
        view.syncReplication()
            .unacknowledged()
            .filter(wal -> view.now().since(wal.since()).toSeconds() >= 1)
            .isPresent();
    return lacksStandbys ? "too few standbys acknowledged commits" : "commits hung on the primary";
  }

  private void closeGap(MonoTime now) {
    gap = Optional.empty();
    servedAt = Optional.empty();
    lastEnd = Optional.of(now);
  }

  /**
   * Returns the start of the outage, if this manager was already watching before it. An outage that
   * a manager finds as soon as it starts watching may have begun long before.
   */
  private Optional<MonoTime> findWatchedStart() {
    return gap.map(Gap::start)
        .filter(start -> watched.filter(c -> start.since(c.since()).toSeconds() >= 1).isPresent());
  }

  private void recordContact(NodeObservations.Heard heard) {
    contacts.merge(
        heard.report().node(),
        new Contact(heard.at(), heard.at()),
        (old, next) -> old.extendTo(next.last()));
    if (heard.report().server() instanceof ObservedServer.Primary primary
        && committed.isBefore(primary.marker())) {
      committed = primary.marker();
      committedAt = heard.at();
    }
  }

  private Optional<Outage> endWithNewPrimary(PrimaryEpoch next, ClusterView view, long nowMillis) {
    Optional<Outage> ongoing = findOngoing();
    Optional<OperationRecord> operation =
        view.state().history().stream()
            .filter(each -> each.epoch().equals(next.epoch()) && each.hasStoppedWrites())
            .reduce((_, later) -> later);
    if (operation.isEmpty()) {
      return ongoing.map(outage -> outage.withEnd(nowMillis, Optional.empty()));
    }
    Optional<Outage> before = gap.filter(Gap::hasOwnCause).isPresent() ? ongoing : Optional.empty();
    Optional<MonoTime> start = before.isPresent() ? findWatchedStart() : servedAt;
    Optional<Duration> length = start.flatMap(at -> measureBetween(at, next, view.now()));
    String cause =
        before.map(outage -> outage.cause() + ", then ").orElse("")
            + OutageText.describe(operation.get());
    Optional<Long> beganAt =
        length.isPresent()
            ? start.map(at -> nowMillis - view.now().millisSince(at))
            : ongoing.map(Outage::beganAtMillis);
    return beganAt.map(began -> new Outage(began, nowMillis, length, cause, operation.get().id()));
  }

  /**
   * Returns the time from {@code start} to the next primary's first commit; empty unless this
   * manager has watched both the beginning and the end of that time.
   */
  private Optional<Duration> measureBetween(MonoTime start, PrimaryEpoch next, MonoTime now) {
    Contact contact = contacts.get(next.primary());
    // The next primary may have been away for a part of an outage that was watched throughout.
    boolean wasWatched =
        findWatchedStart().equals(Optional.of(start))
            && watched.filter(c -> !c.isBrokenAt(now)).isPresent();
    if (contact == null
        || contact.isBrokenAt(now)
        || (start.isBefore(contact.since()) && !wasWatched)) {
      return Optional.empty();
    }
    MonoTime end = committed.equals(next.epoch()) ? committedAt : now;
    return Optional.of(end.since(start)).filter(Duration::isPositive);
  }

  private static Optional<MonoTime> findLastSignOfLife(ClusterView view) {
    long hanging = view.runningPrimary().map(ObservedServer.Primary::commitWaitMillis).orElse(0L);
    return view.judgement()
        .findLastSignOfLife(view.now())
        .map(at -> at.minusMillis(hanging).orEarlier(view.findStartOfPrimaryVolumeStall()));
  }
}
