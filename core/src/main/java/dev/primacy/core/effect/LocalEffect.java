package dev.primacy.core.effect;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;

/**
 * An action on the local server. Each one is safe to repeat: a second run after a successful one
 * changes nothing. The agent never assumes the result, but reads it from the next {@link
 * LocalFacts}.
 */
public sealed interface LocalEffect {

  /**
   * Creates the first primary of a new cluster, on timeline 1. It runs {@code initdb} where there
   * is no data, starts the server, and creates the roles and the database {@code primacy}. It is
   * used only while the cluster is bootstrapped.
   *
   * @param token the number to write into the new data directory
   */
  record CreateDatabaseCluster(long token) implements LocalEffect {}

  /**
   * Starts the server as a standby without an upstream, whatever it was before. It runs under the
   * sentinel rule, which lets it acknowledge no commit.
   */
  record StartDetached() implements LocalEffect {}

  /** Stops the server immediately, until no process is attached to its shared memory. */
  record Stop() implements LocalEffect {}

  /** Stops a primary cleanly: it writes all data, and sends all WAL to the standbys that stream. */
  record StopCleanly() implements LocalEffect {}

  /**
   * Ends a primary's sessions and workers, waits until the target has flushed all WAL, and stops
   * the server immediately. {@link LocalFacts.StopProgress#drainedWalEnd} then shows where its WAL
   * ends. If a step fails, this continues as {@link StopCleanly}.
   */
  record Drain(DrainTerms terms) implements LocalEffect {}

  /**
   * Runs a checkpoint, however long that takes.
   *
   * @param number reported when the checkpoint is complete or skipped
   * @param skipsIfBusy whether a server with many pages to write skips it
   */
  record Checkpoint(long number, boolean skipsIfBusy) implements LocalEffect {}

  /**
   * Stops a standby from receiving WAL. It removes upstream and archive from the configuration
   * files, and ends the WAL receiver.
   */
  record Detach() implements LocalEffect {}

  /**
   * Lets a detached standby stream from {@code upstream}, after writing {@code token} into its data
   * directory.
   *
   * @param token the grant's number
   * @param lineage the primary's history
   */
  record Attach(ObservedServer.Upstream upstream, long token, Lineage lineage)
      implements LocalEffect {}

  /**
   * Promotes a detached standby. It first writes the history files that make the server begin
   * {@code timeline}. Then it sets the durability rule, promotes, and restores {@code
   * standby.signal}.
   *
   * @param number the durability rule's number
   */
  record Promote(Timeline timeline, long number, DurabilityRule rule, List<OrderedTimeline> skipped)
      implements LocalEffect {
    public Promote {
      skipped = List.copyOf(skipped);
    }

    public Promote(Timeline timeline, long number, DurabilityRule rule) {
      this(timeline, number, rule, List.of());
    }
  }

  /** Loads a durability rule on a running primary, and verifies that it is in effect. */
  record LoadRule(long number, DurabilityRule rule) implements LocalEffect {}

  /**
   * Begins to commit the epoch marker, a row in {@code primacy.epoch}, under the loaded durability
   * rule. It returns at once.
   */
  record WriteMarker(Epoch epoch, NodeId node, long decision) implements LocalEffect {}

  /**
   * Rewinds diverged data to where it left {@code source}'s history, and copies the changes made
   * there since. It starts and stops the server for that, and refuses a primary. An interrupted
   * rewind leaves {@link ObservedServer.Absent} behind. {@link
   * LocalFacts.RebuildStatus#rewindPending} tells whether another attempt can succeed.
   *
   * @param token the number to write into the data directory once it is complete
   */
  record Rewind(String source, long token) implements LocalEffect {}

  /**
   * Replaces the data directory by a copy of {@code source}'s. The old directory is removed only
   * when the copy is complete.
   *
   * @param token the number to write into the copy
   */
  record Clone(String source, long token) implements LocalEffect {}

  /**
   * Adds what Primacy needs to a running server, and leaves its replication as it is. A standby
   * proves that it can log in to the primary.
   *
   * @param token the number to write into the data directory, last of all
   * @param upstream the primary's {@code host:port}; empty on the primary itself
   */
  record TakeOver(long token, Optional<String> upstream, boolean standbyCluster)
      implements LocalEffect {
    public TakeOver(long token, Optional<String> upstream) {
      this(token, upstream, false);
    }

    public boolean isForPrimary() {
      return upstream.isEmpty() && !standbyCluster;
    }
  }

  /**
   * Makes a running or stopped server independent of Primacy. It removes the token last of all.
   *
   * @param asPrimary whether the server's next start is one as a primary
   */
  record LetGo(boolean asPrimary, Optional<Goal.OtherPrimary> otherPrimary)
      implements LocalEffect {}

  /**
   * Marks the data as those of a drill, and restarts the server as a primary on {@code port}. Until
   * a rebuild, the server is never observed as a primary or a standby again.
   *
   * @param order serves as the ID of the drill's timeline
   */
  record OpenDrill(long order, int port) implements LocalEffect {}
}
