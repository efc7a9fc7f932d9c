package dev.primacy.core.events;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Measures for how long writes stopped: from the old primary's last sign of life to the report of
 * the new primary's first commit. The phases of an operation would say less, because they begin
 * with the suspicion and cover only one epoch.
 */
final class WriteGapMeter {

  private static final Duration CONTACT_TIMEOUT = Duration.ofSeconds(5);

  /** A time in which a node's reports have arrived without a break. */
  private record Contact(MonoTime since, MonoTime last) {}

  private final SortedMap<NodeId, Contact> contacts = new TreeMap<>();
  private Optional<MonoTime> servedAt = Optional.empty();
  private Epoch serving = Epoch.NONE;
  private Epoch committed = Epoch.NONE;
  private MonoTime committedAt = new MonoTime(0);

  /**
   * Returns the gap if this view is the first with a new primary, and this manager has watched both
   * of its ends.
   */
  Optional<Duration> measure(ClusterView view) {
    view.observationsByNode()
        .values()
        .forEach(node -> node.report().ifPresent(this::recordContact));
    Optional<Duration> gap = Optional.empty();
    Optional<PrimaryEpoch> confirmed = view.state().lastConfirmedEpoch();
    if (confirmed.isPresent() && !confirmed.get().epoch().equals(serving)) {
      gap = measureUntil(confirmed.get(), view.now());
      serving = confirmed.get().epoch();
      servedAt = Optional.empty();
    }
    if (view.state().isStandbyCluster()) {
      servedAt = Optional.empty(); // the writes go on at the other site
    } else if (view.isPrimaryUp()) {
      servedAt = findLastSignOfLife(view);
    }
    return gap;
  }

  private void recordContact(NodeObservations.Heard heard) {
    contacts.merge(
        heard.report().node(),
        new Contact(heard.at(), heard.at()),
        (old, next) ->
            next.last().since(old.last()).compareTo(CONTACT_TIMEOUT) < 0
                ? new Contact(old.since(), next.last())
                : next);
    if (heard.report().server() instanceof ObservedServer.Primary primary
        && committed.isBefore(primary.marker())) {
      committed = primary.marker();
      committedAt = heard.at();
    }
  }

  private Optional<Duration> measureUntil(PrimaryEpoch next, MonoTime now) {
    Contact contact = contacts.get(next.primary());
    if (contact == null || now.since(contact.last()).compareTo(CONTACT_TIMEOUT) >= 0) {
      return Optional.empty();
    }
    MonoTime end = committed.equals(next.epoch()) ? committedAt : now;
    return servedAt
        .filter(start -> !start.isBefore(contact.since()) && start.isBefore(end))
        .map(end::since);
  }

  private static Optional<MonoTime> findLastSignOfLife(ClusterView view) {
    long hanging = view.runningPrimary().map(ObservedServer.Primary::commitWaitMillis).orElse(0L);
    return view.judgement()
        .findLastSignOfLife(view.now())
        .map(at -> at.minusMillis(hanging).orEarlier(view.findStartOfPrimaryVolumeStall()));
  }
}
