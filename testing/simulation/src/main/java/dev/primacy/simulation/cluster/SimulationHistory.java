package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The true course of a simulated run, which no simulated process can see. The invariants compare
 * the protocol's results with it.
 */
public final class SimulationHistory {

  /**
   * One choice of a primary, as recorded in the log.
   *
   * @param held commits that the chosen node held when it was chosen
   * @param at time of the choice, in microseconds
   * @param losses how often the node had lost its data before
   */
  public record Chosen(
      Epoch epoch,
      NodeId node,
      Timeline timeline,
      Position from,
      BitSet held,
      long at,
      long losses,
      boolean lossAccepted) {}

  /** A commit that was acknowledged without waiting for a standby. */
  public record Unasked(long number, long at) {}

  private final List<Chosen> choices = new ArrayList<>();
  private final BitSet acknowledged = new BitSet();
  private final BitSet read = new BitSet();
  // Unlike the other sets, this one forgets nothing.
  private final BitSet everAcknowledged = new BitSet();
  // Commits that were lost with an operator's consent: in the whole run, and by the latest choice.
  private final BitSet lost = new BitSet();
  private final BitSet discarded = new BitSet();
  private BitSet lostAtChoice = new BitSet();
  private final SortedMap<Long, Position> positions = new TreeMap<>();
  private final SortedMap<Timeline, BitSet> unasked = new TreeMap<>();
  private final SortedMap<Timeline, List<Unasked>> loose = new TreeMap<>();
  private final SortedMap<NodeId, SimulatedWalRecord> opened = new TreeMap<>();
  private final SortedMap<Long, Long> writtenAt = new TreeMap<>();
  // For each epoch, by its latest record in the log: whether its primary may still use a durability
  // rule with W = 0.
  private final SortedMap<Epoch, Boolean> mayAskNobody = new TreeMap<>();

  public static BitSet commits(@Nullable SimulatedWalRecord wal) {
    BitSet found = new BitSet();
    for (SimulatedWalRecord r = wal; r != null; r = r.parent()) {
      if (r.content() instanceof SimulatedWalRecord.Payload.Commit(long number)) {
        found.set(Math.toIntExact(number));
      }
    }
    return found;
  }

  public void written(long number, long micros) {
    writtenAt.put(number, micros);
  }

  public long writtenAt(long number) {
    return writtenAt.getOrDefault(number, 0L);
  }

  void appended(World world, ReplicatedCommand command, ClusterState after) {
    after.primaryEpochs().forEach(r -> mayAskNobody.put(r.epoch(), mayAskNobody(after, r)));
    switch (command) {
      case ReplicatedCommand.Bootstrap(NodeId node) -> choices.add(founded(after.epoch(), node));
      case ReplicatedCommand.Choose c -> chosen(world, c.choice(), after.primaryEpochs().getLast());
      case ReplicatedCommand.Adopted _ -> adopted(world, after.primaryEpochs().getLast());
      case ReplicatedCommand.Confirm _ -> confirmed(after);
      case ReplicatedCommand.ActivateRule _ -> activated(after);
      case ReplicatedCommand.Register _,
          ReplicatedCommand.ChangeConfiguration _,
          ReplicatedCommand.UpdateSettings _,
          ReplicatedCommand.Bootstrapped _,
          ReplicatedCommand.BeginEpoch _,
          ReplicatedCommand.BeginForcedFailover _,
          ReplicatedCommand.MeasureLoss _,
          ReplicatedCommand.PrepareSwitchover _,
          ReplicatedCommand.CancelSwitchover _,
          ReplicatedCommand.StopPrimary _,
          ReplicatedCommand.BeginSwitchoverEpoch _,
          ReplicatedCommand.ChangeRule _,
          ReplicatedCommand.GrantSyncStandby _,
          ReplicatedCommand.OrderRebuild _,
          ReplicatedCommand.RemoveNode _,
          ReplicatedCommand.BeginPause _,
          ReplicatedCommand.ResumeNode _,
          ReplicatedCommand.BeginAdoption _,
          ReplicatedCommand.NodeAdopted _,
          ReplicatedCommand.Release _,
          ReplicatedCommand.SiteCommand _,
          ReplicatedCommand.ResumeCluster _,
          ReplicatedCommand.ResumeFailovers _ -> {}
    }
  }

  /** Removes the decisions of the lost log that no agent has received. They never take effect. */
  public void recovered(ClusterState record) {
    Epoch last =
        record.isStandbyCluster() ? record.epoch() : record.primaryEpochs().getLast().epoch();
    choices.removeIf(choice -> last.isBefore(choice.epoch()));
    mayAskNobody.keySet().removeIf(last::isBefore);
    record.primaryEpochs().forEach(r -> mayAskNobody.put(r.epoch(), mayAskNobody(record, r)));
  }

  private void adopted(World world, PrimaryEpoch first) {
    SimulatedHost host = world.host(first.primary());
    choices.add(
        new Chosen(
            first.epoch(),
            first.primary(),
            first.timeline(),
            first.start(),
            commits(host.wal().orElse(null)),
            world.clock().micros(),
            host.losses(),
            false));
  }

  /** An operator gives up all commits that these data lack, and lets them run without standbys. */
  public void discardAllBut(SimulatedWalRecord kept) {
    writtenAt.keySet().forEach(number -> discarded.set(Math.toIntExact(number)));
    discarded.or(acknowledged); // also those that another site has handed over
    discarded.andNot(commits(kept));
    acknowledged.andNot(discarded);
    read.andNot(discarded);
    unasked.clear();
    loose.clear();
    choices.clear();
    mayAskNobody.put(Epoch.NONE, true);
  }

  /**
   * Returns what a planned move must keep. That includes the last primary's asynchronous commits.
   */
  public BitSet listCommitsToHandOver(Timeline last) {
    BitSet all = allThatCounts();
    unasked(last).forEach(commit -> all.set(Math.toIntExact(commit.number())));
    return all;
  }

  /** Lets a promoted site answer for these commits, and no longer for its earlier ones. */
  public void takeOver(BitSet commits, SimulationHistory source) {
    acknowledged.clear();
    acknowledged.or(commits);
    read.clear();
    unasked.clear();
    positions.putAll(source.positions);
  }

  public BitSet everAcknowledged() {
    return everAcknowledged;
  }

  public BitSet discarded() {
    return discarded;
  }

  private static Chosen founded(Epoch epoch, NodeId node) {
    Position start = new Position(Timeline.FIRST, Lsn.ZERO);
    return new Chosen(epoch, node, Timeline.FIRST, start, new BitSet(), 0, 0, false);
  }

  /** A reinstated primary uses its older durability rules until it has loaded the new one. */
  private static boolean mayAskNobody(ClusterState state, PrimaryEpoch primaryEpoch) {
    return state.primaryEpochs().stream()
        .filter(r ->
            r.primary().equals(primaryEpoch.primary())
                && r.timeline().equals(primaryEpoch.timeline()))
        .flatMap(r -> r.rules().stream())
        .anyMatch(r -> r.rule().isAsync());
  }

  private void chosen(World world, PrimaryChoice choice, PrimaryEpoch primaryEpoch) {
    SimulatedHost host = world.host(choice.candidate());
    // The node can lose its data between its report and this entry of the log.
    BitSet held =
        Stream.concat(host.wal().stream(), host.lostWal().stream())
            .filter(
                w -> w.upTo(choice.position().lsn().value()).position().equals(choice.position()))
            .findFirst()
            .map(SimulationHistory::commits)
            .orElseGet(this::allThatWasAcknowledged);
    choices.add(
        new Chosen(
            primaryEpoch.epoch(),
            primaryEpoch.primary(),
            primaryEpoch.timeline(),
            choice.position(),
            held,
            world.clock().micros(),
            world.host(primaryEpoch.primary()).losses(),
            isLossAccepted(choice)));
    recordLoss(choice, held);
  }

  /** Excludes the commits whose loss an operator accepted from all later checks. */
  private void recordLoss(PrimaryChoice choice, BitSet held) {
    lostAtChoice = new BitSet();
    if (isLossAccepted(choice)) {
      lostAtChoice = allThatCounts();
      lostAtChoice.andNot(held);
      lost.or(lostAtChoice);
      acknowledged.andNot(lostAtChoice);
      read.andNot(lostAtChoice);
    }
  }

  private static boolean isLossAccepted(PrimaryChoice choice) {
    return choice.completeness().stream().anyMatch(c -> c instanceof Completeness.LossAccepted);
  }

  public BitSet lostAtChoice() {
    return lostAtChoice;
  }

  public Position positionOf(int number) {
    Position at = positions.get((long) number);
    if (at == null) {
      throw new IllegalStateException("nobody has seen commit " + number);
    }
    return at;
  }

  /** Returns how many lost bytes were on {@code timeline} beyond {@code kept}. */
  public long lostBeyond(Timeline timeline, Lsn kept) {
    return lost.stream()
            .mapToObj(this::positionOf)
            .filter(p -> p.timeline().equals(timeline) && p.lsn().isAfter(kept))
            .count()
        * SimulatedWalRecord.BYTES;
  }

  private BitSet visible(SimulatedWalRecord wal) {
    for (SimulatedWalRecord r = wal; r != null; r = r.parent()) {
      if (r.content() instanceof SimulatedWalRecord.Payload.Commit(long number)) {
        positions.put(number, r.position());
      }
    }
    return commits(wal);
  }

  /** This is assumed as the chosen node's content if the true content is no longer known. */
  private BitSet allThatWasAcknowledged() {
    BitSet all = allThatCounts();
    unasked.values().forEach(all::or);
    return all;
  }

  /** All commits that must not be lost. */
  private BitSet allThatCounts() {
    BitSet all = (BitSet) acknowledged.clone();
    all.or(read);
    return all;
  }

  /** A reader on the confirmed primary sees all commits that were there when it opened. */
  private void confirmed(ClusterState after) {
    PrimaryEpoch primaryEpoch = after.primaryEpochs().getLast();
    boolean asks = primaryEpoch.rules().stream().noneMatch(r -> r.rule().isAsync());
    SimulatedWalRecord seen = opened.get(primaryEpoch.primary());
    if (asks && seen != null && seen.timeline().equals(primaryEpoch.timeline())) {
      read.or(visible(seen));
    }
  }

  /**
   * When the barrier is reached, commits acknowledged without a standby are as safe as all others.
   */
  private void activated(ClusterState after) {
    PrimaryEpoch primaryEpoch = after.primaryEpochs().getLast();
    boolean asks = primaryEpoch.rules().stream().noneMatch(r -> r.rule().isAsync());
    BitSet before = unasked.remove(primaryEpoch.timeline());
    if (asks && before != null) {
      acknowledged.or(before);
    }
  }

  public void opened(SimulatedHost host, SimulatedWalRecord visible, ClusterState state) {
    opened.put(host.id(), visible);
    // Clients that were sent to the confirmed primary keep reading there, whatever happened to it
    // meanwhile.
    state
        .lastConfirmedEpoch()
        .filter(r -> r.primary().equals(host.id()) && r.timeline().equals(visible.timeline()))
        .filter(r -> r.rules().stream().noneMatch(l -> l.rule().isAsync()))
        .ifPresent(_ -> read.or(visible(visible)));
  }

  /** Records an acknowledged commit. Returns whether the guarantee for W >= 1 holds for it. */
  public boolean acknowledged(
      SimulatedHost host, SimulatedWalRecord record, long number, boolean asked, long at) {
    boolean promised = asked || !mayGoUnasked(host.id(), record);
    positions.put(number, record.position());
    everAcknowledged.set(Math.toIntExact(number));
    if (isDiscarded(host.id(), record, number)) {
      lost.set(Math.toIntExact(number));
      return false;
    }
    if (promised) {
      acknowledged.set(Math.toIntExact(number));
    } else {
      loose.computeIfAbsent(record.timeline(), _ -> new ArrayList<>()).add(new Unasked(number, at));
      unasked.computeIfAbsent(record.timeline(), _ -> new BitSet()).set(Math.toIntExact(number));
    }
    return promised;
  }

  /**
   * Whether an operator had accepted the loss of this commit before its old primary acknowledged
   * it.
   */
  private boolean isDiscarded(NodeId node, SimulatedWalRecord record, long number) {
    Epoch own = lastPrimaryEpoch(node, record).map(Chosen::epoch).orElse(Epoch.NONE);
    return choices.stream()
        .filter(later -> later.lossAccepted() && own.isBefore(later.epoch()))
        .filter(later -> writtenAt(number) <= later.at())
        .anyMatch(later -> !later.held().get(Math.toIntExact(number)));
  }

  private boolean mayGoUnasked(NodeId node, SimulatedWalRecord record) {
    Epoch epoch = lastPrimaryEpoch(node, record).map(Chosen::epoch).orElse(Epoch.NONE);
    return mayAskNobody.getOrDefault(epoch, false);
  }

  /**
   * Returns the newest choice of this node whose timeline its WAL continues. A node that is
   * promoted by hand continues its last epoch, on a timeline that no choice names.
   */
  public Optional<Chosen> lastPrimaryEpoch(NodeId node, SimulatedWalRecord record) {
    Optional<Chosen> found = Optional.empty();
    for (Chosen c : choices) {
      if (c.node().equals(node)
          && record.lineage().hasReachedTimeline(record.position(), c.timeline())) {
        found = Optional.of(c);
      }
    }
    return found;
  }

  public List<Chosen> choices() {
    return choices;
  }

  public BitSet acknowledged() {
    return acknowledged;
  }

  /** The commits acknowledged on this timeline without waiting for a standby, oldest first. */
  public List<Unasked> unasked(Timeline timeline) {
    return loose.getOrDefault(timeline, List.of());
  }

  /** The commits that a client has read on a confirmed primary. */
  public BitSet read() {
    return read;
  }
}
