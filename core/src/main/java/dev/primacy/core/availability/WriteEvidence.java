package dev.primacy.core.availability;

import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.Optional;

/**
 * What the primary's last reports show about commits. A manager says that writes work only if this
 * is {@link Finding#COMMITS}: an answer to a probe, or a verdict that keeps the primary, shows no
 * commit.
 *
 * @param now the present, which is later than the view if the manager has stalled
 */
public record WriteEvidence(ClusterView view, MonoTime now) {

  /** A report, or the last commit that it shows, may be this old while writes count as working. */
  public static final Duration MAX_AGE = Duration.ofSeconds(3);

  /** The first that applies is the finding. */
  public enum Finding {
    NO_PRIMARY,
    /** The primary's agent has not reported lately, or not for long enough to tell. */
    NO_REPORT,
    /** The agent reports, but gets no answer from a primary. */
    NO_ANSWER,
    COMMIT_WAITS,
    /** The agent's test as a new client has failed, or has no result. */
    NO_CLIENT,
    COMMITS
  }

  public Finding judge() {
    if (!view.isPrimaryUp()) {
      return Finding.NO_PRIMARY;
    }
    Optional<NodeObservations.Heard> recent = findReport().filter(heard -> isRecent(heard.at()));
    if (recent.isEmpty()) {
      return Finding.NO_REPORT;
    }
    NodeObservations.Heard heard = recent.get();
    if (!(heard.report().server() instanceof ObservedServer.Primary primary)) {
      return Finding.NO_ANSWER;
    }
    MonoTime waitsForDiskSince =
        heard
            .at()
            .minusMillis(primary.commitWaitMillis())
            .orEarlier(view.findStartOfPrimaryVolumeStall());
    if (!isRecent(waitsForDiskSince)) {
      return Finding.COMMIT_WAITS;
    }
    if (!hasReleasedCommits()) {
      return view.syncReplication()
              .unacknowledged()
              .filter(wal -> !isRecent(wal.since()))
              .isPresent()
          ? Finding.COMMIT_WAITS
          : Finding.NO_REPORT;
    }
    return view.fitness().clientProbeOf(heard.report().node()).state()
            == ClientProbeResult.State.SUCCEEDED
        ? Finding.COMMITS
        : Finding.NO_CLIENT;
  }

  /** Whether recent reports show that the standbys release commits, or that none are needed. */
  public boolean hasReleasedCommits() {
    return view.syncReplication().committedAfter().filter(this::isRecent).isPresent();
  }

  /** Returns the age of the primary's last report; empty if this manager has none. */
  public Optional<Duration> findAge() {
    return findReport().map(heard -> now.since(heard.at()));
  }

  private Optional<NodeObservations.Heard> findReport() {
    return view.state().primary().flatMap(node -> view.observations(node).report());
  }

  private boolean isRecent(MonoTime time) {
    return now.since(time).compareTo(MAX_AGE) <= 0;
  }
}
