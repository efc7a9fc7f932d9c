package dev.primacy.agent.slots;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_SLOTS_NOT_KEPT;

import dev.primacy.agent.copy.CloneSlots;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.SlotWal;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.session.KeptSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after the replication slots of this node, in a round about once a second. The rounds run in
 * the background, so no failover waits for them (decision 0030).
 */
public final class SlotKeeper implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(SlotKeeper.class);
  private static final String SUBJECT = "replication slots";
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration BETWEEN_MEASUREMENTS = Duration.ofSeconds(10);
  // Writes wait for the login of the WAL receiver. Other work would compete with it.
  private static final Duration AFTER_CHANGE = Duration.ofMillis(400);
  private static final Duration FOR_RECEIVER = Duration.ofMillis(50);
  // How long an absent standby holds back vacuum. Its logical slots then survive a restart.
  private static final Duration ROWS_HELD = Duration.ofMinutes(1);
  private static final int QUIET_FAILURES = 15;
  // Each promotion leaves a second file for one segment. Its space holds no further WAL.
  private static final String WAL_BYTES =
      "select count(distinct substr(name, 9)) * max(size) from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'";

  /** The rounds begin anew when any of this changes. */
  private record Situation(
      long incarnation,
      boolean primary,
      Optional<ObservedServer.Upstream> upstream,
      boolean paused) {}

  private enum OwnSlot {
    UNKNOWN,
    USABLE,
    UNUSABLE
  }

  private final LocalInstance instance;
  private final Runnable wake;
  private final KeptSession session;
  private final StreamingSlot streaming;
  private final ReplacedSlots replaced;
  private Deadline nextMeasurement = Deadline.in(Duration.ZERO);
  private long freeBytes;
  private long walBytes;
  private volatile Optional<String> self = Optional.empty();
  private volatile Optional<List<String>> others = Optional.empty();
  private volatile @Nullable Rounds current;
  private volatile List<SlotWal> kept = List.of();
  private volatile List<String> usableCopies = List.of();
  private volatile boolean ended;

  /**
   * Begins nothing before the first observation.
   *
   * @param wake asks for an observation at once
   */
  public SlotKeeper(LocalInstance instance, Runnable wake) {
    this.instance = instance;
    this.wake = wake;
    this.session = new KeptSession(instance.config(), Optional.empty());
    this.streaming = new StreamingSlot(instance);
    this.replaced = new ReplacedSlots(instance.config());
  }

  public void setOwnNode(NodeId node) {
    self = Optional.of(node.name());
  }

  /** Takes the names of all nodes. May be called from any thread. */
  public void setNodes(Set<String> nodes) {
    self.filter(nodes::contains)
        .ifPresent(own ->
            others =
                Optional.of(
                    nodes.stream()
                        .filter(node -> !node.equals(own))
                        .map(SlotNames::of)
                        .sorted()
                        .toList()));
  }

  /** Returns the slot that a new upstream should have for this node; empty if that is not known. */
  public Optional<String> expectedSlot() {
    return others.flatMap(_ -> self).map(SlotNames::of);
  }

  /** Returns how much WAL each slot kept in the last round. */
  public List<SlotWal> keptWal() {
    return current == null ? List.of() : kept;
  }

  /** Returns the copies of other tools' slots that this standby could serve as a primary. */
  public List<String> usableCopies() {
    return usableCopies;
  }

  /** Begins a round if one is due. Is called with each observation, while no effect runs. */
  public void keepIfDue(LocalFacts facts, boolean paused) throws IOException, SQLException {
    switch (facts.server()) {
      case ObservedServer.Primary _ ->
          roundsIn(new Situation(facts.incarnation(), true, Optional.empty(), paused)).asPrimary();
      case ObservedServer.Standby standby ->
          roundsIn(new Situation(facts.incarnation(), false, standby.followed(), paused))
              .asStandby(standby);
      case ObservedServer.Unresponsive _ -> {}
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ -> {
        endRounds();
        usableCopies = List.of();
        instance.findings().publish(SUBJECT, List.of());
      }
    }
  }

  private Rounds roundsIn(Situation now) {
    Rounds rounds = current;
    if (rounds == null || !rounds.situation.equals(now)) {
      endRounds();
      rounds = new Rounds(now);
      current = rounds;
    }
    return rounds;
  }

  private void endRounds() {
    Rounds ended = current;
    current = null;
    if (ended != null) {
      ended.over = true;
      ended.primary.ifPresent(UpstreamSlots::close);
      ended.cascade.ifPresent(UpstreamSlots::close);
    }
  }

  @Override
  public void close() {
    endRounds();
    TaskSupervisor.spawn(
        "close-sessions",
        () -> {
          synchronized (session) {
            session.close();
            ended = true;
          }
        });
  }

  /** Whether it is closed, and its last round is over. */
  public boolean hasEnded() {
    return ended;
  }

  /** The rounds in one situation. They never wait for one that hangs on an earlier primary. */
  private final class Rounds {

    private final Situation situation;
    private final Optional<UpstreamSlots> primary;
    // The standby that this node streams from.
    private final Optional<UpstreamSlots> cascade;
    private final String ownName;
    private final PrimarySlots primarySlots = new PrimarySlots(instance.config(), ROWS_HELD);
    private final BackgroundTask task = BackgroundTask.named("slots");
    private final Deadline receiverStarted = Deadline.in(FOR_RECEIVER);
    private final Deadline settled = Deadline.in(AFTER_CHANGE);
    private final AtomicReference<OwnSlot> own = new AtomicReference<>(OwnSlot.UNKNOWN);
    private volatile boolean over;
    private boolean waited;
    private int failures;

    Rounds(Situation situation) {
      this.situation = situation;
      this.primary =
          situation
              .upstream()
              .flatMap(u -> Address.parse(u.primaryAddress()))
              .map(address -> new UpstreamSlots(instance, address));
      this.cascade =
          situation
              .upstream()
              .filter(ObservedServer.Upstream::isStandby)
              .flatMap(u -> Address.parse(u.address()))
              .map(address -> new UpstreamSlots(instance, address, true));
      this.ownName =
          situation.upstream().map(u -> SlotNames.ofApplication(u.applicationName())).orElse("");
    }

    void asPrimary() throws IOException, SQLException {
      boolean due = task.isDue();
      task.start(PAUSE, () -> round(false, Lsn.ZERO));
      if (due && settled.hasPassed() && !situation.paused()) {
        streaming.clear();
      }
    }

    void asStandby(ObservedServer.Standby standby) throws IOException, SQLException {
      boolean waits = standby.lacksWal() && receiverStarted.hasPassed();
      if (waits && !waited) {
        task.postpone(Duration.ZERO);
      }
      waited = waits;
      OwnSlot seen = own.getAndSet(OwnSlot.UNKNOWN);
      if (waits || settled.hasPassed()) {
        task.start(PAUSE, () -> round(waits, standby.end().lsn()));
      }
      if (seen == OwnSlot.USABLE) {
        streaming.use(ownName, standby);
      } else if (seen == OwnSlot.UNUSABLE) {
        streaming.avoid();
      }
    }

    /** Reads the slots of the server that this standby streams from, and looks at its own. */
    private Optional<UpstreamSlots.Originals> readUpstream(UpstreamSlots upstream, boolean waits)
        throws SQLException, IOException {
      try {
        Optional<UpstreamSlots.Originals> slots = upstream.read();
        slots.ifPresent(all ->
            noteOwn(
                all.find(ownName).filter(slot -> !slot.active() && !slot.lost()).isPresent(),
                waits));
        if (slots.isPresent() && !situation.paused() && !over) {
          if (cascade.isPresent()) {
            replaced.dropOnStandby(upstream, slots.get(), ownName);
          } else {
            replaced.dropOnUpstream(upstream, slots.get());
          }
        }
        return slots;
      } catch (SQLException | IOException e) {
        // A server that is gone refuses the receiver too. Any other refusal hides the slot's state.
        if (failures > QUIET_FAILURES
            || !(e instanceof SQLException sql && SuperuserSession.isLost(sql))) {
          noteOwn(false, waits);
        }
        throw e;
      }
    }

    /** Returns the primary's slots. */
    private Optional<UpstreamSlots.Originals> read(UpstreamSlots ofPrimary, boolean waits, Lsn end)
        throws SQLException, IOException {
      if (cascade.isEmpty()) {
        return readUpstream(ofPrimary, waits);
      }
      try {
        var _ = readUpstream(cascade.get(), waits);
      } catch (SQLException | IOException e) {
        LOGGER.debug("the upstream does not show its slots; the next round tries again", e);
      }
      Optional<UpstreamSlots.Originals> originals = ofPrimary.read();
      if (originals.isPresent() && !over) {
        ofPrimary.move(originals.get(), ownName, end);
        if (!situation.paused()) {
          replaced.dropForCascade(ofPrimary, originals.get(), ownName);
        }
      }
      return originals;
    }

    private void round(boolean waits, Lsn end) {
      Optional<UpstreamSlots.Originals> originals = Optional.empty();
      Optional<String> failure = Optional.empty();
      try {
        originals = primary.isPresent() ? read(primary.get(), waits, end) : Optional.empty();
      } catch (SQLException | IOException e) {
        failure = Optional.of("the primary does not show its slots: " + FailureText.of(e));
      }
      synchronized (session) {
        if (over) {
          return;
        }
        List<ServerFinding> found = new ArrayList<>();
        try {
          work(originals, found);
        } catch (SQLException | IOException e) {
          LOGGER.debug("cannot update the replication slots; the next round tries again", e);
          failure = Optional.of(FailureText.of(e));
        } finally {
          session.endRound();
        }
        publish(found, failure, waits);
      }
    }

    private void publish(List<ServerFinding> found, Optional<String> failure, boolean waits) {
      failures = failure.isPresent() ? failures + 1 : 0;
      if (failures > QUIET_FAILURES && !waits) {
        found.add(
            Findings.problem(
                SERVER_FINDING_KIND_SLOTS_NOT_KEPT,
                "",
                "the agent cannot update the replication slots (%s); they keep more and more WAL, and a failover may lose new ones; see PostgreSQL's log"
                    .formatted(failure.orElse(""))));
      }
      if (!over && (failures == 0 || failures > QUIET_FAILURES)) {
        instance.findings().publish(SUBJECT, found);
      }
    }

    private void noteOwn(boolean usable, boolean waits) {
      if (!situation.paused() && (usable || waits)) {
        own.set(usable ? OwnSlot.USABLE : OwnSlot.UNUSABLE);
        if (!usable && !over && expectedSlot().isPresent()) {
          wake.run();
        }
      }
    }

    private void work(Optional<UpstreamSlots.Originals> originals, List<ServerFinding> found)
        throws SQLException, IOException {
      SuperuserSession open =
          session.of(situation.incarnation(), instance.config().times().patience());
      boolean measured = measureDiskIfDue(open);
      LocalSlots local = new LocalSlots(instance.config(), open, freeBytes + walBytes);
      if (over || local.server().inRecovery() == situation.primary()) {
        return;
      }
      ForeignSlotsFile foreign = new ForeignSlotsFile(instance.config().dataDir());
      try {
        // This is also done during a pause, and before anything that needs space.
        List<String> givenUp = local.protectDisk(foreign);
        if (!givenUp.isEmpty()) {
          givenUp.forEach(primarySlots::postpone);
          open.execute("checkpoint"); // only that removes the WAL
        }
        if (measured) {
          new SlotLimit(instance.config()).adjust(freeBytes, walBytes);
        }
        change(local, foreign, open, originals);
        foreign.noteDropped(local);
      } finally {
        kept =
            local.withLimits(foreign).stream()
                .filter(slot -> !slot.temporary())
                .map(Slot::wal)
                .toList();
        List<String> withoutWal = local.withoutWal();
        usableCopies =
            local.all().stream()
                .filter(slot -> local.server().inRecovery() && slot.isForeign() && !slot.lost())
                .map(Slot::name)
                .filter(name -> foreign.keeps(name) && !withoutWal.contains(name))
                .toList();
        found.addAll(new SlotFindings(local, foreign, withoutWal, originals).all());
      }
    }

    private void change(
        LocalSlots local,
        ForeignSlotsFile foreign,
        SuperuserSession open,
        Optional<UpstreamSlots.Originals> originals)
        throws SQLException, IOException {
      for (Slot slot : local.all()) {
        if (situation.primary() && slot.isForeign()) {
          foreign.keep(slot.name());
        } else if (slot.lost()
            && slot.name().startsWith(CloneSlots.PREFIX)
            && !situation.paused()) {
          local.drop(slot, "its clone has needed too much WAL, or has ended with its host");
        }
      }
      if (originals.isPresent()) {
        SlotCopies copies = new SlotCopies(local, foreign, originals.get());
        if (situation.paused()) {
          copies.onlyAdvance();
        } else {
          copies.update(ownName, others);
          replaced.dropAsStandby(local, originals.get());
        }
      } else if (situation.primary() && !situation.paused()) {
        primarySlots.update(local, others);
        primarySlots.followStandbys(local, open);
        replaced.dropAsPrimary(local, self.map(SlotNames::of).orElse(""));
      }
    }
  }

  /** Listing a large {@code pg_wal} is slow, so it is done early only if the disk fills quickly. */
  private boolean measureDiskIfDue(SuperuserSession open) throws SQLException, IOException {
    long free = Files.getFileStore(instance.directory().wal()).getUsableSpace();
    if (!nextMeasurement.hasPassed() && Math.abs(free - freeBytes) <= freeBytes / 10) {
      return false;
    }
    walBytes = open.one(WAL_BYTES, row -> row.getLong(1));
    // A checkpoint may have removed files meanwhile. They must count as one or the other.
    freeBytes = Math.max(free, Files.getFileStore(instance.directory().wal()).getUsableSpace());
    nextMeasurement = Deadline.in(BETWEEN_MEASUREMENTS);
    return true;
  }
}
