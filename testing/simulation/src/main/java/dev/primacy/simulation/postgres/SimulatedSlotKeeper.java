package dev.primacy.simulation.postgres;

import dev.primacy.core.reconciliation.Gate;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.slots.CloneSlotPlan;
import dev.primacy.core.reconciliation.slots.OriginalSlots;
import dev.primacy.core.reconciliation.slots.SlotChange;
import dev.primacy.core.reconciliation.slots.SlotFacts;
import dev.primacy.core.reconciliation.slots.SlotGoal;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.reconciliation.slots.SlotPlan;
import dev.primacy.core.reconciliation.slots.SlotSituation;
import dev.primacy.core.reconciliation.slots.SlotTimers;
import dev.primacy.core.reconciliation.slots.StreamingSlotPlan;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.wal.Lsn;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads the facts of {@link SlotPlan} and {@link StreamingSlotPlan} from simulated servers, and
 * makes their changes. A real round runs in the background, so some changes here are made one turn
 * late.
 */
final class SimulatedSlotKeeper
    implements Resource<StreamingSlotPlan.Facts, StreamingSlotPlan.UseSlot> {

  private static final int MAX_SLOTS = 32;

  private final SimulatedHost host;
  private final Gate gate;
  private final String own;
  private Optional<List<String>> others = Optional.empty();
  private SlotSituation situation = SlotSituation.NONE;
  private boolean waitIsKnown;
  private Optional<Boolean> ownIsUsable = Optional.empty();
  private List<SlotChange> late = List.of();

  SimulatedSlotKeeper(SimulatedHost host, Gate gate) {
    this.host = host;
    this.gate = gate;
    this.own = SlotNames.forNode(host.id().name());
  }

  void setNodes(Set<String> nodes) {
    if (nodes.contains(host.id().name())) {
      others = Optional.of(SlotGoal.listOthers(host.id().name(), nodes));
    }
  }

  Optional<String> expectedSlot() {
    return others.map(_ -> own);
  }

  void addTo(ReconciliationRunner runner) {
    runner.addCheck(_ -> Schedule.EACH_TURN, this::followSituation);
    runner.addCheck(turn -> situation.schedule(turn, waitIsKnown), this::runRound);
    // No simulated source gives a standby leader a slot.
    runner.addCheck(
        turn -> situation.scheduleAtSource(turn), _ -> ownIsUsable = Optional.of(false));
    runner.add(new StreamingSlotPlan(), this);
    runner.add(new CloneSlotPlan(host.pace().segmentBytes()), new SimulatedCloneSlots(host));
  }

  private void followSituation(Turn turn) throws IOException {
    SlotSituation now = situation.withTurn(turn);
    if (now.equals(situation) && turn.answers()) {
      applyAll(late, host.running().orElseThrow());
    }
    late = List.of();
    situation = now;
    waitIsKnown &= SlotSituation.waitsForWal(turn);
  }

  private void runRound(Turn turn) throws IOException {
    waitIsKnown = SlotSituation.waitsForWal(turn);
    Optional<SimulatedInstance> primary =
        situation
            .findWayToOriginals()
            .flatMap(u ->
                host.connectTo(u.primaryAddress())
                    .filter(i -> i.isRecovering() == u.isStandbyLeader()));
    Optional<OriginalSlots> originals = primary.map(SimulatedSlotKeeper::readOriginals);
    Optional<OriginalSlots> ofUpstream = originals;
    if (situation.findCascade().isPresent()) {
      ofUpstream =
          situation
              .findCascade()
              .map(Upstream::address)
              .flatMap(host::connectTo)
              .filter(SimulatedInstance::isRecovering)
              .map(SimulatedSlotKeeper::readOriginals);
      if (originals.isPresent()) {
        applyAll(
            SlotPlan.planCascadeOnPrimary(originals.get(), Map.of(), own, turn.walEnd()),
            primary.orElseThrow());
      }
    }
    ownIsUsable = ofUpstream.map(slots -> slots.hasUsable(own));

    SimulatedInstance server = host.running().orElseThrow();
    SlotGoal goal =
        new SlotGoal(own, others, Map.of(), SlotTimers.NONE, situation.leads(), Optional.empty());
    List<SlotChange> changes =
        new SlotPlan(readFacts(server), originals, goal, turn.now(), host.safeguards()).changes();
    if (!changes.isEmpty() && host.random().chance(0.3)) {
      late = changes;
    } else {
      applyAll(changes, server);
    }
  }

  private static OriginalSlots readOriginals(SimulatedInstance server) {
    SimulatedSlots slots = server.disk().slots;
    return new OriginalSlots(slots.list(server.slotEnd()), slots.redo(), false, List.of());
  }

  private SlotFacts readFacts(SimulatedInstance server) {
    var values =
        new SlotFacts.ServerValues(
            server.isRecovering(),
            server.slotEnd(),
            "postgres",
            false,
            MAX_SLOTS,
            host.pace().segmentBytes(),
            host.walKept(),
            host.slotLimit(),
            Long.MAX_VALUE);
    List<SlotFacts.Sender> senders =
        server.links().stream()
            .map(l ->
                new SlotFacts.Sender(
                    l.pid(),
                    SlotNames.forNode(l.standby().host().id().name()),
                    Optional.of(new Lsn(l.flushed()))
                        .filter(Lsn.ZERO::isBefore)
                        .map(at -> l.standby().disk().flushed.upTo(at.value()).lsn()),
                    l.slot()))
            .toList();
    return new SlotFacts(
        values, server.disk().slots.list(server.slotEnd()), List.of(), senders, Lsn.ZERO);
  }

  private void applyAll(List<SlotChange> changes, SimulatedInstance server) throws IOException {
    for (SlotChange change : changes) {
      gate.run(change.kind(), () -> carryOut(change, server));
    }
  }

  private void carryOut(SlotChange change, SimulatedInstance server) {
    if (!(change instanceof SlotChange.Advance)) {
      host.trace().say(() -> "%s changes a slot on %s: %s".formatted(host, server.host(), change));
    }
    SimulatedSlots slots = server.disk().slots;
    switch (change) {
      case SlotChange.Create(String name, Optional<Lsn> position) -> slots.create(name, position);
      case SlotChange.Advance(String name, Lsn position) -> {
        if (slots.isUsable(name)
            && slots.findPosition(name).filter(position::isAfter).isPresent()) {
          slots.move(name, Collections.min(List.of(position, server.slotEnd())));
        }
      }
      case SlotChange.Reset(String name, Lsn position) -> {
        if (slots.isUsable(name)) {
          slots.move(name, position);
        }
      }
      case SlotChange.Drop(String name, _) -> slots.dropIfUnread(name);
      case SlotChange.Discard(String name) -> slots.dropIfUnread(name);
      case SlotChange.TerminateWalsender(int pid) -> server.endWalsender(pid);
      case SlotChange.DropForDiskSpace _, SlotChange.ForgetReplaced _, SlotChange.ForgetUsed _ ->
          throw new IllegalStateException(
              "no simulated disk fills, and no other tool has a slot: " + change);
    }
  }

  @Override
  public StreamingSlotPlan.Facts read(Turn turn) {
    Optional<Boolean> seen = ownIsUsable;
    ownIsUsable = Optional.empty();
    return new StreamingSlotPlan.Facts(
        host.running().orElseThrow().disk().slotName,
        seen.filter(usable -> usable).map(_ -> own),
        !seen.orElse(true) && SlotSituation.waitsForWal(turn),
        0);
  }

  @Override
  public void apply(StreamingSlotPlan.UseSlot change) {
    host.trace().say(() -> "%s sets %s".formatted(host, change));
    SimulatedInstance server = host.running().orElseThrow();
    server.disk().slotName = change.name();
    server.reload();
  }
}
