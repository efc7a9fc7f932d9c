package dev.primacy.core.node;

import static dev.primacy.core.safeguard.Safeguard.FIRST_LEASE_IS_FRESH;
import static dev.primacy.core.safeguard.Safeguard.LEASE_BEFORE_ITS_ORDER;
import static dev.primacy.core.safeguard.Safeguard.ORDER_NEEDS_PROVEN_LEADER;
import static dev.primacy.core.safeguard.Safeguard.REFUSE_OLDER_ORDERS;
import static dev.primacy.core.safeguard.Safeguard.REFUSE_ORDERS_BEFORE_ENROLMENT;
import static dev.primacy.core.safeguard.Safeguard.REPLACED_SITE_STEPS_DOWN;
import static dev.primacy.core.safeguard.Safeguard.STOP_AT_LEASE_EXPIRY;
import static dev.primacy.core.safeguard.Safeguard.WAIT_FOR_DATA_DIRECTORY;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.StopCleanly;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.NodeControllerResult.Do;
import dev.primacy.core.node.NodeControllerResult.Remember;
import dev.primacy.core.node.NodeControllerResult.Rest;
import dev.primacy.core.node.NodeControllerResult.Why;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Absent;
import dev.primacy.core.report.ObservedServer.Down;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.ObservedServer.Unusable;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The agent's decision logic, without any I/O. It derives the next step from the agent's promises,
 * the node's goal and the state of the server.
 *
 * <p>{@link AgentLoop} calls {@link #offer} with each order and {@link #decideNextStep} with each
 * observation of the server, and has the resulting step carried out. Not thread-safe: one thread
 * owns it.
 */
public final class NodeController {

  /**
   * How long the agent waits for a data directory that is missing or was exchanged, before it acts
   * on it.
   */
  public static final Duration DATA_TIMEOUT = Policy.Times.DEFAULT.busyTimeout();

  private static final ObservedServer DATA_MISSED =
      new Unusable(
          "the data directory is missing or contains other data; if its volume is not"
              + " mounted, mount it; the agent waits 30 s for that");

  private final NodeId node;
  private final NodeSettings settings;
  private final long agentIncarnation;
  private final Safeguards safeguards;
  private final Duration dataTimeout;

  private AgentMemory memory;
  private Optional<Order> offered = Optional.empty();
  private Optional<Lease> lease;
  private boolean hasTimeToStart;
  private final LeaseStop leaseStop = new LeaseStop();
  private Optional<MonoTime> askNodesAt = Optional.empty();
  private final LeadershipProofs proofs;

  // The start of the server in which this agent attached the standby itself, or found it attached
  // when the agent began.
  private long attachedIncarnation;
  private boolean adopted;
  // The epoch whose promotion this process has saved but not yet begun. A new process does not know
  // it, and therefore does not promote in that epoch.
  private Epoch aboutToPromote = Epoch.NONE;

  // Since when the data directory that belongs to the memory has been missing.
  private Optional<MonoTime> dataMissingSince = Optional.empty();
  private final IsolationTimer isolation = new IsolationTimer();
  // Whether the commit of the epoch marker was begun. It may wait long for synchronous standbys, so
  // the agent begins it once, reports, and then begins it again.
  private boolean markerBegun;
  // The rebuild order under which this process has tried a rewind, successful or not.
  private long rewound;

  /**
   * @param lease the lease of the agent's previous process, on the same monotonic clock
   */
  public NodeController(
      NodeId node,
      NodeSettings settings,
      AgentMemory memory,
      Optional<Lease> lease,
      long agentIncarnation) {
    this(node, settings, memory, lease, agentIncarnation, DATA_TIMEOUT, Safeguards.ALL);
  }

  /**
   * A controller for the simulator only, with its own timing and with some safeguards switched off.
   *
   * @param dataTimeout how long the agent waits for missing data
   */
  public NodeController(
      NodeId node,
      NodeSettings settings,
      AgentMemory memory,
      Optional<Lease> lease,
      long agentIncarnation,
      Duration dataTimeout,
      Safeguards safeguards) {
    this.node = node;
    this.settings = settings;
    this.memory = memory;
    this.lease = lease;
    this.agentIncarnation = agentIncarnation;
    this.proofs = new LeadershipProofs(agentIncarnation);
    this.dataTimeout = dataTimeout;
    this.safeguards = safeguards;
  }

  public AgentMemory memory() {
    return memory;
  }

  Safeguards safeguards() {
    return safeguards;
  }

  /**
   * Records that a manager answered, or that enough standbys still follow this node. If another
   * primary had replaced this node, either answer would have shown that.
   */
  void resetIsolation() {
    isolation.reset();
  }

  /**
   * Records a manager's message that another node is the confirmed primary. An order may never
   * bring that news: only the leader sends orders, and this agent may hear only other managers.
   */
  void onOtherPrimaryConfirmed(Epoch epoch) {
    isolation.onOtherPrimaryConfirmed(epoch);
  }

  /**
   * Extends a saved lease once when the agent starts, so that the new process has time to get it
   * renewed. The server has run without an agent until now, and a slow start is no reason to stop
   * it.
   *
   * <p>Where the managers rely on a watchdog, the lease must end on time even without an agent.
   */
  void begin(MonoTime now) {
    hasTimeToStart =
        lease.filter(held -> !held.isInherited()).isPresent()
            && primaryGoal()
                .filter(goal -> goal.needsLease() && goal.watchdog().isEmpty())
                .isPresent();
    if (hasTimeToStart) {
      inheritLease(now);
    }
  }

  private void inheritLease(MonoTime now) {
    lease =
        primaryGoal()
            .flatMap(Goal.BePrimary::lease)
            .flatMap(length -> lease.map(held -> held.limitTo(length)))
            .map(held -> held.extend(agentIncarnation, now).asInherited());
  }

  /**
   * Returns the request to ask the other nodes whether they still follow this primary, if no
   * manager has answered in time.
   */
  Optional<AgentAction.AskNodes> askNodesIfDue(ObservedServer server, MonoTime now) {
    List<LeasePeer> all = primaryGoal().map(Goal.BePrimary::nodes).orElse(List.of());
    Optional<LeasePeer> own = all.stream().filter(n -> n.node().equals(node)).findFirst();
    if (own.isEmpty()
        || !(server instanceof Primary
            || server instanceof Unresponsive
            || server instanceof Standby)) {
      return Optional.empty();
    }
    Goal.BePrimary goal = primaryGoal().orElseThrow();
    List<LeasePeer> others = all.stream().filter(n -> !n.node().equals(node)).toList();
    if (goal.lease().isPresent()
        && askNodesAt.filter(now::isBefore).isEmpty()
        && lease.filter(held -> held.isOverdue(now) && !held.isExpired(now)).isPresent()) {
      askNodesAt =
          lease.map(held ->
              now.plus(
                  LeaseTerms.computeRenewalInterval(LeaseTerms.computeExtension(held.length()))));
      return Optional.of(
          new AgentAction.AskNodes(
              own.get().address(),
              others,
              others.size(),
              memory.accepted(),
              now,
              new AgentEvent.AllNodesFollow(now)));
    }
    if (!isolation.beginQuestionIfDue(now)) {
      return Optional.empty();
    }
    return Optional.of(
        new AgentAction.AskNodes(
            own.get().address(),
            others.stream()
                .filter(n -> n.grant().filter(goal.rule().syncStandbys()::contains).isPresent())
                .toList(),
            goal.rule().required(),
            memory.accepted(),
            now,
            new AgentEvent.SyncStandbysFollow()));
  }

  /**
   * Extends the lease, because every other node still followed after {@code asked}. A failover
   * detaches one of them first, and then waits for such an extension.
   */
  void extendLease(MonoTime asked, MonoTime now) {
    lease = lease.map(held -> held.isExpired(now) ? held : held.extend(agentIncarnation, asked));
  }

  /**
   * Records that the lease has expired, so that its timer stops the server. This must be noted
   * before a new lease hides the expiry.
   */
  void noteLeaseExpiry(MonoTime now) {
    if (lease().filter(held -> held.isExpired(now)).isPresent()) {
      leaseStop.onExpired(now);
    }
  }

  /** Takes an order. The next observation of the server decides whether the agent obeys it. */
  public void offer(Order order, MonoTime now) {
    noteLeaseExpiry(now);
    resetIsolation();
    if (safeguards.isOff(REFUSE_OLDER_ORDERS) || !order.stamp().isBefore(memory.accepted())) {
      order
          .lease()
          .filter(granted -> isNewer(granted) && isUsable(granted, now))
          .ifPresent(granted -> lease = Optional.of(granted));
      if (offered.isEmpty()
          || safeguards.isOff(REFUSE_OLDER_ORDERS)
          || !order.stamp().isBefore(offered.get().stamp())) {
        offered = Optional.of(order);
      }
      proofs.record(order);
    }
  }

  /**
   * A first or shorter lease must leave time for a renewal. It may answer a request from long ago,
   * for example one that waited for a stalled manager.
   */
  private boolean isUsable(Lease granted, MonoTime now) {
    boolean tighter =
        lease.map(held -> held.isInherited() || held.isLongerThan(granted.length())).orElse(true);
    return tighter ? isFresh(granted, now) : !granted.isExpired(now);
  }

  private boolean isFresh(Lease held, MonoTime now) {
    return safeguards.isOn(FIRST_LEASE_IS_FRESH) ? held.isFresh(now) : !held.isExpired(now);
  }

  private boolean isNewer(Lease granted) {
    return granted.agent() == agentIncarnation
        && lease.filter(l -> !l.isInherited() && granted.asked().isBefore(l.asked())).isEmpty();
  }

  /** The report that belongs to the facts that {@link #decideNextStep} was last given. */
  public AgentReport buildReport(LocalFacts facts, MonoTime now) {
    LocalFacts reported = isAwaitingData(now) ? facts.withServer(DATA_MISSED) : facts;
    LocalFacts explained = isolation.explainStop(leaseStop.explain(reported, now), memory.goal());
    return new AgentReport(node, settings, incarnation(facts), memory, explained, now);
  }

  /**
   * Records since when the data is missing. Missing data is not destroyed: a volume may be mounted
   * late.
   */
  private void trackMissingData(LocalFacts facts, MonoTime now) {
    dataMissingSince =
        memory.enrolled() && isNotOurData(facts)
            ? Optional.of(dataMissingSince.orElse(now))
            : Optional.empty();
  }

  /**
   * Whether missing data may still appear. Declaring them lost voids the node's grants, so a volume
   * that is only mounted late would cost the evidence that a failover needs.
   */
  private boolean isAwaitingData(MonoTime now) {
    return safeguards.isOn(WAIT_FOR_DATA_DIRECTORY)
        && dataMissingSince
            .filter(since -> now.since(since).compareTo(dataTimeout) < 0)
            .isPresent();
  }

  /**
   * Decides the next step, using the agent's own clock. When the memory of a {@link Remember} is on
   * disk, call {@link #onMemorySaved}.
   */
  public NodeControllerResult decideNextStep(LocalFacts facts, MonoTime now) {
    if (!adopted) {
      adopted = true;
      attachedIncarnation = facts.incarnation();
      if (hasTimeToStart && lease.filter(l -> l.isInherited() && !l.isExpired(now)).isPresent()) {
        // The inherited lease is extended, because the agent could not ask for a renewal before its
        // first observation, which is slow.
        inheritLease(now);
      }
    }
    if (memory.isPassive()) {
      return decideWhilePassive(facts, now);
    }
    noteLeaseExpiry(now);
    dropUnneededLease(facts, now);
    limitLeaseToGoal();
    if (hasOutlivedLease(facts, now)) {
      leaseStop.onStop(facts.server(), now);
      return new Do(new Stop()); // first of all: a failover may rely on the expired lease
    }
    trackMissingData(facts, now);
    boolean exchanged = dataMissingSince.isPresent() && StepContext.hasData(facts);
    if (exchanged && !isAwaitingData(now)) {
      return new Remember(AgentMemory.UNENROLLED); // the data or the state file was exchanged
    }
    Optional<AgentMemory> accepted = acceptOffer(facts);
    if (accepted.isPresent()) {
      return new Remember(accepted.get());
    }
    if (!memory.enrolled()) {
      return new Rest(Why.NOT_ENROLLED);
    }
    if (isAwaitingData(now)) {
      // A primary may have been started on other data meanwhile. It is stopped, because no client
      // may write to it. An agent that has only enrolled stops nothing, because it may be meant to
      // observe.
      return facts.server() instanceof Primary && !(memory.goal() instanceof Goal.Enrol)
          ? new Do(new Stop())
          : new Rest(Why.DATA_MISSED);
    }
    if (isolation.mustStopServer(memory.goal(), facts.server(), now)) {
      return new Do(new StopCleanly());
    }
    if (facts.isPrimaryOfReplacedSite()
        && memory.goal().keepsPrimaryRunning()
        && safeguards.isOn(REPLACED_SITE_STEPS_DOWN)) {
      // The agent stops the primary without an order, because this site's managers may still be
      // down.
      return new Do(new StopCleanly());
    }
    NodeControllerResult step = stepTowards(memory.goal(), buildStepContext(facts, now));
    markerBegun = markerBegun && !(step instanceof Rest);
    return step;
  }

  /**
   * Decides the next step of a paused or observing agent, which enforces nothing. It drops a lease
   * that would expire right after the pause or adoption, and would then stop the primary; see
   * {@link #awaitsLease}.
   */
  private NodeControllerResult decideWhilePassive(LocalFacts facts, MonoTime now) {
    dataMissingSince = Optional.empty();
    lease = lease.filter(held -> held.isFresh(now));
    if (memory.isObserving() && offered.flatMap(order -> order.goal().asPrimary()).isEmpty()) {
      lease = Optional.empty();
    }
    return acceptOffer(facts)
        .<NodeControllerResult>map(Remember::new)
        .orElseGet(() -> stepTowards(memory.goal(), buildStepContext(facts, now)));
  }

  private static NodeControllerResult stepTowards(Goal goal, StepContext now) {
    return switch (goal) {
      case Goal.Enrol _, Goal.PromiseOnly _ -> new Rest(Why.AS_ORDERED);
      case Goal.Bootstrap bootstrap -> PrimarySteps.bootstrap(bootstrap, now);
      case Goal.BePrimary primaryGoal -> PrimarySteps.becomePrimary(primaryGoal, now);
      case Goal.PrepareSwitchover prepare -> PrimarySteps.prepareSwitchover(prepare, now);
      case Goal.StopPrimary stop -> PrimarySteps.stopPrimary(stop, now);
      case Goal.BeStandby beStandby -> StandbySteps.becomeStandby(beStandby, now);
      case Goal.Detached _ -> StandbySteps.ensureDetached(now);
      case Goal.CatchUp catchUp -> StandbySteps.catchUp(catchUp, now);
      case Goal.FollowSource source -> StandbyClusterSteps.followSource(source, now);
      case Goal.FollowStandbyLeader leader -> StandbyClusterSteps.followLeader(leader, now);
      case Goal.Drill drill -> StandbyClusterSteps.openDrill(drill, now);
      case Goal.Paused _ -> new Rest(Why.PAUSED);
      case Goal.Observe observe -> AdoptionSteps.observe(observe, now);
      case Goal.Adopt adopt -> AdoptionSteps.adopt(adopt, now);
      case Goal.Stopped _ -> StandbySteps.ensureStopped(now);
      case Goal.Rebuild rebuild -> StandbySteps.rebuild(rebuild, now);
    };
  }

  private StepContext buildStepContext(LocalFacts facts, MonoTime now) {
    return new StepContext(
        node,
        memory,
        facts,
        isProven(facts),
        lease.filter(l -> isFresh(l, now) && !l.isInherited()).isPresent(),
        attachedIncarnation,
        aboutToPromote,
        markerBegun,
        rewound,
        safeguards);
  }

  /**
   * The lease under which the primary acknowledges commits alone. It is saved for the agent's next
   * process.
   */
  public Optional<Lease> lease() {
    // A passive agent has no lease, so that no timer stops the server.
    return memory.isPassive() ? Optional.empty() : lease;
  }

  /**
   * Drops the lease when the server cannot acknowledge a commit anyway, or has loaded a durability
   * rule that requires synchronous standbys.
   */
  private void dropUnneededLease(LocalFacts facts, MonoTime now) {
    boolean over = lease.filter(l -> l.isExpired(now) || l.isInherited()).isPresent();
    // The timer would otherwise stop the standby that a former primary has become by then.
    boolean replaced =
        primaryGoal().isEmpty() && offered.flatMap(order -> order.goal().asPrimary()).isEmpty();
    boolean idle =
        switch (facts.server()) {
          case Primary p -> primaryGoal().filter(g -> hasLoadedSyncRule(g, p)).isPresent();
          case Down(boolean attached, _) -> (over || replaced) && !attached;
          case Standby _ -> over || isTooOldToPromote(now);
          case Absent _, Unusable _ -> over;
          case Unresponsive _ -> false;
        };
    if (idle) {
      lease = Optional.empty();
    }
  }

  /**
   * Whether the lease of a standby that awaits its promotion has too little time left. The agent
   * would not begin a promotion under it, and its expiry would stop the standby.
   */
  private boolean isTooOldToPromote(MonoTime now) {
    return lease.filter(held -> !isFresh(held, now)).isPresent()
        && primaryGoal().filter(goal -> memory.attempted().isBefore(goal.epoch())).isPresent();
  }

  /**
   * Drops a lease that was switched off, and cuts one that is longer than the managers assume. The
   * lease file may be older than the state file. An offered order may allow more than the accepted
   * one.
   */
  private void limitLeaseToGoal() {
    if (lease.isPresent() && primaryGoal().isPresent()) {
      lease =
          Stream.of(primaryGoal(), offered.flatMap(order -> order.goal().asPrimary()))
              .flatMap(goal -> goal.flatMap(Goal.BePrimary::lease).stream())
              .max(Comparator.naturalOrder())
              .map(lease.get()::limitTo);
    }
  }

  /**
   * Whether the goal needs a lease that has not arrived yet. Accepting it now would stop a healthy
   * primary. The managers rely on that lease only after the goal's rule is loaded.
   */
  private boolean awaitsLease(Goal goal, ObservedServer server) {
    boolean mayBeAlone =
        server instanceof Primary p ? p.standbyNames().isEmpty() : server instanceof Unresponsive;
    return safeguards.isOn(LEASE_BEFORE_ITS_ORDER)
        && goal.asPrimary()
            .flatMap(Goal.BePrimary::lease)
            .filter(length -> lease.map(held -> held.isLongerThan(length)).orElse(mayBeAlone))
            .isPresent();
  }

  static boolean hasLoadedSyncRule(Goal.BePrimary goal, Primary primary) {
    return !goal.rule().isAsync() && primary.hasLoaded(goal.number());
  }

  private Optional<Goal.BePrimary> primaryGoal() {
    return memory.goal().asPrimary();
  }

  /**
   * Whether the server must stop because it may acknowledge commits alone without a valid lease. If
   * the goal requires a lease, a missing one counts as expired.
   *
   * <p>The managers choose a successor after the lease, without hearing from this agent. Every
   * commit that the server acknowledged from then on would be lost.
   */
  private boolean hasOutlivedLease(LocalFacts facts, MonoTime now) {
    boolean over =
        lease
            .map(l -> l.isExpired(now))
            .orElseGet(() -> primaryGoal().filter(Goal.BePrimary::needsLease).isPresent());
    return over
        && safeguards.isOn(STOP_AT_LEASE_EXPIRY)
        && switch (facts.server()) {
          case Primary p -> lease.isPresent() || p.standbyNames().isEmpty();
          case Unresponsive _ -> lease.isPresent();
          case Down(boolean attached, _) -> lease.isPresent() && attached;
          case Standby _, Absent _, Unusable _ -> false;
        };
  }

  /** Takes over a memory that is on disk now. */
  public void onMemorySaved(AgentMemory durable) {
    boolean sameEnrolment = memory.enrolmentIndex() == durable.enrolmentIndex();
    // This process promotes only if it began before the node was chosen. Otherwise an earlier
    // process may have carried out that decision. The state file does not show that if the host was
    // restored from an image since.
    boolean chosenSince =
        primaryGoal().filter(goal -> proofs.beganBefore(goal.decision())).isPresent();
    if (sameEnrolment && chosenSince && memory.attempted().isBefore(durable.attempted())) {
      aboutToPromote = durable.attempted();
    }
    memory = durable;
  }

  /** Records that an effect was attempted. Whether it succeeded is not certain. */
  public void onEffectPerformed(LocalEffect effect, LocalFacts before) {
    if (effect instanceof Attach) {
      attachedIncarnation = before.incarnation();
    } else if (effect instanceof LocalEffect.TakeOver) {
      attachedIncarnation = 0;
    } else if (effect instanceof Promote) {
      aboutToPromote = Epoch.NONE;
    } else if (effect instanceof WriteMarker) {
      markerBegun = true;
    } else if (effect instanceof Rewind rewind) {
      rewound = rewind.token();
    }
  }

  /** Whether a newer order than the accepted one makes this effect pointless. */
  public boolean isPointless(LocalEffect effect) {
    return offered
        .filter(order -> memory.accepted().isBefore(order.stamp()) && !order.isGenerationPromise())
        .filter(order -> !LongRunningEffects.servesGoal(effect, order.goal()))
        .isPresent();
  }

  private boolean isNotOurData(LocalFacts facts) {
    boolean beingMade = memory.goal().createsData(memory.rebuilt());
    return StepContext.hasData(facts)
        ? !memory.owns(facts.token().orElse(0))
        : facts.server() instanceof Absent
            && facts.token().isEmpty() // with a token, the data exist and only count as absent
            && memory.token() != 0
            && !facts.rebuild().rewindPending()
            && !beingMade;
  }

  private Incarnation incarnation(LocalFacts facts) {
    return new Incarnation(agentIncarnation, facts.incarnation());
  }

  /**
   * Whether a leader has proven its leadership since this agent and its server started. Stamps
   * alone do not protect a host that was restored from an image: its state file lacks the later
   * promises, and holds a goal that may be long obsolete.
   */
  private boolean isProven(LocalFacts facts) {
    return safeguards.isOff(ORDER_NEEDS_PROVEN_LEADER) || proofs.covers(incarnation(facts));
  }

  /**
   * Returns the memory with the offered order accepted; empty if it is known or refused.
   *
   * <p>An order below the accepted one is refused: see {@code OrderStamp}. An agent that lost its
   * state file has no stamp to compare with, and may have promised anything. So it first learns the
   * current log index from a proven leader, and refuses every order up to that index.
   */
  private Optional<AgentMemory> acceptOffer(LocalFacts facts) {
    if (offered.isEmpty()) {
      return Optional.empty();
    }
    Order order = offered.get();
    if (order.isGenerationPromise()) {
      return acceptGenerationPromise();
    }
    if (order.goal() instanceof Goal.Enrol goal) {
      // Compare log indexes, not goals: an agent on a restored host may get the same goal once
      // more.
      boolean alreadyEnrolled =
          memory.enrolled() && memory.enrolmentIndex() >= order.stamp().index();
      return isProven(facts) && !alreadyEnrolled
          ? Optional.of(buildEnrolledMemory(order, goal, facts))
          : Optional.empty();
    }
    boolean known = order.stamp().equals(memory.accepted()) && order.goal().equals(memory.goal());
    boolean older =
        safeguards.isOn(REFUSE_OLDER_ORDERS) && order.stamp().isBefore(memory.accepted());
    boolean beforeEnrolment =
        !memory.enrolled() || order.stamp().index() <= memory.enrolmentIndex();
    if (known || older || (beforeEnrolment && safeguards.isOn(REFUSE_ORDERS_BEFORE_ENROLMENT))) {
      return Optional.empty();
    }
    return awaitsLease(order.goal(), facts.server())
        ? Optional.empty()
        : Optional.of(AdoptionSteps.acceptOrder(memory, order, facts));
  }

  /**
   * Returns the memory with the offered generation promised; empty if no newer one is offered. This
   * changes only the stamp, so it needs no facts, and a running effect can go on.
   */
  Optional<AgentMemory> acceptGenerationPromise() {
    return offered
        .filter(Order::isGenerationPromise)
        .map(order -> order.stamp().generation())
        .filter(next -> memory.enrolled() && memory.accepted().generation().isBefore(next))
        .map(memory::withPromiseTo);
  }

  private AgentMemory buildEnrolledMemory(Order order, Goal.Enrol goal, LocalFacts facts) {
    // The agent cannot know whether it was already promoted in the epoch in which it enrols. So it
    // is never promoted in that epoch.
    Epoch attempted =
        safeguards.isOn(REFUSE_ORDERS_BEFORE_ENROLMENT) ? order.stamp().epoch() : Epoch.NONE;
    return AgentMemory.afterEnrolment(order, goal, facts.token().orElse(0), attempted);
  }

  /**
   * Remembers the incarnations of this agent's process for which a leader has proven its
   * leadership. Such a proof stays valid, so an order that arrives late and lacks it does not
   * remove it.
   */
  private static final class LeadershipProofs {
    // A few incarnations suffice. Only around a restart of the server does an order name an
    // incarnation other than the present one.
    private static final int KEPT = 8;

    private final long agentIncarnation;
    private final List<Incarnation> proven = new ArrayList<>();
    private long firstIndex = Long.MAX_VALUE;

    LeadershipProofs(long agentIncarnation) {
      this.agentIncarnation = agentIncarnation;
    }

    void record(Order order) {
      order
          .provenFor()
          .filter(incarnation -> incarnation.agent() == agentIncarnation)
          .ifPresent(incarnation -> {
            firstIndex = Math.min(firstIndex, order.stamp().index());
            if (!covers(incarnation)) {
              proven.addLast(incarnation);
            }
            if (proven.size() > KEPT) {
              proven.removeFirst();
            }
          });
    }

    /** Whether a leader has proven that it still leads since this incarnation began. */
    boolean covers(Incarnation incarnation) {
      return proven.contains(incarnation);
    }

    /** Whether this process certainly began before the log entry at {@code index} was committed. */
    boolean beganBefore(long index) {
      return firstIndex < index;
    }
  }
}
