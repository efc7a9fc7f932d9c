package dev.primacy.monitor;

import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.ServerState.Sender;
import java.time.Duration;
import java.util.List;

/**
 * Finds the standbys that no longer reply to this primary. They are reported as not connected, but
 * keep their connections.
 *
 * <p>A short {@code wal_sender_timeout} would find them too. But PostgreSQL connects again only
 * when it has replayed all its WAL, so commits could wait for minutes after a stall of seconds.
 */
final class SilentStandbys {

  /** Twice {@code wal_receiver_status_interval}. */
  private static final Duration SILENCE_THRESHOLD = Duration.ofSeconds(2);

  private record Silence(Sender sender, Duration lasting) {}

  private List<Silence> all = List.of();
  private long observedAt;

  /** Takes one observation of the walsenders into account. */
  void observe(List<Sender> senders, long nowNanos) {
    Duration step = ObservedDuration.countObservedTime(observedAt, nowNanos);
    observedAt = nowNanos;
    all =
        senders.stream()
            .map(sender -> new Silence(sender, accumulateSilence(sender, step)))
            .toList();
  }

  private Duration accumulateSilence(Sender sender, Duration step) {
    return all.stream()
        .filter(s ->
            s.sender().pid() == sender.pid() && s.sender().lastReply().equals(sender.lastReply()))
        .findFirst()
        .map(s -> s.lasting().plus(step))
        .orElse(Duration.ZERO);
  }

  /** The walsenders to report. A program that poses as a standby is never left out. */
  List<Walsender> listConnectedWalsenders() {
    return all.stream()
        .filter(s -> s.lasting().compareTo(SILENCE_THRESHOLD) < 0 || !s.sender().row().isServer())
        .map(s -> s.sender().row())
        .toList();
  }

  /**
   * The silent walsenders that have confirmed WAL which fewer than {@code required} standbys hold.
   * If their standby connected again, PostgreSQL would count it twice for that WAL.
   */
  List<Sender> mayCountTwice(int required) {
    return all.stream()
        .filter(s -> s.lasting().compareTo(SILENCE_THRESHOLD) >= 0)
        .map(Silence::sender)
        .filter(sender ->
            sender.synchronous() && countSyncStandbysHolding(sender.row().flushed()) < required)
        .toList();
  }

  /**
   * The process IDs of the walsenders for which a shutdown must not wait: their standbys are silent
   * and have left the rule, or are far behind another one. They get the rest from the next primary.
   */
  List<Integer> listLostWalsenderPids() {
    List<Walsender> connected = listConnectedWalsenders();
    return all.stream()
        .map(Silence::sender)
        .filter(s ->
            (!s.synchronous() && !connected.contains(s.row()))
                || (isFarBehind(s.row(), connected) && !keepsPace(s, connected)))
        .map(Sender::pid)
        .toList();
  }

  /**
   * Whether a standby streams with a short flush lag. The lag is measured in time, because under
   * heavy writes even the target of a switchover is many megabytes behind.
   */
  private static boolean keepsPace(Sender sender, List<Walsender> connected) {
    return connected.contains(sender.row())
        && sender.row().streaming()
        && sender.lag().hasFlushMillis()
        && sender.lag().getFlushMillis() < SILENCE_THRESHOLD.toMillis();
  }

  private static boolean isFarBehind(Walsender standby, List<Walsender> others) {
    return !standby.replayed().equals(Lsn.ZERO)
        && others.stream()
            .filter(Walsender::isServer)
            .anyMatch(other ->
                other.flushed().bytesSince(standby.flushed()) > ClusterView.USUAL_LAG_BYTES);
  }

  private long countSyncStandbysHolding(Lsn end) {
    return all.stream()
        .map(Silence::sender)
        .filter(s -> s.synchronous() && !s.row().flushed().isBefore(end))
        .count();
  }
}
