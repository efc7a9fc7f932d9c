package dev.primacy.simulation.postgres;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.DELETE_STALE_HISTORY_FILES;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.DETACH_ENDS_WAL_RECEIVER;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.MARKER_NEEDS_ACKNOWLEDGEMENT;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.PROVE_RULE_LOADED;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.SENTINEL_RULE_ON_STANDBY;
import static dev.primacy.simulation.safeguard.SimulatedSafeguard.START_AS_STANDBY;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Checkpoint;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.StopCleanly;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.postgres.SimulatedEffectAttempt.Outcome;
import dev.primacy.simulation.postgres.SimulatedEffectAttempt.Part;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Splits each action of a simulated agent on its server into parts that run one by one. */
final class SimulatedEffectSteps {

  private final SimulatedHost host;
  private final SimulatedServer server;

  SimulatedEffectSteps(SimulatedHost host, SimulatedServer server) {
    this.host = host;
    this.server = server;
  }

  SimulatedEffectAttempt attempt(LocalEffect effect) {
    String name = effect.getClass().getSimpleName();
    List<Part> parts =
        switch (effect) {
          case CreateDatabaseCluster(long token) -> bootstrap(token);
          case StartDetached _ -> startDetached();
          case Stop _ -> stop();
          case StopCleanly _ -> stopCleanly();
          case LocalEffect.Drain(var terms) -> drain(terms);
          case Checkpoint(long number, _) -> checkpoint(number);
          case Detach _ -> detach();
          case Attach e -> attach(e);
          case Promote e -> promote(e).stream().map(this::withoutTimeout).toList();
          case LoadRule e -> loadRule(e.number(), SimulatedSyncStandbyNames.of(e.rule()));
          case LocalEffect.TakeOver e -> takeOver(e);
          case LocalEffect.LetGo(boolean asPrimary, _) -> letGo(asPrimary);
          case LocalEffect.OpenDrill _ ->
              throw new IllegalStateException("no simulated operator begins the drill of a site");
          case WriteMarker e -> writeMarker(e);
          case Rewind e -> rewind(e);
          case Clone e -> copy(e);
        };
    Runnable onCancel = effect instanceof Promote ? host::killServer : () -> {};
    // A real agent, too, waits much longer for a reload during a promotion.
    int polls = host.pace().polls() * (effect instanceof Promote ? 10 : 1);
    return new SimulatedEffectAttempt(name, server, parts, polls, onCancel);
  }

  private List<Part> bootstrap(long token) {
    return List.of(
        () -> {
          if (host.instance() != null) {
            return Outcome.DONE;
          }
          SimulatedDataDirectory disk = host.disk();
          if (disk == null) {
            disk =
                new SimulatedDataDirectory(
                    host.random().between(1, 1L << 40), SimulatedWalRecord.initial());
            disk.token = OptionalLong.of(token);
            disk.founding = true;
            host.disk(disk);
          }
          host.begin(false);
          return Outcome.DONE;
        },
        () -> until(host::isPrimary),
        () ->
            onDisk(disk -> {
              disk.standbySignal = true;
              disk.founding = false;
              return Outcome.DONE;
            }));
  }

  private List<Part> takeOver(LocalEffect.TakeOver effect) {
    return List.of(
        () ->
            on(
                _ ->
                    until(() ->
                        effect.upstream().map(primary -> source(primary).isPresent()).orElse(true)),
                effect.upstream().isPresent()),
        () ->
            onDisk(disk -> {
              disk.token = OptionalLong.of(effect.token());
              return Outcome.DONE;
            }));
  }

  private List<Part> letGo(boolean asPrimary) {
    return List.of(
        () ->
            onDisk(disk -> {
              disk.standbySignal &= !asPrimary;
              return Outcome.DONE;
            }),
        () ->
            onDisk(disk -> {
              disk.token = OptionalLong.empty();
              return Outcome.DONE;
            }));
  }

  private List<Part> startDetached() {
    return List.of(
        () ->
            onDisk(disk -> {
              if (host.instance() != null) {
                return Outcome.DONE;
              }
              // PostgreSQL follows the newest history file, and does not start if its WAL does not
              // fit.
              if (host.safeguards().isOn(DELETE_STALE_HISTORY_FILES)) {
                disk.histories.tailMap(disk.written.timeline().number(), false).clear();
                disk.next = Optional.empty();
              }
              disk.slotName = "";
              disk.upstream = Optional.empty();
              disk.archive = Optional.empty();
              // As a primary, it would show commits that no standby has. The sentinel keeps it from
              // acknowledging any if it is promoted by hand.
              if (host.safeguards().isOn(START_AS_STANDBY) || !disk.wasPrimary) {
                disk.standbySignal = true;
                disk.names =
                    host.safeguards().isOn(SENTINEL_RULE_ON_STANDBY)
                        ? SimulatedSyncStandbyNames.SENTINEL
                        : disk.names;
              } else {
                disk.standbySignal = false;
              }
              return Outcome.DONE;
            }),
        () ->
            onDisk(disk -> {
              if (host.instance() != null) {
                return Outcome.DONE;
              }
              if (!disk.canStart()) {
                return Outcome.FAILED;
              }
              host.begin(disk.standbySignal);
              return Outcome.DONE;
            }),
        () -> until(() -> host.isRunning() || host.instance() == null));
  }

  private List<Part> stop() {
    return List.of(() -> {
      if (host.survivesSignals()) {
        return Outcome.WAIT;
      }
      host.killServer();
      return Outcome.DONE;
    });
  }

  /** Only begins the shutdown. Later observations notice its end. */
  private List<Part> stopCleanly() {
    return List.of(() -> {
      server.shutdown().requestFastShutdown();
      return Outcome.DONE;
    });
  }

  /** A drain that cannot go on becomes a fast shutdown. */
  private List<Part> drain(DrainTerms terms) {
    Optional<SimulatedInstance> primary =
        host.running().filter(i -> !i.isRecovering() && !i.isFrozen() && !i.isStopping());
    if (primary.isEmpty() || (terms.onlyIfBusy() && !primary.get().isBusy())) {
      return stopCleanly();
    }
    server.shutdown().onDrainBegun(primary.get());
    return List.of(new SimulatedDrain(primary.get(), server, terms.target()));
  }

  private List<Part> checkpoint(long number) {
    return List.of(() -> {
      server.checkpointed(number);
      return Outcome.DONE;
    });
  }

  /**
   * A reload ends the WAL receiver only when replay next waits for WAL. While replay is held, the
   * receiver would go on acknowledging commits. So it is ended directly.
   */
  private List<Part> detach() {
    return List.of(
        () ->
            onDisk(disk -> {
              disk.upstream = Optional.empty();
              disk.archive = Optional.empty();
              host.running().filter(i -> !i.isFrozen()).ifPresent(SimulatedInstance::reload);
              return Outcome.DONE;
            }),
        () ->
            onStandby(standby -> {
              if (host.safeguards().isOn(DETACH_ENDS_WAL_RECEIVER)) {
                standby.recovery().endReceiver();
              }
              return Outcome.DONE;
            }),
        () ->
            until(() ->
                host.safeguards().isOff(DETACH_ENDS_WAL_RECEIVER)
                    || host.running().filter(i -> i.recovery().receiver().isPresent()).isEmpty()));
  }

  private List<Part> attach(Attach effect) {
    return List.of(
        () ->
            onDisk(disk -> {
              disk.token = OptionalLong.of(effect.token());
              return Outcome.DONE;
            }),
        () ->
            onStandby(standby -> {
              standby.disk().upstream = Optional.of(effect.upstream());
              effect
                  .upstream()
                  .chooseSlot(server.slots().expectedSlot())
                  .ifPresent(name -> standby.disk().slotName = name);
              standby.disk().archive = Optional.empty();
              standby.reload();
              return Outcome.DONE;
            }));
  }

  private List<Part> promote(Promote effect) {
    SimulatedSyncStandbyNames names = SimulatedSyncStandbyNames.of(effect.rule());
    if (host.running().filter(i -> isPromoted(i, effect.timeline())).isPresent()) {
      return List.of();
    }
    return List.of(
        () ->
            onStandby(standby -> {
              SimulatedDataDirectory disk = standby.disk();
              if (disk.upstream.isPresent()
                  || disk.archive.isPresent()
                  || !disk.written.timeline().isBelow(effect.timeline())
                  || standby.recovery().receiver().isPresent()
                  || disk.histories.containsKey(effect.timeline().number())) {
                return Outcome.FAILED;
              }
              disk.next = Optional.of(effect.timeline());
              writeNeutralHistories(disk, effect);
              return Outcome.DONE;
            }),
        () ->
            onStandby(standby -> {
              standby.disk().names = names;
              standby.reload();
              return Outcome.DONE;
            }),
        () ->
            onStandby(standby ->
                standby.sync().isDefined() == !names.asksNobody() ? Outcome.DONE : Outcome.WAIT),
        () ->
            onStandby(standby -> {
              standby.recovery().endReaders();
              standby.promote();
              return Outcome.DONE;
            }),
        () ->
            host.running().filter(i -> i.isRecovering() && i.isPromoting()).isPresent()
                ? Outcome.WAIT_WITHOUT_TIMEOUT
                : Outcome.DONE,
        () ->
            onPrimary(primary -> {
              primary.disk().standbySignal = true;
              // The rule was read back before the promotion, and every present walsender started
              // after it.
              server.loaded(effect.number(), names, primary.disk().flushed);
              return Outcome.DONE;
            }));
  }

  /** Lets a part wait for a server that lives, but does not answer. */
  private Part withoutTimeout(Part part) {
    return () -> host.isFrozen() ? Outcome.WAIT_WITHOUT_TIMEOUT : part.run();
  }

  private static boolean isPromoted(SimulatedInstance instance, Timeline timeline) {
    return !instance.isRecovering() && instance.newestTimeline().equals(timeline);
  }

  /** PostgreSQL takes the first number without a history file. */
  private static void writeNeutralHistories(SimulatedDataDirectory disk, Promote effect) {
    for (OrderedTimeline skipped : effect.skipped()) {
      disk.histories.putIfAbsent(
          skipped.timeline().number(),
          new SimulatedDataDirectory.HistoryFile(null, Optional.of(skipped)));
    }
    for (int t = disk.written.timeline().number() + 1; t < effect.timeline().number(); t++) {
      disk.histories.putIfAbsent(t, new SimulatedDataDirectory.HistoryFile(null, Optional.empty()));
    }
  }

  private List<Part> loadRule(long number, SimulatedSyncStandbyNames names) {
    if (server.hasLoaded(number) && server.loadedNames().filter(names::equals).isPresent()) {
      return List.of();
    }
    // No view shows which W a walsender uses. Only a walsender that started after the reload is
    // certain to use the new one.
    boolean replace =
        names.required() > 1
            && server.loadedNames().filter(known -> !isHigherNumber(known, names)).isEmpty();
    // While any process uses the old rule, it can acknowledge commits beyond the barrier.
    boolean prove = host.safeguards().isOn(PROVE_RULE_LOADED);
    return List.of(
        () ->
            onPrimary(primary -> {
              server.unproven();
              // The agent that promoted this server may have died before it restored this file.
              primary.disk().standbySignal = true;
              primary.disk().names = names;
              primary.reload();
              return Outcome.DONE;
            }),
        () ->
            onPrimary(primary -> {
              if (prove && replace) {
                primary.endWalsenders();
              }
              if (prove && !primary.sync().isDefined()) {
                // Simulates a CHECKPOINT: the checkpointer reads its configuration first.
                primary.sync().load(names);
              }
              return Outcome.DONE;
            }),
        () ->
            onPrimary(primary -> !prove || isLoaded(primary, names) ? Outcome.DONE : Outcome.WAIT),
        () ->
            onPrimary(primary -> {
              server.loaded(number, names, primary.disk().flushed);
              primary.commit(new SimulatedWalRecord.Payload.Noise(), () -> {});
              return Outcome.DONE;
            }));
  }

  /** Whether W rises. After W = 0, no walsender can still use an old number. */
  private static boolean isHigherNumber(
      SimulatedSyncStandbyNames known, SimulatedSyncStandbyNames next) {
    return !known.asksNobody() && !next.asksNobody() && known.required() < next.required();
  }

  private static boolean isLoaded(SimulatedInstance primary, SimulatedSyncStandbyNames names) {
    return primary.sync().isDefined() == !names.asksNobody()
        && primary.links().stream()
            .allMatch(l -> l.loaded().names(l.name()) == names.names(l.name()));
  }

  /** The marker is the barrier of the epoch's first rule, so a local commit is not enough. */
  private List<Part> writeMarker(WriteMarker effect) {
    return List.of(() ->
        onPrimary(primary -> {
          if (server.wantsMarker(effect.epoch())) {
            server.markerUnderWay(effect.epoch());
            long incarnation = primary.incarnation();
            primary.commit(
                new SimulatedWalRecord.Payload.Marker(effect.epoch()),
                () -> server.markerAcknowledged(effect.epoch(), incarnation));
            if (host.safeguards().isOff(MARKER_NEEDS_ACKNOWLEDGEMENT)) {
              server.markerAcknowledged(effect.epoch(), incarnation);
            }
          }
          return Outcome.DONE;
        }));
  }

  private List<Part> copy(Clone effect) {
    return List.of(
        () -> source(effect.source()).isPresent() ? Outcome.DONE : Outcome.FAILED,
        this::makeWay,
        () -> Outcome.DONE,
        () -> bring(effect.source(), effect.token()));
  }

  /** Deletes the data of an interrupted bootstrap. It contains no acknowledged commit. */
  private Outcome makeWay() {
    SimulatedDataDirectory disk = host.disk();
    if (disk != null && disk.founding) {
      host.killServer();
    }
    return Outcome.DONE;
  }

  /**
   * The data directory is moved aside while it is rewound. Only a complete rewind puts it back,
   * because no server can use the data of an interrupted one.
   */
  private List<Part> rewind(Rewind effect) {
    if (host.disk() == null && host.isHalfRewound()) {
      return List.of(
          () -> Outcome.DONE,
          () -> host.disk() == null ? bring(effect.source(), effect.token()) : Outcome.FAILED);
    }
    return List.of(
        () -> source(effect.source()).isPresent() ? Outcome.DONE : Outcome.FAILED,
        () ->
            onDisk(disk -> {
              // A standby must replay all its WAL before it can be rewound.
              if (host.isPrimary()
                  || host.survivesSignals()
                  || host.running().filter(i -> i.recovery().awaitsDelay()).isPresent()) {
                return Outcome.FAILED;
              }
              host.killServer();
              return Outcome.DONE;
            }),
        () ->
            onDisk(disk -> {
              if (host.instance() != null) {
                return Outcome.FAILED;
              }
              host.moveDiskAside();
              return Outcome.DONE;
            }),
        () -> Outcome.DONE,
        () -> host.disk() == null ? bring(effect.source(), effect.token()) : Outcome.FAILED);
  }

  /** Copies everything from the source, and adapts the copy to this host. */
  private Outcome bring(String from, long token) {
    Optional<SimulatedDataDirectory> source = source(from).map(SimulatedInstance::disk);
    if (host.instance() != null || source.isEmpty()) {
      return Outcome.FAILED;
    }
    SimulatedDataDirectory copy = source.get().copy();
    copy.token = OptionalLong.of(token);
    copy.upstream = Optional.empty();
    copy.archive = Optional.empty();
    copy.names = SimulatedSyncStandbyNames.SENTINEL;
    copy.standbySignal = true;
    copy.wasPrimary = false;
    copy.hold = SimulatedReplayBlockReason.NONE;
    host.disk(copy);
    new SimulatedCloneSlots(host).reserve(from);
    return Outcome.DONE;
  }

  private Optional<SimulatedInstance> source(String address) {
    return host.connectTo(address);
  }

  private static Outcome until(BooleanSupplier condition) {
    return condition.getAsBoolean() ? Outcome.DONE : Outcome.WAIT;
  }

  private Outcome onDisk(Function<SimulatedDataDirectory, Outcome> part) {
    SimulatedDataDirectory disk = host.disk();
    return disk == null ? Outcome.FAILED : part.apply(disk);
  }

  private Outcome onStandby(Function<SimulatedInstance, Outcome> part) {
    return on(part, true);
  }

  private Outcome onPrimary(Function<SimulatedInstance, Outcome> part) {
    return on(part, false);
  }

  private Outcome on(Function<SimulatedInstance, Outcome> part, boolean recovering) {
    Optional<SimulatedInstance> instance =
        host.running().filter(i -> i.isRecovering() == recovering).filter(i -> !i.isFrozen());
    return instance.map(part).orElse(Outcome.FAILED);
  }
}
