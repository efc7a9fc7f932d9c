package dev.primacy.simulation.postgres;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.DEAD_NEEDS_NO_PROCESSES;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.DETACH_ENDS_WAL_RECEIVER;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.REPLAY_BEFORE_COUNTING;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Gate;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.ReplayPlan;
import dev.primacy.core.reconciliation.SettingsPlan;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.shutdown.ShutdownPlan;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Loaded;
import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LocalServer} through which an agent observes and changes its simulated PostgreSQL.
 * What it has verified about the server is kept in its memory only, and lost with the agent's
 * process.
 */
public final class SimulatedServer implements LocalServer {

  private final SimulatedHost host;
  private final SimulatedEffectSteps effects;
  private final ReconciliationRunner reconciliation;
  private final SimulatedSlotKeeper slots;
  private final SimulatedShutdownSupervisor shutdown;
  private Optional<Trouble> trouble = Optional.empty();
  private boolean isRewinding;
  private boolean hasRewindFailed;

  // Number of the server's start in which a session was opened.
  private long connectedTo;
  private Goal goal = new Goal.Detached();
  private boolean acting; // whether an attempt of the agent is in progress

  // The following facts were verified for one start of the server, and are void after the next.
  private long incarnation;
  private Optional<Loaded> loaded = Optional.empty();
  private Optional<SimulatedSyncStandbyNames> loadedNames = Optional.empty();
  private Epoch marker = Epoch.NONE;
  private long checkpointed;
  private Epoch markerUnderWay = Epoch.NONE;
  private long drainedIncarnation;
  // Outlasts the end of the server, until it answers again.
  private Optional<Position> drainedWalEnd = Optional.empty();

  private final class SimulatedGate implements Gate {
    @Override
    public <E extends Exception> boolean run(ChangeKind kind, Action<E> action)
        throws IOException, E {
      boolean allowed = kind.isAllowedIn(AgentMode.of(goal));
      if (allowed) {
        action.run();
      }
      return allowed;
    }
  }

  public SimulatedServer(SimulatedHost host) {
    this.host = host;
    this.effects = new SimulatedEffectSteps(host, this);
    Gate gate = new SimulatedGate();
    reconciliation = new ReconciliationRunner(gate);
    slots = new SimulatedSlotKeeper(host, gate);
    shutdown = new SimulatedShutdownSupervisor(host);
    reconciliation.add(new ShutdownPlan(host.safeguards()), shutdown);
    slots.addTo(reconciliation);
    reconciliation.add(new SettingsPlan(host.safeguards()), new SimulatedSettings(host, this));
    reconciliation.add(new ReplayPlan(host.safeguards()), new SimulatedReplay(host));
  }

  /** Takes the names of all nodes. */
  public void setNodes(Set<String> nodes) {
    slots.setNodes(nodes);
  }

  SimulatedSlotKeeper slots() {
    return slots;
  }

  SimulatedShutdownSupervisor shutdown() {
    return shutdown;
  }

  @Override
  public void setGoal(Goal goal) {
    this.goal = goal;
  }

  @Override
  public LocalFacts observe() {
    if (goal.isObserving()) {
      forget(0);
      return currentFacts();
    }

    LocalFacts facts = currentFacts().withRewindPending(isRewindPending());
    if ((facts.server() instanceof ObservedServer.Standby
            || facts.server() instanceof ObservedServer.Primary)
        && facts.incarnation() != drainedIncarnation) {
      drainedWalEnd = Optional.empty();
    }
    return drainedWalEnd.map(facts::withDrainedWalEnd).orElse(facts);
  }

  @Override
  public LocalFacts observeAndMaintain() {

    LocalFacts facts = observe();
    if (!goal.managesServer() || acting || facts.token().isEmpty()) {
      return facts;
    }
    MonoTime now =
        new MonoTime(host.clock().micros() * 1000 * SimulatedDurations.RECONCILIATION_SPEED);
    facts = goal.isPaused() ? facts : shutdown.addShutdown(facts, now);
    Turn turn = new Turn(facts, goal, now, false);
    return reconciliation
        .run(turn)
        .map(cause -> new Trouble(Trouble.Kind.CHECK_FAILED, cause))
        .map(facts::withTrouble)
        .orElse(facts);
  }

  /** A simulated rewind fails only for reasons that pass. */
  private boolean isRewindPending() {
    return host.disk() == null ? host.isHalfRewound() : hasRewindFailed;
  }

  private LocalFacts currentFacts() {
    SimulatedDataDirectory disk = host.disk();
    SimulatedInstance instance = host.instance();
    if (instance == null || instance.incarnation() != incarnation) {
      forget(instance == null ? 0 : instance.incarnation());
    }
    if (disk == null || disk.founding) {
      return nothing();
    }
    LocalFacts facts =
        new LocalFacts(
                OptionalLong.of(disk.systemId),
                disk.token,
                instance == null || instance.isOrphaned() ? 0 : instance.incarnation(),
                host.hasFsync(),
                server(disk, instance),
                trouble.or(() -> heldUp(disk, instance)))
            .withArchivedTimeline(host.archivedTimeline());
    facts =
        facts.withLimitTooLow(
            facts.server() instanceof ObservedServer.Standby && host.isLimitTooLow());
    return facts.server() instanceof ObservedServer.Standby s && s.isDetached() && s.settled()
        ? addCommitSearch(facts, disk.written)
        : facts;
  }

  /** Like the agent, it searches a timeline that was begun by hand. */
  private static LocalFacts addCommitSearch(LocalFacts facts, SimulatedWalRecord last) {
    for (SimulatedWalRecord r = last; r != null && !last.timeline().isOrdered(); r = r.parent()) {
      if (!r.timeline().equals(last.timeline())) {
        return facts.withNoCommitAfter(r.lsn());
      }
      if (r.content() instanceof SimulatedWalRecord.Payload.Commit) {
        break;
      }
    }
    return facts;
  }

  /** Observes the server as if it gave no answer in time, if it is running. */
  public LocalFacts observeWithoutAnswer() {
    // A shutdown is watched without a session.
    LocalFacts facts = host.isStopping() ? observeAndMaintain() : currentFacts();
    return switch (facts.server()) {
      case ObservedServer.Standby _, ObservedServer.Primary _ ->
          facts.withServer(new ObservedServer.Unresponsive("no answer"));
      case ObservedServer.Absent _,
          ObservedServer.Unusable _,
          ObservedServer.Down _,
          ObservedServer.Unresponsive _ ->
          facts;
    };
  }

  /** Why the standby cannot determine the end of its WAL. */
  private static Optional<Trouble> heldUp(
      SimulatedDataDirectory disk, @Nullable SimulatedInstance instance) {
    boolean waits =
        instance != null
            && instance.isReady()
            && instance.isRecovering()
            && instance.recovery().receiver().isEmpty()
            && disk.upstream.isEmpty()
            && !instance.recovery().knowsItsEnd()
            && disk.hold.holds(false);
    return waits
        ? Optional.of(new Trouble(Trouble.Kind.REPLAY_BLOCKED, "replay is held up: " + disk.hold))
        : Optional.empty();
  }

  private LocalFacts nothing() {
    return new LocalFacts(
        OptionalLong.empty(), OptionalLong.empty(), 0, false, new ObservedServer.Absent(), trouble);
  }

  private ObservedServer server(SimulatedDataDirectory disk, @Nullable SimulatedInstance instance) {
    if (instance == null || instance.isOrphaned()) {
      // Sessions can outlive a killed postmaster, and still commit.
      boolean attached = instance != null && host.safeguards().isOn(DEAD_NEEDS_NO_PROCESSES);
      return new ObservedServer.Down(attached, instance == null ? disk.cleanEnd : Optional.empty());
    }
    if (!instance.isReady() || instance.isFrozen() || instance.isStopping()) {
      return new ObservedServer.Unresponsive(instance.isReady() ? "no answer" : "starting");
    }
    if (host.portState() != SimulatedHost.PortState.OPEN && connectedTo != instance.incarnation()) {
      return new ObservedServer.Unresponsive("no session");
    }
    connectedTo = instance.incarnation();
    return instance.isRecovering() ? standby(disk, instance) : primary(disk, instance);
  }

  private ObservedServer standby(SimulatedDataDirectory disk, SimulatedInstance instance) {
    boolean receiving =
        instance.recovery().receiver().isPresent()
            && (host.safeguards().isOn(DETACH_ENDS_WAL_RECEIVER) || disk.upstream.isPresent());
    Optional<Long> heard =
        instance
            .recovery()
            .receiver()
            .flatMap(SimulatedWalReceiver::heardAt)
            .map(at -> (host.clock().micros() - at) / 1000);
    // After a restart, a standby shows only what it has replayed. It may have acknowledged more, so
    // a choice by that position could pass over the only node that holds a commit.
    SimulatedWalRecord end = instance.recovery().seenEnd();
    return new ObservedServer.Standby(
        end.position(),
        end.lineage(),
        !receiving
            && !host.isLimitTooLow()
            && (instance.recovery().knowsItsEnd()
                || host.safeguards().isOff(REPLAY_BEFORE_COUNTING)),
        disk.upstream.or(() -> disk.archive.map(_ -> ObservedServer.Upstream.ARCHIVE)),
        receiving,
        heard,
        instance.recovery().replayed().lsn(),
        instance.recovery().replayed().marker(),
        instance.recovery().lacksWal(),
        disk.hold == SimulatedReplayBlockReason.DELAYED
            || disk.hold == SimulatedReplayBlockReason.DELAY_SUSPENDED);
  }

  private ObservedServer primary(SimulatedDataDirectory disk, SimulatedInstance instance) {
    Stream<Walsender> standbys =
        instance.links().stream()
            .filter(l -> !l.isSilent())
            .map(l -> walsender(l.name(), l.isStreaming(), upTo(disk, l.flushed())));
    Stream<Walsender> foreignStandbys =
        instance.sync().foreignStandbys().stream()
            .map(name -> walsender(name, true, disk.flushed.end()));
    List<Walsender> walsenders = Stream.concat(standbys, foreignStandbys).toList();
    return new ObservedServer.Primary(
        disk.flushed.lineage(),
        disk.flushed.lsn(),
        disk.names.text(),
        loaded,
        marker,
        walsenders,
        0,
        checkpointed,
        new Lsn(instance.oldestWal()),
        host.isDelayed());
  }

  private static Walsender walsender(String name, boolean streaming, long flushed) {
    Lsn end = new Lsn(flushed);
    return new Walsender(name, streaming, end, end, end);
  }

  /** Returns a standby's position without an incomplete last record. */
  private static long upTo(SimulatedDataDirectory disk, long claimed) {
    return claimed > disk.written.end() ? claimed : disk.flushed.upTo(claimed).end();
  }

  void drained(Position end) {
    drainedWalEnd = Optional.of(end);
    drainedIncarnation = incarnation;
  }

  void checkpointed(long number) {
    checkpointed = number;
  }

  /** Begins an attempt. The caller runs its parts one at a time. */
  public SimulatedEffectAttempt begin(LocalEffect effect) {
    LocalFacts _ = currentFacts();
    acting = true;
    isRewinding = effect instanceof LocalEffect.Rewind;
    return effects.attempt(effect);
  }

  /** Runs a whole attempt, while simulated time goes on. */
  @Override
  public boolean perform(LocalEffect effect) {
    SimulatedEffectAttempt attempt = begin(effect);
    while (true) {
      switch (attempt.advance()) {
        case DONE -> {
          return true;
        }
        case FAILED -> {
          return false;
        }
        case GOING -> host.clock().runUntil(host.clock().micros() + host.pace().step());
      }
    }
  }

  void ended(Optional<String> failure) {
    acting = false;
    trouble = failure.map(message -> new Trouble(Trouble.Kind.EFFECT_FAILED, message));
    hasRewindFailed = isRewinding && failure.isPresent();
  }

  Optional<SimulatedSyncStandbyNames> loadedNames() {
    return loadedNames;
  }

  boolean hasLoaded(long rule) {
    return loaded.filter(l -> l.rule() == rule).isPresent();
  }

  void loaded(long rule, SimulatedSyncStandbyNames names, SimulatedWalRecord barrier) {
    loaded = Optional.of(new Loaded(rule, barrier.lsn()));
    loadedNames = Optional.of(names);
  }

  void unproven() {
    loaded = Optional.empty();
    loadedNames = Optional.empty();
  }

  /** Whether the marker of this epoch still has to be written. */
  boolean wantsMarker(Epoch epoch) {
    return markerUnderWay.isBefore(epoch);
  }

  void markerUnderWay(Epoch epoch) {
    markerUnderWay = epoch;
  }

  void markerAcknowledged(Epoch epoch, long ofIncarnation) {
    if (ofIncarnation == incarnation && marker.isBefore(epoch)) {
      marker = epoch;
    }
  }

  private void forget(long next) {
    incarnation = next;
    loaded = Optional.empty();
    loadedNames = Optional.empty();
    marker = Epoch.NONE;
    markerUnderWay = Epoch.NONE;
    checkpointed = 0;
  }
}
