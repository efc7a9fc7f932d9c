package dev.primacy.core.decision;

import static dev.primacy.core.safeguard.Safeguard.BARRIER_BEFORE_ACTIVATION;
import static dev.primacy.core.safeguard.Safeguard.RULE_NAMES_OTHER_ZONES;

import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule.Floor;
import dev.primacy.core.durability.LoggedDurabilityRule.Stage;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.NodePausePreflight;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Adapts the durability rule when synchronous standbys come and go.
 *
 * <p>The Raft log and the primary cannot change at the same moment. So, as in Raft's joint
 * consensus, a failover must satisfy both the old and the new rule while a change is under way:
 *
 * <ol>
 *   <li>The new rule is logged as pending. So the primary never uses a rule that a failover would
 *       overlook.
 *   <li>The primary loads it, and then reads its flush position: the barrier. Every commit that an
 *       older rule acknowledged lies at or before the barrier.
 *   <li>W standbys of the new rule flush the barrier. Now the old commits satisfy the new rule too.
 *   <li>The new rule is logged as active, and the older ones are dropped.
 * </ol>
 */
public final class DurabilityRuleUpdater {

  // Every rule that may be in effect makes a failover harder to prove safe. A primary that fails to
  // load new rules gets no more than this many.
  private static final int MAX_RULES_IN_EFFECT = 4;

  private final ClusterView view;
  private final PrimaryEpoch primaryEpoch;
  private final ObservedServer.Primary primary;
  private final ZonePromise zones;
  private final List<NodeId> leaving;

  private DurabilityRuleUpdater(
      ClusterView view, ObservedServer.Primary primary, List<NodeId> leaving) {
    this.view = view;
    this.primaryEpoch = view.state().primaryEpochs().getLast();
    this.leaving = leaving;
    this.primary = primary;
    this.zones = new ZonePromise(view.state());
  }

  static Decision decide(ClusterView view) {
    Optional<ObservedServer.Primary> primary = view.runningPrimary();
    if (primary.isEmpty()) {
      return new Hold(NoActionReason.PRIMARY_SUSPECTED);
    }
    return new DurabilityRuleUpdater(view, primary.get(), List.of()).decideNextStep();
  }

  /**
   * Returns the change that lets commits go on without a stopped standby that an operator removes.
   * It will not return, so a fallback need not wait for it. Empty if the policy allows none.
   */
  public static Optional<ChangeRule> findChangeForRemoval(ClusterView view, NodeId node) {
    if (!(view.state().operation() instanceof Operation.Steady) || view.state().isPaused()) {
      return Optional.empty();
    }
    boolean isStoppedSyncStandby =
        view.findFreshReport(node).isEmpty()
            && view.state().primaryEpochs().getLast().newestRule().rule().syncStandbys().stream()
                .anyMatch(a -> a.node().equals(node) && view.findStreamingWalsender(a).isEmpty());
    if (!isStoppedSyncStandby) {
      return Optional.empty();
    }
    return view.runningPrimary()
        .map(primary -> new DurabilityRuleUpdater(view, primary, List.of(node)).decideNextStep())
        .flatMap(step ->
            step instanceof Commit(ChangeRule change) && !change.rule().includes(node)
                ? Optional.of(change)
                : Optional.empty());
  }

  private Decision decideNextStep() {
    LoggedDurabilityRule newest = primaryEpoch.newestRule();
    DurabilityRule wanted = computeWantedRule(newest.rule());
    Optional<LeaseTerms> lease = view.state().policy().leaseFor(wanted, view.leases().shortest());
    // A lease that relies on a watchdog makes a failover wait for two watchdog timeouts more. So
    // the watchdog counts only if the policy asks for it.
    Optional<Duration> armed =
        lease.filter(LeaseTerms::needsWatchdog).isPresent()
            ? view.findFreshReport(primaryEpoch.primary()).flatMap(r -> r.facts().watchdog())
            : Optional.empty();
    boolean hasWantedLease = lease.map(l -> l.withWatchdog(armed)).equals(newest.lease());
    boolean lacksOnlyWatchdog = !hasWantedLease && lease.equals(newest.lease());
    boolean needsNewRule = !wanted.equals(newest.rule()) || !(hasWantedLease || lacksOnlyWatchdog);
    // A silent primary may be dead, and a rule that it never loads could prevent its failover.
    if (needsNewRule && view.isPrimaryReportCurrent() && mayAddRule(newest)) {
      return new Commit(
          new ChangeRule(
              wanted, Optional.empty(), view.leases().shortest(), listBusyStandbys(newest.rule())));
    }
    if (newest.stage() == Stage.PENDING) {
      return activate(newest);
    }
    // A rule with a watchdog is added last, when only one rule is in effect. If the agent disarms
    // the watchdog meanwhile and never loads that rule, there is still room for a rule without a
    // watchdog.
    if ((lacksOnlyWatchdog || (lease.isPresent() && hasNewNode()))
        && !needsNewRule
        && view.isPrimaryReportCurrent()) {
      return new Commit(new ChangeRule(wanted, armed, view.leases().shortest(), List.of()));
    }
    return new Hold(
        newest.rule().syncStandbys().size() < view.state().policy().synchronousStandbys()
            ? NoActionReason.TOO_FEW_SYNC_STANDBYS
            : NoActionReason.NOTHING_TO_DO);
  }

  /**
   * Whether a node was registered after the newest rule. A primary with a lease then gets the same
   * rule again: by loading it, the primary proves that it knows the new node.
   */
  private boolean hasNewNode() {
    return view.state().nodes().byId().values().stream()
        .anyMatch(node -> node.registrationIndex() > primaryEpoch.newestRule().number());
  }

  /**
   * Whether one more rule may be added. Even if the newest rule is loaded, commits may wait for a
   * standby that is gone. Then only another change helps.
   */
  private boolean mayAddRule(LoggedDurabilityRule newest) {
    return primaryEpoch.rules().size() < MAX_RULES_IN_EFFECT || primary.hasLoaded(newest.number());
  }

  /**
   * Activates a loaded rule once W of its standbys have flushed the barrier. Without that wait:
   *
   * <ol>
   *   <li>Under 1 of (b, c), b flushes a commit at 90, while c is at 70.
   *   <li>Node b fails, and 1 of (c) becomes active at once.
   *   <li>The primary fails. Node c is a full quorum, and is promoted without the commit.
   * </ol>
   *
   * <p>A rule with W = 0 has no standby to wait for. Its barrier is logged as a floor, which a
   * candidate must hold.
   */
  private Decision activate(LoggedDurabilityRule pending) {
    Optional<ObservedServer.Loaded> loaded =
        primary.loaded().filter(l -> l.rule() == pending.number());
    if (loaded.isEmpty()) {
      return new Hold(NoActionReason.WAITING_FOR_RULE);
    }
    if (pending.rule().isAsync()) {
      Position floor = new Position(primaryEpoch.timeline(), loaded.get().barrier());
      return new Commit(new ActivateRule(pending.number(), Optional.of(new Floor.At(floor))));
    }
    long reached =
        pending.rule().syncStandbys().stream()
            .flatMap(a -> primary.findWalsender(a.applicationName()).stream())
            .filter(w -> !w.flushed().isBefore(loaded.get().barrier()))
            .count();
    return reached >= pending.rule().required()
            || view.safeguards().isOff(BARRIER_BEFORE_ACTIVATION)
        ? new Commit(new ActivateRule(pending.number(), Optional.empty()))
        : new Hold(NoActionReason.WAITING_FOR_BARRIER);
  }

  private DurabilityRule computeWantedRule(DurabilityRule current) {
    int required = view.state().policy().synchronousStandbys();
    if (required == 0) {
      return DurabilityRule.NONE_REQUIRED;
    }
    TreeSet<SyncStandbyGrant> next = new TreeSet<>(current.syncStandbys());
    next.removeIf(this::isDead);
    // A standby with "acknowledge: false" is added again below, if writes would stop without it.
    next.removeIf(a -> !view.canAcknowledge(a.node()));
    for (Node node : view.state().nodes().byId().values()) {
      node.grant().filter(a -> !next.contains(a) && mayEnterRule(a)).ifPresent(next::add);
    }
    next.removeIf(a -> isSteppingAside(a.node()));
    boolean mayDegrade = mayDegrade() || mayDegradeAtOnce(current);
    // After a fallback, standbys in the primary's zone are better than none.
    boolean ownZoneCounts =
        (mayDegrade || zones.hasFallenBack()) && next.stream().noneMatch(this::keepsZonePromise);
    next.removeIf(a -> !ownZoneCounts && !keepsZonePromise(a));
    if (next.size() >= required) {
      return DurabilityRule.anyOf(
          required,
          keepNewestPerNode(
              excludeClosedStandbys(excludeCascadingStandbys(next, current, required), required)));
    }
    // Fewer than W standbys are better than none, also on the way back from a reduced W.
    // One standby in another zone is better than W in the primary's own.
    if (next.size() >= current.required()
        || mayDegrade
        || (zones.hasFallenBack() && !ownZoneCounts)) {
      return next.isEmpty()
          ? DurabilityRule.NONE_REQUIRED
          : DurabilityRule.anyOf(next.size(), keepNewestPerNode(next));
    }
    // There are too few standbys for W, and commits may not continue without them. So the standbys
    // stay in the rule, because they may come back. A standby leaves, even if none remains, when:
    // - its acknowledgements are false;
    // - its grant is void, so that the log would refuse the rule;
    // - it is in the primary's zone, and another zone is promised;
    // - its data must be replaced first;
    // - it is gone, and its place in the rule prevents the clone of another node; or
    // - it is a delayed standby under remote_apply.
    boolean preventsCopy = isCopyPrevented();
    current.syncStandbys().stream()
        .filter(a -> isCurrent(a) && !acknowledgesFalsely(a))
        .filter(a -> ownZoneCounts || keepsZonePromise(a))
        .filter(a -> !NodeProvisioning.needsCopy(view, a.node()))
        .filter(a -> !(view.state().policy().remoteApply() && view.isDelayed(a.node())))
        .filter(a -> !(preventsCopy && isDead(a)))
        .forEach(next::add);
    return DurabilityRule.anyOf(Math.min(required, current.required()), keepNewestPerNode(next));
  }

  /**
   * Whether commits have waited long for a standby that is gone, while another node could take its
   * place after a clone. That node is cloned only if the newest rule has too few standbys ({@link
   * dev.primacy.core.cluster.ClusterState#mayLoseData}).
   */
  private boolean isCopyPrevented() {
    return view.syncReplication()
            .shortSince()
            .filter(since -> view.now().since(since).compareTo(view.times().progressTimeout()) >= 0)
            .isPresent()
        && view.state().nodes().byId().keySet().stream()
            .filter(id -> NodeProvisioning.mayEndWait(view, id))
            .anyMatch(id -> NodeProvisioning.needsCopy(view, id) && !view.state().mayLoseData(id));
  }

  /**
   * Leaves out standbys that accept no connections yet, if the others suffice. In a failover, they
   * could not report the end of their WAL at once.
   */
  private SortedSet<SyncStandbyGrant> excludeClosedStandbys(
      SortedSet<SyncStandbyGrant> all, int required) {
    TreeSet<SyncStandbyGrant> open = new TreeSet<>(all);
    open.removeIf(a ->
        view.findFreshReport(a.node())
            .filter(r -> r.server() instanceof ObservedServer.Unresponsive u && u.isClosedStandby())
            .isPresent());
    return open.size() >= required ? open : all;
  }

  /**
   * Leaves out standbys with the tag {@code upstream}, if enough others have caught up. One that is
   * in the rule stays until the others have streamed steadily for a while. Otherwise it would enter
   * and leave the rule whenever one of them reconnects.
   */
  private SortedSet<SyncStandbyGrant> excludeCascadingStandbys(
      SortedSet<SyncStandbyGrant> all, DurabilityRule current, int required) {
    List<SyncStandbyGrant> others =
        all.stream().filter(a -> !view.state().hasUpstreamTag(a.node())).toList();
    List<SyncStandbyGrant> caughtUp = others.stream().filter(this::isCaughtUp).toList();
    long lasting =
        caughtUp.stream()
            .filter(a ->
                view.progress(a.node()).isSteadyFor(view.times().progressTimeout(), view.now()))
            .count();
    TreeSet<SyncStandbyGrant> kept = new TreeSet<>(all);
    kept.removeIf(a ->
        !others.contains(a)
            && (current.includes(a.node()) ? lasting : caughtUp.size()) >= required);
    return kept;
  }

  /** Keeps one grant for each node: the newest. */
  private static List<SyncStandbyGrant> keepNewestPerNode(SortedSet<SyncStandbyGrant> grants) {
    return grants.stream()
        .filter(a ->
            grants.stream().noneMatch(b -> b.node().equals(a.node()) && b.number() > a.number()))
        .toList();
  }

  private boolean keepsZonePromise(SyncStandbyGrant a) {
    return zones.allows(primaryEpoch.primary(), a.node())
        || view.safeguards().isOff(RULE_NAMES_OTHER_ZONES);
  }

  private boolean isDead(SyncStandbyGrant a) {
    if (!isCurrent(a)
        || acknowledgesFalsely(a)
        || isServerDown(a.node())
        || hasOwnStalledVolume(a.node())
        || isAgentSilent(a.node())) {
      return true;
    }
    MonoTime missing = view.syncReplication().missingSince().get(a);
    if (missing == null) {
      return false;
    }
    // Under heavy writes, one standby after another stalls on its disk. If this one were dropped
    // quickly, commits would depend on the remaining one, which may stall next.
    Duration timeout =
        hasBusyDisk(a.node()) && !mayDegrade()
            ? view.times().progressTimeout()
            : view.times().syncStandbyTimeout();
    return view.now().since(missing).compareTo(timeout) >= 0;
  }

  /**
   * Whether a slow, but working volume explains a standby's silence. A WAL receiver sends no reply
   * while it waits for an fsync.
   */
  private boolean hasBusyDisk(NodeId node) {
    NodeObservations seen = view.observations(node);
    // An agent whose loop waits for the disk still reports its volumes. A lost host does not.
    Duration recently =
        seen.isSilentFor(view.now(), view.times().responseTimeout())
            ? view.times().responseTimeout()
            : view.times().progressTimeout();
    return seen.volumes().wasSlowWithin(recently, view.now())
        && !view.hasAnyStalledVolume(node)
        && seen.report().filter(heard -> mayHaveStream(heard.report().server())).isPresent();
  }

  private static boolean mayHaveStream(ObservedServer server) {
    return server instanceof ObservedServer.Standby standby
        ? standby.receiving() && !standby.lacksWal()
        : server instanceof ObservedServer.Unresponsive;
  }

  /**
   * Lists the standbys that are silent because of a busy disk. A new grant would make them
   * reconnect, which PostgreSQL does only after it has replayed all its WAL.
   */
  private List<NodeId> listBusyStandbys(DurabilityRule rule) {
    return rule.syncStandbys().stream()
        .filter(a -> isDead(a) && !acknowledgesFalsely(a))
        .map(SyncStandbyGrant::node)
        .filter(this::hasBusyDisk)
        .toList();
  }

  /**
   * Whether the standby has a stalled volume, and the primary does not. Such a standby may still
   * acknowledge commits, but perhaps could not detach in a failover. If the primary shares the
   * fault, a new rule gains nothing, and its agent may hang when it writes that rule.
   */
  private boolean hasOwnStalledVolume(NodeId node) {
    return view.hasAnyStalledVolume(node)
        && view
            .observations(primaryEpoch.primary())
            .volumes()
            .listSlow(view.now(), view.times())
            .stream()
            .filter(volume -> volume.isStalledFor(view.times().syncStandbyTimeout()))
            .noneMatch(volume -> volume.isEssential() || !view.hasStalledVolume(node));
  }

  private boolean mayEnterRule(SyncStandbyGrant a) {

    boolean durable = view.findFreshReport(a.node()).filter(r -> r.facts().fsync()).isPresent();
    return view.canAcknowledge(a.node()) && durable && !isDead(a) && isCaughtUp(a);
  }

  private boolean isCaughtUp(SyncStandbyGrant a) {
    return primary
        .findWalsender(a.applicationName())
        .filter(w -> w.streaming())
        .filter(w -> view.isCaughtUp(primary.flushed().bytesSince(w.flushed())))
        .isPresent();
  }

  /**
   * Whether something acknowledges commits under this grant without holding them (I16). A program
   * that replays no WAL is no standby. A standby that has flushed more than the primary has another
   * history.
   */
  private boolean acknowledgesFalsely(SyncStandbyGrant a) {
    return primary
        .findWalsenders(a.applicationName())
        .anyMatch(w -> !w.isServer() || w.flushed().isAfter(primary.flushed()));
  }

  private boolean isCurrent(SyncStandbyGrant a) {
    return view.state().nodes().grantOf(a.node()).filter(a::equals).isPresent();
  }

  /**
   * Whether the node's agent is silent for so long that it is probably not just busy. Its server
   * may still acknowledge commits, but without its agent the managers could not ask for them in a
   * failover.
   */
  private boolean isAgentSilent(NodeId node) {
    Duration limit = view.times().progressTimeout();
    // A manager that has just started has not heard of every agent yet.
    return view.observations(node).isSilentFor(view.now(), limit) && view.hasOperationLasted(limit);
  }

  private boolean isServerDown(NodeId node) {
    return view.findFreshReport(node)
        .map(AgentReport::server)
        .filter(s -> s instanceof ObservedServer.Down)
        .isPresent();
  }

  /** Whether fewer than W standbys have been connected for as long as the policy waits. */
  private boolean mayDegrade() {
    Optional<Duration> limit =
        view.state()
            .asyncFallbackDelay()
            .map(wait ->
                isWaitPlanned()
                    ? Collections.min(List.of(wait, view.times().syncStandbyTimeout()))
                    : wait);
    return limit
        .flatMap(most ->
            view.syncReplication()
                .shortSince()
                .filter(since -> view.now().since(since).compareTo(most) >= 0))
        .isPresent();
  }

  /**
   * Whether commits wait for a standby that an operator has just stopped. Such a standby will not
   * return soon.
   */
  private boolean isWaitPlanned() {
    DurabilityRule rule = primaryEpoch.newestRule().rule();
    return view.state().nodes().ids().stream()
        .filter(id ->
            rule.includes(id)
                || (rule.lacksSyncStandbys() && NodeProvisioning.mayEndWait(view, id)))
        .map(view::observations)
        .filter(node -> !node.isSilentFor(view.now(), view.times().progressTimeout()))
        .flatMap(node -> node.report().stream())
        .anyMatch(heard -> heard.report().facts().isStopPlanned());
  }

  /**
   * Whether the policy lets commits do without a standby that leaves the rule on purpose, for
   * example for a pause or a restart. Waiting for it first would only hold them up.
   */
  private boolean mayDegradeAtOnce(DurabilityRule current) {
    return NodePausePreflight.allowsFallback(view.state())
        && current.syncStandbys().stream().anyMatch(a -> isSteppingAside(a.node()));
  }

  private boolean isSteppingAside(NodeId node) {
    return view.state().pauses().isNodePaused(node)
        || view.isStopPlanned(node)
        || leaving.contains(node)
        || new LimitRestarts(view).stepsAside(node);
  }
}
