package dev.primacy.core.report;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The state of a PostgreSQL server at one moment, as its agent observed it. */
public sealed interface ObservedServer {
  /** Without a usable data directory, an agent cannot tell whether a server still runs. */
  default boolean lacksData() {
    return this instanceof Absent || this instanceof Unusable;
  }

  /** Returns the end of the server's WAL; empty unless it answers. */
  default Optional<Position> findWalEnd() {
    return switch (this) {
      case Standby s -> Optional.of(s.end());
      case Primary p -> Optional.of(p.walEnd());
      case Down _, Absent _, Unusable _, Unresponsive _ -> Optional.empty();
    };
  }

  /** The timeline on which the server's WAL ends; empty while it is unknown. */
  default Optional<Timeline> newestTimeline() {
    return switch (this) {
      case Standby s -> Optional.of(s.end().timeline());
      case Primary p -> Optional.of(p.lineage().current());
      case Down(_, Optional<Position> end) -> end.map(Position::timeline);
      case Absent _, Unusable _, Unresponsive _ -> Optional.empty();
    };
  }

  /**
   * There is no data. The directory is missing or empty; it is also missing during a rewind, and
   * after an interrupted one.
   *
   * <p>A new cluster whose creation was interrupted counts as absent, too. {@link
   * LocalEffect.CreateDatabaseCluster} can complete it, and {@link LocalEffect.Clone} can replace
   * it. The data of a standby also count as absent if it has written WAL of its own on its
   * primary's timeline.
   */
  record Absent() implements ObservedServer {}

  /**
   * The directory holds something that must not be touched or started: other files, or an
   * incomplete data directory.
   */
  record Unusable(String reason) implements ObservedServer {}

  /**
   * There is a data directory, but no postmaster runs.
   *
   * @param attached whether a process is still attached to the server's shared memory; until none
   *     is, the server is not dead
   * @param end the end of its WAL, after the checkpoint of a clean stop as a primary; empty after
   *     any other stop
   */
  record Down(boolean attached, Optional<Position> end) implements ObservedServer {
    public Down(boolean attached) {
      this(attached, Optional.empty());
    }
  }

  /**
   * A postmaster runs, but the server does not answer. It may be starting, stopping, out of
   * connections, frozen or hung.
   *
   * @param following the upstream of a standby that lets nobody in before it has heard more from
   *     its primary; otherwise empty
   */
  record Unresponsive(String reason, Optional<Upstream> following) implements ObservedServer {
    /** A standby that catches up from the archive. It lets nobody in meanwhile. */
    public static Unresponsive replayingArchive() {
      return new Unresponsive("it replays archived WAL");
    }

    /** A server that takes the writes of a drill, and no sessions on its own port. */
    public static Unresponsive servingDrill() {
      return new Unresponsive("it serves a drill");
    }

    public Unresponsive(String reason) {
      this(reason, Optional.empty());
    }

    public boolean isCatchingUp() {
      return following.filter(Upstream::isForCatchUp).isPresent();
    }

    public boolean isClosedStandby() {
      return following.isPresent();
    }
  }

  /**
   * The server is in recovery.
   *
   * @param end the end of the last complete WAL record that is flushed; a restart does not change
   *     it
   * @param settled whether {@code end} is final as long as no WAL arrives: no WAL receiver runs
   *     and, if the server was started or attached since, all local WAL is replayed. A server that
   *     must restart before it can be promoted is not settled
   * @param upstream the source named by {@code primary_conninfo}, or else {@link Upstream#ARCHIVE}
   *     if an archive feeds the server; empty without either
   * @param receiving whether a WAL receiver process runs
   * @param heardMillisAgo milliseconds since the last message from the upstream; empty if none ever
   *     came
   * @param replayed the position up to which the server has replayed WAL
   * @param marker the newest epoch in {@code primacy.epoch} that the server has replayed
   * @param lacksWal whether it has replayed all its WAL and gets none from its upstream; it may
   *     only be connecting
   * @param delayed whether its operator has set {@code recovery_min_apply_delay}
   */
  record Standby(
      Position end,
      Lineage lineage,
      boolean settled,
      Optional<Upstream> upstream,
      boolean receiving,
      Optional<Long> heardMillisAgo,
      Lsn replayed,
      Epoch marker,
      boolean lacksWal,
      boolean delayed)
      implements ObservedServer {

    /** How many bytes of WAL the server has received and not replayed yet. */
    public long unreplayedBytes() {
      return Math.max(0, end.lsn().bytesSince(replayed));
    }

    /** Whether no WAL can reach the server. This must hold for a failover candidate. */
    public boolean isDetached() {
      return upstream.isEmpty() && !receiving;
    }

    /** Whether it streams, or is set to read only the archive. */
    public boolean getsWal() {
      return (receiving && !lacksWal) || upstream.equals(Optional.of(Upstream.ARCHIVE));
    }

    /** Whether it streams from another standby, so that the primary does not see it. */
    public boolean isCascading() {
      return upstream.filter(Upstream::isStandby).isPresent();
    }

    /** Whether it fetches WAL from a failover candidate: see {@link Goal.CatchUp}. */
    public boolean isCatchingUp() {
      return upstream.filter(Upstream::isForCatchUp).isPresent();
    }

    /** The upstream through which it follows a primary; empty during a catch-up. */
    public Optional<Upstream> followedUpstream() {
      return upstream.filter(source -> !source.isForCatchUp());
    }

    Standby withoutTimes() {
      return new Standby(
          end,
          lineage,
          settled,
          upstream,
          receiving,
          Optional.empty(),
          replayed,
          marker,
          lacksWal,
          delayed);
    }
  }

  /**
   * The server is not in recovery.
   *
   * @param flushed the end of the last complete WAL record that the server wrote and flushed
   * @param standbyNames {@code synchronous_standby_names}, as a new session sees it
   * @param loaded the durability rule that was verified to be loaded since the agent started
   * @param marker the newest epoch whose marker was acknowledged under the loaded rule since then
   * @param walsenders its walsenders, without those whose standby has fallen silent
   * @param commitWaitMillis how long a test commit of the agent, which needs no standby, has been
   *     waiting for this server's disk; 0 while none waits
   * @param checkpointed the number of the last ordered checkpoint that was completed since this
   *     start of the server
   * @param oldestWal where the WAL begins that it still has without a gap; {@link Lsn#ZERO} if
   *     unknown. A standby that needs older WAL cannot stream from it
   * @param delayed whether it would have an apply delay as a standby
   */
  record Primary(
      Lineage lineage,
      Lsn flushed,
      String standbyNames,
      Optional<Loaded> loaded,
      Epoch marker,
      List<Walsender> walsenders,
      long commitWaitMillis,
      long checkpointed,
      Lsn oldestWal,
      boolean delayed)
      implements ObservedServer {

    public Primary {
      walsenders = List.copyOf(walsenders);
    }

    public Position walEnd() {
      return new Position(lineage.current(), flushed);
    }

    /**
     * All WAL senders with this application name. There is only one, unless another client uses the
     * name.
     */
    public Stream<Walsender> findWalsenders(String applicationName) {
      return walsenders.stream().filter(w -> w.applicationName().equals(applicationName));
    }

    /**
     * Whether a client that is not a PostgreSQL server acknowledges WAL under this grant's name.
     */
    public boolean hasNonServerClient(SyncStandbyGrant grant) {
      return findWalsenders(grant.applicationName()).anyMatch(w -> !w.isServer());
    }

    public Optional<Walsender> findWalsender(String applicationName) {
      return findWalsenders(applicationName).findFirst();
    }

    /** Returns how many bytes the other site has yet to replay; empty unless it streams. */
    public Optional<Long> findReplayLagOfOtherSite() {
      return findWalsenders(Upstream.STANDBY_LEADER)
          .filter(Walsender::streaming)
          .map(walsender -> flushed.bytesSince(walsender.replayed()))
          .min(Long::compare);
    }

    public boolean hasLoaded(long rule) {
      return loaded.filter(l -> l.rule() == rule).isPresent();
    }
  }

  /**
   * The source from which a standby streams, and the application name that it uses there.
   *
   * @param primary the primary's {@code host:port}, if Primacy has attached it to another standby
   */
  record Upstream(String address, String applicationName, Optional<String> primary) {
    /** The standby gets its WAL from wherever {@code restore_command} finds it. */
    public static final Upstream ARCHIVE = new Upstream("restore_command", "");

    // No grant has this name, because it does not end in a number.
    private static final String CATCH_UP = "primacy_catch_up";

    /** The application name of a standby leader. No grant and no node has this name. */
    public static final String STANDBY_LEADER = "primacy_standby_leader";

    // No grant has the number 0.
    private static final String WITHOUT_GRANT = "_0";

    public Upstream(String address, String applicationName) {
      this(address, applicationName, Optional.empty());
    }

    public static Upstream of(Goal.BeStandby goal) {
      return new Upstream(goal.upstream(), goal.grant().applicationName(), goal.primary());
    }

    /**
     * Returns the upstream for fetching WAL from a failover candidate. No primary runs then, so the
     * candidate's address is also used as the primary's.
     */
    public static Upstream forCatchUp(String address) {
      return new Upstream(address, CATCH_UP, Optional.of(address));
    }

    /** A server of the other site, for the standby leader. */
    public static Upstream forSource(String address) {
      return new Upstream(address, STANDBY_LEADER);
    }

    /**
     * Returns the upstream of a node that follows the standby leader. The cluster has no primary,
     * so the leader's address is also used as the primary's.
     */
    public static Upstream forStandbyLeader(String address, NodeId follower) {
      return new Upstream(address, follower.name() + WITHOUT_GRANT, Optional.of(address));
    }

    public boolean isSource() {
      return applicationName.equals(STANDBY_LEADER);
    }

    public boolean isStandbyLeader() {
      return isStandby() && applicationName.endsWith(WITHOUT_GRANT);
    }

    /** Whether a managed node with this upstream is the standby leader. */
    public boolean isOtherSite() {
      return isSource() || equals(ARCHIVE);
    }

    public boolean isOfStandbyCluster() {
      return isOtherSite() || isStandbyLeader();
    }

    /**
     * Returns the {@code primary_slot_name} to set at first; empty to leave it. A catch-up uses no
     * slot, because nobody would create a missing one.
     */
    public Optional<String> chooseSlot(Optional<String> own) {
      if (isForCatchUp()) {
        return Optional.of("");
      }
      return isOtherSite() ? Optional.empty() : own;
    }

    public boolean isForCatchUp() {
      return applicationName.equals(CATCH_UP);
    }

    public boolean isStandby() {
      return primary.isPresent();
    }

    /** The server that writes the WAL, and knows the slots and the archive. */
    public String primaryAddress() {
      return primary.orElse(address);
    }
  }

  /**
   * A durability rule that is in effect in every process of the server.
   *
   * @param rule the durability rule's number
   * @param barrier the flush position read after loading; the rule's synchronous standbys must
   *     reach it before the rule may replace the older ones
   */
  record Loaded(long rule, Lsn barrier) {}

  /** One row of {@code pg_stat_replication}. */
  record Walsender(
      String applicationName, boolean streaming, Lsn written, Lsn flushed, Lsn replayed) {

    /**
     * Whether the client is a server, which reports how far it has replayed. A program that only
     * stores WAL, such as {@code pg_receivewal}, acknowledges commits, too.
     */
    public boolean isServer() {
      return flushed.equals(Lsn.ZERO) || !replayed.equals(Lsn.ZERO);
    }

    public Walsender withFlushed(Lsn end) {
      return new Walsender(applicationName, streaming, written, end, replayed);
    }
  }
}
