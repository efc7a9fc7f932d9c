package dev.primacy.core.order;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.GoalTraits.Clients;
import dev.primacy.core.order.GoalTraits.Control;
import dev.primacy.core.order.GoalTraits.PrimarySite;
import dev.primacy.core.order.GoalTraits.Server;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The state that a node should reach and keep. The agent converges to it, and repeating a goal is
 * harmless. Managers derive goals from the log, and never store them there.
 *
 * <p>The goals come first. The questions about them follow, and take their answers from the table
 * in {@link GoalTraits}.
 */
public sealed interface Goal {

  /**
   * Start with an empty memory. Do not claim to hold the commits that were acknowledged under
   * grants up to {@code highestGrant}, and obey no order issued before this one.
   */
  record Enrol(long highestGrant) implements Goal {}

  /**
   * Create the first primary of a new cluster, on timeline 1.
   *
   * @param token the number to write into the new data directory
   */
  record Bootstrap(long token) implements Goal {}

  /**
   * Be primary in {@code epoch}.
   *
   * @param from the position that CHOOSE recorded; a server that does not hold it is not promoted
   * @param number the durability rule's number
   * @param decision the log index of the choice, for the epoch marker
   * @param lease the length of the {@link Lease} that the primary needs while no synchronous
   *     standby is required; empty if it needs none
   * @param watchdog the timeout of the watchdog on which the managers rely for that lease
   * @param isolationLimit how long the primary serves reads while it hears neither a manager nor
   *     enough standbys to acknowledge a commit; empty: without limit
   * @param remoteApply whether commits also wait until the standbys have replayed them
   * @param skipped the ordered timelines whose numbers the promotion skips
   * @param nodes all nodes of the cluster, with this one, which it asks while no manager answers
   */
  record BePrimary(
      Epoch epoch,
      PrimaryEpoch.Origin origin,
      Timeline timeline,
      Position from,
      long number,
      DurabilityRule rule,
      long decision,
      Optional<Duration> lease,
      Optional<Duration> watchdog,
      Optional<Duration> isolationLimit,
      boolean remoteApply,
      List<OrderedTimeline> skipped,
      List<LeasePeer> nodes)
      implements Goal {
    public BePrimary {
      skipped = List.copyOf(skipped);
      nodes = List.copyOf(nodes);
    }

    /** A goal without an isolation limit, and with the default lease if it has one. */
    public BePrimary(
        Epoch epoch,
        PrimaryEpoch.Origin origin,
        Timeline timeline,
        Position from,
        long number,
        DurabilityRule rule,
        long decision,
        boolean leased) {
      this(
          epoch,
          origin,
          timeline,
          from,
          number,
          rule,
          decision,
          leased ? Optional.of(LeaseTerms.DEFAULT.length()) : Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          false,
          List.of(),
          List.of());
    }

    public boolean needsLease() {
      return lease.isPresent();
    }
  }

  /**
   * Stream from {@code upstream} under {@code grant}, if the node's WAL ends within {@code
   * followLimit}.
   *
   * @param upstream {@code host:port}
   * @param primary the primary's {@code host:port}, if {@code upstream} is a standby
   * @param urgent whether commits wait for this standby, which its apply delay keeps from streaming
   */
  record BeStandby(
      String upstream,
      SyncStandbyGrant grant,
      MaxWalEndToFollow followLimit,
      Optional<String> primary,
      boolean urgent)
      implements Goal {
    public BeStandby(String upstream, SyncStandbyGrant grant, MaxWalEndToFollow followLimit) {
      this(upstream, grant, followLimit, Optional.empty(), false);
    }
  }

  /**
   * Be a standby that receives no WAL: either a failover candidate, or a node whose WAL has yet to
   * be compared with the primary's.
   */
  record Detached() implements Goal {}

  /**
   * Like {@link Detached}, but replay all WAL in spite of an apply delay, and first fetch the WAL
   * that {@code source} has. The node uses no grant for that, so it acknowledges nothing.
   */
  record CatchUp(Optional<Source> source) implements Goal {
    /**
     * A failover candidate that holds more WAL.
     *
     * @param address its {@code host:port}
     * @param end where its WAL ends, on {@code lineage}
     */
    public record Source(String address, Position end, Lineage lineage) {}
  }

  /**
   * Promise the new epoch, and otherwise go on as before. So a primary that was wrongly suspected
   * can be reinstated.
   */
  record PromiseOnly() implements Goal {}

  /**
   * Go on as primary, and run a checkpoint. Then less data is left to write when the server is
   * stopped for a switchover.
   *
   * @param checkpoint the number of the checkpoint, which runs only once
   * @param drainsIfBusy whether a busy server will be drained, and so skips the checkpoint
   */
  record PrepareSwitchover(BePrimary primaryGoal, long checkpoint, boolean drainsIfBusy)
      implements Goal {}

  /**
   * Stop the primary for a switchover, so that its standbys get all of its WAL.
   *
   * @param drain present if the shutdown checkpoint may be left out
   */
  record StopPrimary(Optional<DrainTerms> drain) implements Goal {
    public static final StopPrimary CLEANLY = new StopPrimary(Optional.empty());
  }

  /** Be stopped, with no process left that is attached to the server's shared memory. */
  record Stopped() implements Goal {}

  /**
   * Become a copy of {@code source}, once for each {@code order}, and then stay detached.
   *
   * @param order the number of the rebuild order
   * @param source {@code host:port}. In a standby cluster, it is the standby leader or the other
   *     site's primary; empty if only a backup can give the data
   * @param highestGrant the highest grant number in the log; the rebuilt node is evidence for none
   *     up to it
   * @param cloneOnly whether a rewind is ruled out, for example because the old data may be the
   *     only second copy of acknowledged commits
   */
  record Rebuild(
      long order, String source, long highestGrant, boolean cloneOnly, CloneOptions options)
      implements Goal {

    public Rebuild(long order, String source, long highestGrant, boolean cloneOnly) {
      this(order, source, highestGrant, cloneOnly, CloneOptions.NONE);
    }
  }

  /** Observe and report, and change nothing. */
  record Paused(Serving serving) implements Goal {

    /** Which clients the node's health checks still direct to it. */
    public enum Serving {
      WRITES,
      READS,
      NOTHING
    }
  }

  /**
   * Observe any data, and write nothing. A server that was managed until now is first made
   * independent of Primacy.
   *
   * @param primary whether the server was released as the primary
   * @param serves whether health checks may direct clients to the server, according to the role
   *     that it has; false for data that are not the cluster's
   * @param otherPrimary present if the server was managed, and another one was released as the
   *     primary
   */
  record Observe(boolean primary, boolean serves, Optional<OtherPrimary> otherPrimary)
      implements Goal {
    public Observe(boolean primary, boolean serves) {
      this(primary, serves, Optional.empty());
    }
  }

  /**
   * The primary of a released cluster, for one of the other nodes.
   *
   * @param address {@code host:port}
   * @param applicationName under which the node follows it; empty if the node's WAL may have
   *     diverged, so that it must follow no server
   */
  record OtherPrimary(String address, Optional<String> applicationName) {}

  /**
   * Add what Primacy needs to the running server, and otherwise only observe it.
   *
   * @param token the number to write into the data directory at the end
   * @param upstream the primary's {@code host:port}; empty on the primary itself
   * @param systemId the system identifier of the database to adopt; the agent does not touch data
   *     with another one
   * @param highestGrant the highest grant number in the log; the node is evidence for none up to it
   * @param standbyCluster whether the standby leader takes the place of the primary
   */
  record Adopt(
      long token,
      Optional<String> upstream,
      long systemId,
      long highestGrant,
      boolean standbyCluster)
      implements Goal {}

  /**
   * Be the standby leader: stream from the other site, without a grant. The agent chooses the host.
   *
   * @param archive whether WAL also comes from the archive
   */
  record FollowSource(List<String> hosts, boolean archive) implements Goal {
    public FollowSource {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * Stream from the standby leader without a grant, if the node's WAL ends on that node's history.
   *
   * @param address {@code host:port}
   */
  record FollowStandbyLeader(String address, Lineage lineage) implements Goal {}

  /**
   * Take test writes that are discarded afterwards. The server is kept apart from the cluster, its
   * archive and its clients.
   *
   * @param order the number of the rebuild order that will undo them
   */
  record Drill(long order, int port) implements Goal {}

  // Which clients the node may serve

  /** Whether health checks may send writes to this node, if its server runs as a primary. */
  default boolean mayServeWrites() {
    return traits().clients() == Clients.WRITES || traits().clients() == Clients.BY_ROLE;
  }

  /**
   * Whether health checks may send reads to this node, if its server runs as a standby. A detached
   * standby counts too, so that reads continue while there is no primary.
   */
  default boolean mayServeReads() {
    return traits().clients() == Clients.READS || traits().clients() == Clients.BY_ROLE;
  }

  /** Whether Primacy assigns no role, so that health checks follow the role that the server has. */
  default boolean servesByRealRole() {
    return traits().clients() == Clients.BY_ROLE;
  }

  /** Whether the managers have taken a server that the agent leaves alone out of service. */
  default boolean isOutOfService() {
    return traits().clients() == Clients.OUT_OF_SERVICE;
  }

  /**
   * Whether the server may run, but not for the cluster's clients. A drill uses another port, and a
   * rewind starts and stops the server for its own needs.
   *
   * @param rebuilt the number of the last rebuild order that the node has completed
   */
  default boolean hidesServer(long rebuilt) {
    return traits().server() == Server.DRILL || isRebuilding(rebuilt);
  }

  // What the server does

  /** The terms under which this goal lets the node be primary; empty if it names none. */
  default Optional<BePrimary> asPrimary() {
    Goal goal = this instanceof PrepareSwitchover prepare ? prepare.primaryGoal() : this;
    return goal instanceof BePrimary primaryGoal ? Optional.of(primaryGoal) : Optional.empty();
  }

  /** Whether the primary of an epoch may still run under this goal, managed by this agent. */
  default boolean mayLeavePrimaryRunning() {
    return keepsPrimaryRunning() || stopsServer() || (isPaused() && mayServeWrites());
  }

  /** Whether a running primary stays up under this goal, and Primacy controls it. */
  default boolean keepsPrimaryRunning() {
    return traits().server() == Server.PRIMARY;
  }

  /** Whether the server must end up stopped. */
  default boolean stopsServer() {
    return traits().server() == Server.STOPPED;
  }

  /** Whether the server must be a standby that keeps receiving WAL from an upstream. */
  default boolean followsUpstream() {
    return traits().server() == Server.FOLLOWING;
  }

  /** Whether the server must be a standby that does not follow the primary, as in a failover. */
  default boolean detachesStandby() {
    return traits().server() == Server.DETACHED || traits().server() == Server.CATCHING_UP;
  }

  /**
   * Whether the goal says from where a standby gets WAL. That can change without a new entry in the
   * Raft log.
   */
  default boolean namesWalSource() {
    return followsUpstream() || traits().server() == Server.CATCHING_UP;
  }

  /** The candidate from which this node must fetch WAL in a failover; empty if there is none. */
  default Optional<CatchUp.Source> findCatchUpSource() {
    return this instanceof CatchUp(var source) ? source : Optional.empty();
  }

  /** Whether writes wait for this standby, so that it must replay in spite of its apply delay. */
  default boolean suspendsApplyDelay() {
    return traits().server() == Server.CATCHING_UP
        || (this instanceof BeStandby standby && standby.urgent());
  }

  /**
   * Whether the agent may still be creating or replacing the data directory.
   *
   * @param rebuilt the number of the last rebuild order that the node has completed
   */
  default boolean createsData(long rebuilt) {
    return traits().server() == Server.CREATED || isRebuilding(rebuilt);
  }

  // Who controls the server

  /** Whether the agent looks after its server. Otherwise it changes nothing of its own accord. */
  default boolean managesServer() {
    return traits().control() == Control.MANAGED;
  }

  /** Whether Primacy controls the server, or is taking it over. */
  default boolean managesOrAdoptsServer() {
    return managesServer() || this instanceof Adopt;
  }

  /** Whether the server is not under Primacy's control. */
  default boolean isObserving() {
    return traits().control() == Control.OBSERVED;
  }

  default boolean isPaused() {
    return this instanceof Paused;
  }

  // Which site takes the writes. Most goals, such as a pause or a rebuild, do not tell.

  /** Whether the goal shows that this site has the primary. */
  default boolean showsPrimaryInThisSite() {
    return traits().site() == PrimarySite.THIS_SITE;
  }

  /** Whether the node gets its WAL from another site, directly or not. */
  default boolean followsOtherSite() {
    return traits().site() == PrimarySite.OTHER_SITE;
  }

  private boolean isRebuilding(long rebuilt) {
    return this instanceof Rebuild rebuild && rebuilt < rebuild.order();
  }

  private GoalTraits traits() {
    return GoalTraits.of(this);
  }
}
