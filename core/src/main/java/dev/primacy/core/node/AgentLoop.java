package dev.primacy.core.node;

import static dev.primacy.core.safeguard.Safeguard.OBSERVE_AFTER_CHANGE;
import static dev.primacy.core.safeguard.Safeguard.SAVE_BEFORE_ACTING;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.node.AgentAction.CancelEffect;
import dev.primacy.core.node.AgentAction.KeepLease;
import dev.primacy.core.node.AgentAction.Observe;
import dev.primacy.core.node.AgentAction.Perform;
import dev.primacy.core.node.AgentAction.Publish;
import dev.primacy.core.node.AgentAction.Save;
import dev.primacy.core.node.AgentAction.WakeAt;
import dev.primacy.core.node.AgentEvent.EffectFinished;
import dev.primacy.core.node.AgentEvent.ManagerHeard;
import dev.primacy.core.node.AgentEvent.MemorySaved;
import dev.primacy.core.node.AgentEvent.ObservationFinished;
import dev.primacy.core.node.AgentEvent.OrderReceived;
import dev.primacy.core.node.AgentEvent.ServerChanged;
import dev.primacy.core.node.AgentEvent.TimePassed;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The agent's control loop, without any I/O. It takes orders, observes the server, reports, carries
 * out the next step, and observes again.
 *
 * <p>The agent's process runs it with a thread, a state file and PostgreSQL. The simulator runs it
 * with virtual time, and with faults between any two steps. Not thread-safe: one thread owns it.
 */
public final class AgentLoop {

  /**
   * How often the loop observes the server.
   *
   * @param heartbeat the longest time between two observations, and between two reports. A standby
   *     that is as ordered and has not changed since the last observation waits twice as long
   * @param fast the time between two observations after the loop did something, because more is
   *     about to change
   * @param relaxed replaces {@code fast} for a primary that takes writes as ordered, and for a
   *     standby that has just begun to stream. That leaves the processor to returning applications
   * @param fastFor how long the shorter times apply after the loop did something
   */
  public record Pace(Duration heartbeat, Duration fast, Duration relaxed, Duration fastFor) {
    public static final Pace DEFAULT =
        new Pace(
            Duration.ofMillis(250),
            Duration.ofMillis(10),
            Duration.ofMillis(50),
            Duration.ofSeconds(1));
  }

  /** A memory that is being saved, and the facts on which it is based. */
  private record PendingSave(AgentMemory memory, LocalFacts before) {}

  /** An effect that is under way, and the facts on which it is based. */
  private record RunningEffect(LocalEffect effect, LocalFacts before) {}

  private static final NodeControllerResult AS_ORDERED =
      new NodeControllerResult.Rest(NodeControllerResult.Why.AS_ORDERED);

  private static final int BUSY_TIME_FACTOR = 10; // in units of Pace.fastFor

  private final NodeController controller;
  private final Safeguards safeguards;
  private final Pace pace;
  private final Retries retries = new Retries();

  private boolean begun;
  private boolean observing;
  private MonoTime observationBegan = new MonoTime(0);
  // Whether the current observation began before the last effect ended. It may have seen the old or
  // the
  // new state, so the loop ignores its result.
  private boolean tooEarly;
  private Optional<PendingSave> saving = Optional.empty();
  private Optional<RunningEffect> acting = Optional.empty();

  private NodeControllerResult step =
      new NodeControllerResult.Rest(NodeControllerResult.Why.NOT_ENROLLED);
  // The effect that succeeded since the loop last waited. If the controller asks for the same one
  // again, its result only needs time to show.
  private Optional<LocalEffect> succeeded = Optional.empty();
  private Optional<LocalEffect> lastEffect = Optional.empty();
  private boolean observeSoon = true;
  private MonoTime observeAt = new MonoTime(0);
  private Optional<MonoTime> fastUntil = Optional.empty();

  // Until this time, a standby does not count as idle. After an order, a switchover may wait for
  // the standby's reports for as long as the primary takes to stop.
  private Optional<MonoTime> busyUntil = Optional.empty();
  // Whether the last thing that the loop did was to attach the standby.
  private boolean justAttached;
  // Until then, the standby counts as newly attached. An order in that time usually belongs to the
  // same change of primary.
  private Optional<MonoTime> newlyAttachedUntil = Optional.empty();
  private boolean isRelaxed;
  private OrderStamp newest = OrderStamp.NONE;
  private Optional<AgentReport> published = Optional.empty();
  private Optional<Lease> kept = Optional.empty();

  /**
   * @param controller decides each step of the node; only this loop may use it from now on
   */
  public AgentLoop(NodeController controller, Pace pace) {
    this.controller = controller;
    this.safeguards = controller.safeguards();
    this.pace = pace;
  }

  /** Takes one event, and returns the actions to carry out, in this order. */
  public List<AgentAction> handle(AgentEvent event, MonoTime now) {
    List<AgentAction> actions = new ArrayList<>();
    if (!begun) {
      begun = true;
      controller.begin(now);
    }
    switch (event) {
      case AgentEvent.AllNodesFollow(MonoTime asked) -> controller.extendLease(asked, now);
      case OrderReceived(Order order) -> acceptOrder(order, now);
      case ManagerHeard _, AgentEvent.SyncStandbysFollow _ -> controller.resetIsolation();
      case AgentEvent.OtherPrimaryConfirmed(var epoch) -> controller.onOtherPrimaryConfirmed(epoch);
      case ServerChanged _ -> observeSoon = true;
      case TimePassed _ -> {}
      case ObservationFinished(LocalFacts facts) -> {
        observing = false;
        if (!tooEarly) {
          actOn(facts, now, actions);
        }
        tooEarly = false;
        controller.askNodesIfDue(facts.server(), now).ifPresent(actions::add);
      }
      case MemorySaved _ -> onSaved(now, actions);
      case EffectFinished(boolean done) -> onEffectFinished(done, now, actions);
    }
    if (!controller.lease().equals(kept)) {
      kept = controller.lease();
      actions.addFirst(new KeepLease(kept));
    }
    observeOrWait(now, actions);
    return actions;
  }

  /** The step that followed from the last observation. */
  public NodeControllerResult step() {
    return step;
  }

  public AgentMemory memory() {
    return controller.memory();
  }

  private void acceptOrder(Order order, MonoTime now) {
    controller.offer(order, now);
    observeSoon = true;
    if (!order.stamp().equals(newest)) {
      newest = order.stamp(); // a renewed lease alone is no reason to retry
      retries.resetBackoff();
    }
  }

  /**
   * Reports the facts before acting on them, so that the managers learn of a server's exit at once.
   * The report bears the time at which the observation began: the agent may have stalled since.
   */
  private void actOn(LocalFacts facts, MonoTime now, List<AgentAction> actions) {
    if (acting.isPresent()) {
      controller.noteLeaseExpiry(now);
      // An effect that takes minutes must not make the node look dead, so the agent keeps
      // reporting.
      publish(controller.buildReport(facts, observationBegan), actions);
      observeAt = now.plus(pace.heartbeat());
      // A new generation is promised even while an effect runs. The recovery of the cluster's
      // record cannot wait for hours, and the primary's lease needs this promise too.
      controller
          .acceptGenerationPromise()
          .ifPresent(promised -> save(new PendingSave(promised, facts), now, actions));
      return;
    }
    step = controller.decideNextStep(facts, now);
    AgentReport report = controller.buildReport(facts, observationBegan);
    boolean unchanged = published.filter(last -> !report.differsFrom(last)).isPresent();
    publish(report, actions);
    if (memory().isPassive() || (step.equals(AS_ORDERED) && !isChangeAwaited(facts.server()))) {
      fastUntil = Optional.empty();
    }
    isRelaxed = step.equals(AS_ORDERED) && isServing(facts.server(), now);
    switch (step) {
      case NodeControllerResult.Remember(AgentMemory memory) ->
          save(new PendingSave(memory, facts), now, actions);
      case NodeControllerResult.Do(LocalEffect effect) when !retries.mustWait(effect, now) ->
          perform(new RunningEffect(effect, facts), now, actions);
      case NodeControllerResult.Rest _ when unchanged && isIdleStandby(facts.server(), now) ->
          scheduleNextObservation(pace.heartbeat().plus(pace.heartbeat()), now);
      case NodeControllerResult.Do _, NodeControllerResult.Rest _ ->
          scheduleNextObservation(pace.heartbeat(), now);
    }
  }

  /** Whether this is a standby that only waits for WAL. Nobody waits for its next report. */
  private boolean isIdleStandby(ObservedServer server, MonoTime now) {
    return step.equals(AS_ORDERED)
        && busyUntil.filter(now::isBefore).isEmpty()
        && server instanceof ObservedServer.Standby standby
        && standby.receiving();
  }

  /**
   * Whether the managers may be waiting for a change of a server that has already reached its goal.
   * If they are not, frequent observations would only slow a promotion down.
   */
  private boolean isChangeAwaited(ObservedServer server) {
    if (server instanceof ObservedServer.Standby standby) {
      return !standby.isDetached() && !(justAttached && standby.receiving());
    }
    return !(server instanceof ObservedServer.Down);
  }

  /** Whether a server that is as ordered takes writes, or streams from a new primary. */
  private boolean isServing(ObservedServer server, MonoTime now) {
    if (server instanceof ObservedServer.Standby standby) {
      return standby.receiving() && newlyAttachedUntil.filter(now::isBefore).isPresent();
    }
    return memory().goal() instanceof Goal.BePrimary;
  }

  /** Publishes a report if something changed, or if the next heartbeat is due. */
  private void publish(AgentReport report, List<AgentAction> actions) {
    boolean due =
        published
            .filter(last -> report.asked().since(last.asked()).compareTo(pace.heartbeat()) < 0)
            .filter(last -> !report.differsFrom(last))
            .isEmpty();
    if (due) {
      published = Optional.of(report);
      actions.add(new Publish(report));
    }
  }

  /**
   * Saves the memory, and halts the loop until it is on disk. Otherwise the agent could report a
   * promise, crash, and start without it. It could then attach its standby to a primary that the
   * managers count as fenced.
   */
  private void save(PendingSave next, MonoTime now, List<AgentAction> actions) {
    pollFast(now);
    justAttached = false;
    actions.add(new Save(next.memory()));
    if (safeguards.isOn(SAVE_BEFORE_ACTING)) {
      saving = Optional.of(next);
    } else {
      controller.onMemorySaved(next.memory());
      observeSoon = true;
    }
  }

  private void onSaved(MonoTime now, List<AgentAction> actions) {
    if (saving.isPresent()) {
      PendingSave done = saving.get();
      saving = Optional.empty();
      controller.onMemorySaved(done.memory());
      observeAgain(done.before(), now, actions);
    }
  }

  private void perform(RunningEffect next, MonoTime now, List<AgentAction> actions) {
    pollFastUnlessRepeated(next.effect(), now);
    justAttached = next.effect() instanceof LocalEffect.Attach;
    if (justAttached) {
      newlyAttachedUntil = fastUntil;
    }
    acting = Optional.of(next);
    observeAt = now.plus(pace.heartbeat());
    actions.add(new Perform(next.effect()));
  }

  private void onEffectFinished(boolean done, MonoTime now, List<AgentAction> actions) {
    RunningEffect ended = acting.orElseThrow();
    acting = Optional.empty();
    tooEarly = observing;
    controller.onEffectPerformed(ended.effect(), ended.before());
    retries.recordAttempt(ended.effect(), done, now);
    pollFastUnlessRepeated(ended.effect(), now);
    lastEffect = Optional.of(ended.effect());
    if (done && succeeded.filter(ended.effect()::equals).isEmpty()) {
      succeeded = Optional.of(ended.effect());
      observeAgain(ended.before(), now, actions);
    } else {
      scheduleNextObservation(pace.heartbeat(), now);
    }
  }

  /**
   * Discards the facts from before a promise or an effect. A report pairs the memory with facts,
   * and the managers take the facts for the newer of the two. With old facts, a standby that has
   * just attached could be reported as detached, and count for a fence while it streams.
   */
  private void observeAgain(LocalFacts before, MonoTime now, List<AgentAction> actions) {
    if (safeguards.isOn(OBSERVE_AFTER_CHANGE)) {
      observeSoon = true;
    } else {
      actOn(before, now, actions);
    }
  }

  /**
   * Observes more often after an effect, unless it repeats the last effect. A commit or a
   * checkpoint may wait for minutes, and frequent observations for that long would starve a slow
   * host.
   */
  private void pollFastUnlessRepeated(LocalEffect effect, MonoTime now) {
    if (lastEffect.filter(effect::equals).isEmpty()) {
      pollFast(now);
    }
  }

  private void pollFast(MonoTime now) {
    fastUntil = Optional.of(now.plus(pace.fastFor()));
    busyUntil = Optional.of(now.plus(pace.fastFor().multipliedBy(BUSY_TIME_FACTOR)));
  }

  /**
   * Sets the time of the next observation. The interval is never longer than {@code longest}, so
   * that a failing effect does not make the agent look dead.
   */
  private void scheduleNextObservation(Duration longest, MonoTime now) {
    succeeded = Optional.empty();
    Duration shorter = isRelaxed ? pace.relaxed() : pace.fast();
    Duration usual = fastUntil.filter(now::isBefore).isPresent() ? shorter : longest;
    Duration interval =
        retries
            .timeUntilNextAttempt(now)
            .map(retry -> retry.compareTo(longest) < 0 ? retry : longest)
            .orElse(usual);
    observeAt = now.plus(interval);
  }

  private void observeOrWait(MonoTime now, List<AgentAction> actions) {
    if (acting.filter(a -> controller.isPointless(a.effect())).isPresent()) {
      actions.add(new CancelEffect());
    }
    boolean isBlocked =
        observing
            || saving.isPresent()
            || acting.filter(a -> !LongRunningEffects.includes(a.effect())).isPresent();
    if (isBlocked) {
      return;
    }
    boolean soon = observeSoon && acting.isEmpty();
    if (soon || !now.isBefore(observeAt)) {
      observeSoon = observeSoon && !soon;
      observing = true;
      observationBegan = now;
      actions.add(new Observe());
    } else {
      actions.add(new WakeAt(observeAt));
    }
  }
}
