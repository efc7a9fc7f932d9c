package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.reconciliation.slots.SlotChange.Advance;
import dev.primacy.core.reconciliation.slots.SlotChange.Create;
import dev.primacy.core.reconciliation.slots.SlotChange.Discard;
import dev.primacy.core.reconciliation.slots.SlotChange.Drop;
import dev.primacy.core.reconciliation.slots.SlotChange.DropForDiskSpace;
import dev.primacy.core.reconciliation.slots.SlotChange.ForgetReplaced;
import dev.primacy.core.reconciliation.slots.SlotChange.ForgetUsed;
import dev.primacy.core.reconciliation.slots.SlotChange.Reset;
import dev.primacy.core.reconciliation.slots.SlotChange.TerminateWalsender;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Decides how physical slots must change, without any I/O. The gate may refuse any change, so none
 * relies on an earlier one: a dropped slot is created again by the next plan.
 */
public final class SlotPlan {

  private static final String NO_SUCH_NODE = "no other node has that name";
  private static final String REPLACED = "its node uses Primacy's slot since primacy adopt";

  private final SlotFacts facts;
  private final SlotFacts.ServerValues server;
  private final SlotGoal goal;
  private final MonoTime now;
  private final Safeguards safeguards;
  private final List<SlotChange> changes = new ArrayList<>();
  private final List<String> withoutRoom = new ArrayList<>();

  /**
   * Plans the changes on this node's server.
   *
   * @param primary the primary's slots, if this server is a standby and could read them
   */
  public SlotPlan(
      SlotFacts facts,
      Optional<OriginalSlots> primary,
      SlotGoal goal,
      MonoTime now,
      Safeguards safeguards) {
    this.facts = facts;
    this.server = facts.server();
    this.goal = goal;
    this.now = now;
    this.safeguards = safeguards;
    for (Slot slot : facts.slots()) {
      if (slot.lost() && slot.name().startsWith(SlotNames.CLONE_PREFIX)) {
        drop(slot, "its clone has needed too much WAL, or has ended with its host");
      }
    }
    if (goal.leads()) {
      planPrimary();
      planStandbyLeader();
    } else if (server.inRecovery()) {
      primary.ifPresent(this::planStandby);
    } else {
      planPrimary();
      // Releases the rows that the other site's abandoned slot holds, so that a lost site does not
      // hold back vacuum here.
      goal.ofOtherSite()
          .filter(name -> goal.timers().isAbandoned(name, now))
          .flatMap(facts::find)
          .filter(Slot::isForeign)
          .ifPresent(slot -> move(slot, slot.position().orElse(Lsn.ZERO)));
    }
  }

  public List<SlotChange> changes() {
    return changes;
  }

  /** Returns the slots that cannot be created because of {@code max_replication_slots}. */
  public List<String> withoutRoom() {
    return withoutRoom;
  }

  /**
   * Drops the slots that keep more WAL than the disk allows, if Primacy has made them or they serve
   * the other site. A lower {@code max_slot_wal_keep_size} would also invalidate the slots of other
   * programs.
   */
  public static List<DropForDiskSpace> planDiskProtection(SlotFacts facts, SourceSettings source) {
    return facts.slots().stream()
        .filter(slot ->
            facts.isMadeByPrimacy(slot)
                || (source.isConfigured() && slot.name().equals(source.slot())))
        .filter(slot -> slot.keptBytes() > facts.server().diskBytes())
        .map(slot -> new DropForDiskSpace(slot.name(), slot.keptBytes()))
        .toList();
  }

  /** Plans a standby's changes on its primary. Only the standby knows which slot it has used. */
  public static List<SlotChange> planOnPrimary(
      OriginalSlots primary, Map<String, String> successors) {
    return successors.entrySet().stream()
        .filter(old ->
            isStreaming(primary.find(old.getValue())) && primary.find(old.getKey()).isPresent())
        .<SlotChange>map(old -> new Drop(old.getKey(), REPLACED))
        .toList();
  }

  /**
   * Plans a cascading standby's changes on the primary. Its slot there follows the end of its WAL,
   * so the primary keeps what the node would need without its upstream.
   */
  public static List<SlotChange> planCascadeOnPrimary(
      OriginalSlots primary, Map<String, String> successors, String own, Lsn end) {
    List<SlotChange> changes = new ArrayList<>();
    Optional<Lsn> position = primary.find(own).flatMap(Slot::position);
    if (primary.hasUsable(own) && !position.equals(Optional.of(end))) {
      // A reset goes no further than the primary's checkpoint. Unlike an advance, it could
      // otherwise put the slot beyond the primary's WAL.
      changes.add(
          position.filter(end::isAfter).isPresent()
              ? new Advance(own, end)
              : new Reset(own, min(end, primary.checkpoint())));
    }
    successors.forEach((old, successor) -> {
      if (successor.equals(own) && position.isPresent()) {
        changes.add(new Drop(old, REPLACED));
      }
    });
    return changes;
  }

  /** Plans a cascading standby's changes on the standby that it streams from. */
  public static List<SlotChange> planCascadeOnUpstream(
      OriginalSlots upstream, Optional<String> used, String own) {
    if (used.isEmpty() || !isStreaming(upstream.find(own))) {
      return List.of();
    }
    return List.of(
        upstream.find(used.get()).isPresent() ? new Drop(used.get(), REPLACED) : new ForgetUsed());
  }

  private void planPrimary() {
    facts.slots().stream().filter(Slot::isOwn).forEach(this::planOwnSlot);
    if (server.archives()) {
      Lsn oldest = facts.oldestWal();
      create(SlotNames.ARCHIVE, Optional.of(oldest.equals(Lsn.ZERO) ? server.end() : oldest));
    }
    for (String name : goal.others().orElse(List.of())) {
      if (!goal.timers().isPostponed(name, now)) {
        // The slot gets no position until its node streams through it. Logical consumers would
        // take a position as proof that the node holds the WAL up to there.
        create(name, Optional.empty());
      }
    }
    dropReplaced(
        (_, successor) -> successor.equals(goal.own()) || isStreaming(facts.find(successor)));
  }

  /**
   * Keeps the other site's slot ready for a move, and drops what this site's last primary has left.
   */
  private void planStandbyLeader() {
    goal.ofOtherSite().ifPresent(name -> create(name, Optional.of(server.end())));
    for (Slot slot :
        facts.slots().stream().filter(one -> one.isForeign() && facts.isCopy(one)).toList()) {
      if (goal.ofOtherSite().equals(Optional.of(slot.name())) && !slot.lost()) {
        move(slot, server.end());
      } else if (slot.lost() || slot.keptBytes() > server.usualBytes()) {
        drop(slot, "this site has no primary, and no program reads the slot");
      }
    }
  }

  private void planOwnSlot(Slot slot) {
    boolean ofNode = SlotNames.isOfNode(slot.name());
    if (ofNode && goal.others().filter(all -> !all.contains(slot.name())).isPresent()) {
      drop(slot, NO_SUCH_NODE);
    } else if (!ofNode && !server.archives()) {
      drop(slot, "archive_mode is off");
    } else if (slot.lost() || (!ofNode && slot.position().isEmpty())) {
      drop(slot, "PostgreSQL keeps no more WAL for it; it is created again");
    } else if (goal.timers().isAbandoned(slot.name(), now)) {
      move(slot, slot.position().orElse(Lsn.ZERO));
    } else {
      followStandby(slot);
    }
  }

  /**
   * Moves a slot along while its standby streams without it, and terminates the walsender that a
   * lost connection has left on it.
   */
  private void followStandby(Slot slot) {
    List<SlotFacts.Sender> ofNode =
        facts.senders().stream().filter(sender -> sender.ownSlot().equals(slot.name())).toList();
    if (!ofNode.isEmpty()
        && ofNode.getLast().heldSlot().isEmpty()
        && ofNode.getLast().flushed().isPresent()) {
      ofNode.stream()
          .filter(old -> old.heldSlot().equals(slot.name()))
          .forEach(old -> changes.add(new TerminateWalsender(old.pid())));
      move(slot, ofNode.getLast().flushed().get());
    }
  }

  /** Gives a standby the slots that it would need as a primary. */
  private void planStandby(OriginalSlots primary) {
    // The most important ones come first, because there may not be room for all.
    Set<String> wanted = new LinkedHashSet<>();
    primary.find(SlotNames.ARCHIVE).ifPresent(slot -> wanted.add(slot.name()));
    wanted.addAll(goal.others().orElseGet(() -> listNodeSlots(primary)));
    wanted.remove(goal.own());
    primary.slots().stream().filter(Slot::isForeign).forEach(slot -> wanted.add(slot.name()));
    for (Slot copy : facts.slots().stream().filter(facts::isCopy).toList()) {
      Optional<Lsn> position = findPosition(primary, copy.name());
      // A copy is moved even if it is to be dropped. If the gate refuses the drop, a copy that
      // stood still would fill the disk.
      position.or(copy::position).ifPresent(to -> move(copy, to));
      if (wanted.contains(copy.name())) {
        // A lost copy is replaced only if the original is within this node's limit for kept WAL.
        // The primary's limit may be higher, and a new copy would then be lost at once.
        if (copy.lost()
            ? position.filter(server::isBeyondLimit).isEmpty()
            : copy.position().isPresent() && position.isEmpty()) {
          changes.add(new Discard(copy.name()));
        }
      } else if (SlotNames.isOfNode(copy.name())) {
        drop(copy, NO_SUCH_NODE);
      } else if (copy.isOwn() ? !primary.archives() : primary.hasDropped(copy.name())) {
        drop(copy, "the primary no longer has it");
      }
    }
    wanted.forEach(name -> create(name, findPosition(primary, name)));
    dropReplaced((old, _) -> primary.find(old).isEmpty());
  }

  private List<String> listNodeSlots(OriginalSlots primary) {
    return Stream.concat(primary.slots().stream(), facts.slots().stream())
        .filter(slot -> slot.isOwn() && SlotNames.isOfNode(slot.name()))
        .map(Slot::name)
        .toList();
  }

  /**
   * Returns where a standby's copy of this slot should stand. The primary has no slot for itself,
   * so that copy stands at the primary's last checkpoint: after a failover, the old primary needs
   * the WAL from there on.
   */
  private Optional<Lsn> findPosition(OriginalSlots primary, String name) {
    // A copy that ran ahead of its original would keep nothing for an absent node.
    Optional<Slot> original = primary.find(name);
    if (original.isPresent() && safeguards.isOn(Safeguard.SLOT_COPY_FOLLOWS_ORIGINAL)) {
      return original.get().position();
    }
    return SlotNames.isOfNode(name) ? Optional.of(primary.checkpoint()) : Optional.empty();
  }

  private void dropReplaced(BiPredicate<String, String> isObsolete) {
    goal.successors()
        .forEach((old, successor) -> {
          if (isObsolete.test(old, successor)) {
            Optional<Slot> slot = facts.find(old).filter(Slot::isForeign);
            slot.ifPresentOrElse(
                s -> drop(s, REPLACED), () -> changes.add(new ForgetReplaced(old)));
          }
        });
  }

  /** Plans a missing slot, but leaves the last free slot for a clone or a base backup. */
  private void create(String name, Optional<Lsn> position) {
    if (facts.find(name).isPresent() || position.filter(server::isBeyondDisk).isPresent()) {
      return;
    }
    long planned = changes.stream().filter(Create.class::isInstance).count();
    if (facts.slots().size() + planned + 1 < server.maxSlots()) {
      changes.add(new Create(name, position.map(wanted -> min(wanted, server.end()))));
    } else {
      withoutRoom.add(name);
    }
  }

  /**
   * Moves a slot, but not beyond this server's WAL, so that no slot lies beyond the fork after a
   * promotion.
   */
  private void move(Slot slot, Lsn wanted) {
    Lsn position = min(wanted, server.end());
    if (slot.active() || slot.lost() || server.isBeyondDisk(position)) {
      return;
    }
    if (slot.position().filter(position::isAfter).isPresent()) {
      changes.add(new Advance(slot.name(), position));
    }
    if (slot.holdsRows() || slot.position().map(position::isBefore).orElse(true)) {
      changes.add(new Reset(slot.name(), position));
    }
  }

  private void drop(Slot slot, String reason) {
    if (!slot.active()) {
      changes.add(new Drop(slot.name(), reason));
    }
  }

  private static boolean isStreaming(Optional<Slot> slot) {
    return slot.filter(Slot::active).flatMap(Slot::position).isPresent();
  }

  private static Lsn min(Lsn one, Lsn other) {
    return one.isAfter(other) ? other : one;
  }
}
