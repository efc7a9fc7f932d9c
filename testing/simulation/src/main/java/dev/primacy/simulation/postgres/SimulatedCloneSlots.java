package dev.primacy.simulation.postgres;

import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.slots.CloneSlotPlan;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The slots that a simulated host's clones and rewinds have on their sources. */
final class SimulatedCloneSlots implements Resource<CloneSlotPlan.Facts, CloneSlotPlan.Release> {

  private final SimulatedHost host;
  private CloneSlotPlan.Facts last = CloneSlotPlan.Facts.NONE;

  SimulatedCloneSlots(SimulatedHost host) {
    this.host = host;
  }

  /** Replaces the slots of earlier attempts by one on this source. */
  void reserve(String source) {
    List.copyOf(host.cloneSlots.keySet()).forEach(old -> apply(new CloneSlotPlan.Release(old)));
    String name = SlotNames.CLONE_PREFIX + host + "_" + host.clock().micros();
    host.cloneSlots.put(name, source);
    SimulatedSlots slots = host.connectTo(source).orElseThrow().disk().slots;
    slots.create(name, Optional.of(slots.redo()));
  }

  @Override
  public CloneSlotPlan.Facts read(Turn turn) {
    SortedMap<String, Lsn> ends = new TreeMap<>();
    host.cloneSlots.forEach((name, source) ->
        host.connectTo(source).ifPresent(server -> ends.put(name, server.sendable().lsn())));
    last = last.withRound(turn.facts().incarnation(), ends);
    return last;
  }

  @Override
  public void apply(CloneSlotPlan.Release change) {
    Optional.ofNullable(host.cloneSlots.get(change.slot()))
        .flatMap(host::connectTo)
        .ifPresent(source -> {
          source.disk().slots.dropIfUnread(change.slot());
          host.cloneSlots.remove(change.slot());
        });
  }
}
