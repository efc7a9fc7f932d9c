package dev.primacy.simulation.postgres;

import dev.primacy.core.node.LocalEffect.Clone;
import dev.primacy.core.node.LocalEffect.Rewind;
import dev.primacy.simulation.postgres.SimulatedEffectAttempt.Outcome;
import dev.primacy.simulation.postgres.SimulatedEffectAttempt.Part;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Simulates how a node's data are replaced by a copy of another node's, by a clone or a rewind. */
final class SimulatedCopySteps {

  private final SimulatedHost host;

  SimulatedCopySteps(SimulatedHost host) {
    this.host = host;
  }

  List<Part> copy(Clone effect) {
    return List.of(
        () -> source(effect.source()).isPresent() ? Outcome.DONE : Outcome.FAILED,
        this::makeWay,
        () -> Outcome.DONE,
        () -> {
          Outcome copied = bring(effect.source(), effect.token());
          SimulatedDataDirectory copy = host.disk();
          if (copied == Outcome.DONE && copy != null) {
            source(effect.source())
                .ifPresent(from -> from.disk().cloneSlots.put(host.id(), copy.written.end()));
          }
          return copied;
        });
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
  List<Part> rewind(Rewind effect) {
    if (host.disk() == null && host.isHalfRewound()) {
      return List.of(
          () -> Outcome.DONE,
          () -> host.disk() == null ? bring(effect.source(), effect.token()) : Outcome.FAILED);
    }
    return List.of(
        () -> source(effect.source()).isPresent() ? Outcome.DONE : Outcome.FAILED,
        () ->
            onDisk(disk -> {
              if (host.isPrimary() || host.isStubborn()) {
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
    host.disk(copy);
    return Outcome.DONE;
  }

  private Optional<SimulatedInstance> source(String address) {
    return host.near()
        .at(address)
        .filter(h -> h != host && host.near().reaches(host, h) && host.near().reaches(h, host))
        .filter(h -> host.near().isPortOpen(h))
        .flatMap(SimulatedHost::running)
        .filter(i -> !i.isFrozen());
  }

  private Outcome onDisk(Function<SimulatedDataDirectory, Outcome> part) {
    SimulatedDataDirectory disk = host.disk();
    return disk == null ? Outcome.FAILED : part.apply(disk);
  }
}
