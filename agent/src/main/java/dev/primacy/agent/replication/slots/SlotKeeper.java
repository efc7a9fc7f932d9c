package dev.primacy.agent.replication.slots;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.SlotWal;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.Worker;
import dev.primacy.core.reconciliation.slots.OriginalSlots;
import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.reconciliation.slots.SlotChange;
import dev.primacy.core.reconciliation.slots.SlotFacts;
import dev.primacy.core.reconciliation.slots.SlotGoal;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.reconciliation.slots.SlotPlan;
import dev.primacy.core.reconciliation.slots.SlotSituation;
import dev.primacy.core.reconciliation.slots.SlotTimers;
import dev.primacy.core.reconciliation.slots.StreamingSlotPlan;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks after the replication slots of this node, in a round about once a second while anything
 * changes. The rounds run in the background, so no failover waits for them (decision 0030).
 */
public final class SlotKeeper implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(SlotKeeper.class);
  private static final String SUBJECT = "replication slots";
  private static final Duration MEASUREMENT_INTERVAL = Duration.ofSeconds(10);
  // One pass drops a slot, the second creates it again, and the third sees the result.
  private static final int MAX_PASSES = 3;
  private static final int QUIET_FAILURES = 15;
  // Counts each segment number once. Each promotion leaves a second file for one segment, and the
  // space of that file holds no further WAL.
  private static final String WAL_BYTES =
      "select count(distinct substr(name, 9)) * max(size) from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'";

  private final LocalInstance instance;
  private final Runnable wake;
  private final BooleanSupplier seenStreaming;
  private final PersistentSession session;
  private final StreamingSlot streaming;
  private final ReplacedSlots replaced;
  private Deadline nextMeasurement = Deadline.after(Duration.ZERO);
  private volatile long freeBytes;
  private long walBytes;
  private volatile Optional<String> self = Optional.empty();
  private volatile Optional<List<String>> others = Optional.empty();
  private volatile Rounds current;
  private volatile List<SlotWal> kept = List.of();
  private volatile List<String> usableCopies = List.of();

  /**
   * Begins nothing before the first observation.
   *
   * @param wake asks for an observation at once
   * @param seenStreaming whether the last observation found a standby that streams
   */
  public SlotKeeper(LocalInstance instance, Runnable wake, BooleanSupplier seenStreaming) {
    this.instance = instance;
    this.wake = wake;
    this.seenStreaming = seenStreaming;
    this.session = new PersistentSession(instance.config(), Optional.empty());
    this.streaming = new StreamingSlot(instance);
    this.replaced = new ReplacedSlots(instance.config());
    this.current = new Rounds(SlotSituation.NONE);
  }

  public void setOwnNode(NodeId node) {
    self = Optional.of(node.name());
  }

  /** Takes the names of all nodes. May be called from any thread. */
  public void setNodes(Set<String> nodes) {
    self.filter(nodes::contains)
        .ifPresent(own -> others = Optional.of(SlotGoal.listOthers(own, nodes)));
  }

  /** Returns the slot that a new upstream should have for this node; empty if that is not known. */
  public Optional<String> expectedSlot() {
    return others.flatMap(_ -> self).map(SlotNames::forNode);
  }

  /** Returns how much WAL each slot kept in the last round. */
  public List<SlotWal> keptWal() {
    return current.situation.equals(SlotSituation.NONE) ? List.of() : kept;
  }

  /** Returns the copies of other tools' slots that this standby could serve as a primary. */
  public List<String> usableCopies() {
    return usableCopies;
  }

  /** Lets the runner keep the slots. */
  public void addTo(ReconciliationRunner runner) {
    runner.addCheck(this::followSituation);
    runner.add(new StreamingSlotPlan(), streaming);
    runner.addCheck(
        turn -> current.situation.schedule(turn, current.waitIsKnown),
        turn -> current.runRound(turn),
        (interval, round) -> current.worker.tryStart(interval, round));
    runner.addCheck(
        turn -> current.situation.scheduleAtSource(turn),
        turn -> current.prepareSourceSlot(turn),
        (interval, round) -> current.atSource.tryStart(interval, round));
  }

  private void followSituation(Turn turn) {
    SlotSituation now = current.situation.withTurn(turn);
    if (!now.equals(current.situation)) {
      current.stop();
      current = new Rounds(now);
    }
    current.streams = seenStreaming.getAsBoolean();
    if (!SlotSituation.waitsForWal(turn)) {
      current.waitIsKnown = false;
    }
    if (now.equals(SlotSituation.NONE)) {
      usableCopies = List.of();
      instance.findings().publish(SUBJECT, List.of());
    }
  }

  @Override
  public void close() {
    current.stop();
    TaskSupervisor.spawn(
        "close-sessions",
        () -> {
          synchronized (session) {
            session.close();
          }
        });
  }

  /** The rounds in one situation. They never wait for one that hangs on an earlier primary. */
  private final class Rounds {

    private final SlotSituation situation;
    private final Optional<UpstreamSlots> primary;
    // The standby that this node streams from.
    private final Optional<UpstreamSlots> cascade;
    private final String ownName;
    private final Worker worker = new TaskWorker("slots");
    private final Worker atSource = new TaskWorker("source-slot");
    private volatile boolean over;
    private volatile boolean waitIsKnown;
    // If a login takes longer than wal_retrieve_retry_interval, a refused standby tries again at
    // once, and is never seen waiting for WAL. So only a stream shows that its slot works.
    private volatile boolean streams;
    private SlotTimers timers = SlotTimers.NONE;
    private int failures;
    private final IdleBackoff backoff = new IdleBackoff();
    private boolean hasChangesPlanned;
    private List<String> foreignSlots = List.of();

    Rounds(SlotSituation situation) {
      this.situation = situation;
      this.primary =
          situation
              .findWayToOriginals()
              .flatMap(u ->
                  Address.parse(u.primaryAddress())
                      .map(address -> new UpstreamSlots(instance, address, u.isStandbyLeader())));
      this.cascade =
          situation
              .findCascade()
              .flatMap(u -> Address.parse(u.address()))
              .map(address -> new UpstreamSlots(instance, address, true));
      this.ownName =
          situation
              .upstream()
              .map(u -> SlotNames.forApplicationName(u.applicationName()))
              .orElse("");
    }

    synchronized void stop() {
      over = true;
      streaming.forgetState();
      primary.ifPresent(UpstreamSlots::close);
      cascade.ifPresent(UpstreamSlots::close);
    }

    /** The situation may have changed before the thread of a round began. */
    private boolean belongsTo(Turn turn) {
      return situation.withTurn(turn).equals(situation);
    }

    void prepareSourceSlot(Turn turn) throws SQLException, IOException {
      boolean waits = SlotSituation.waitsForWal(turn);
      Optional<Address> source = situation.upstream().flatMap(u -> Address.parse(u.address()));
      if (!belongsTo(turn)
          || source.isEmpty()
          || (streams && streaming.readName().equals(instance.config().source().slot()))) {
        return;
      }
      boolean usable = false;
      try {
        usable =
            instance
                .gate()
                .call(
                    ChangeKind.SLOTS,
                    () ->
                        !over
                            && new SourceSlot(instance.config(), source.get())
                                .prepare(turn.walEnd()))
                .orElse(false);
      } catch (SQLException e) {
        if (!SuperuserSession.isLost(e) && !waits) {
          throw e;
        }
      } finally {
        recordOwnSlotState(usable, waits);
      }
    }

    /** Reads the slots of the server that this standby streams from, and looks at its own. */
    private Optional<OriginalSlots> readUpstream(UpstreamSlots upstream, boolean waits)
        throws SQLException, IOException {
      try {
        Optional<OriginalSlots> slots = upstream.read();
        slots.ifPresent(all -> recordOwnSlotState(all.hasUsable(ownName), waits));
        return slots;
      } catch (SQLException | IOException e) {
        // A server that is gone refuses the receiver too. Any other refusal hides the slot's state.
        if (failures > QUIET_FAILURES
            || !(e instanceof SQLException sql && SuperuserSession.isLost(sql))) {
          recordOwnSlotState(false, waits);
        }
        throw e;
      }
    }

    /** Makes this standby's changes on other servers, and returns the primary's slots. */
    private Optional<OriginalSlots> updateUpstreams(UpstreamSlots ofPrimary, boolean waits, Lsn end)
        throws SQLException, IOException {
      cascade.ifPresent(upstream -> updateCascade(upstream, waits));
      Optional<OriginalSlots> slots =
          cascade.isEmpty() ? readUpstream(ofPrimary, waits) : ofPrimary.read();
      if (slots.isPresent()) {
        ofPrimary.apply(
            cascade.isEmpty()
                ? SlotPlan.planOnPrimary(slots.get(), replaced.read())
                : SlotPlan.planCascadeOnPrimary(slots.get(), replaced.read(), ownName, end),
            () -> over);
      }
      return slots;
    }

    private void updateCascade(UpstreamSlots upstream, boolean waits) {
      try {
        Optional<OriginalSlots> slots = readUpstream(upstream, waits);
        if (slots.isPresent()) {
          upstream.apply(
              SlotPlan.planCascadeOnUpstream(slots.get(), replaced.readUsed(), ownName),
              () -> over);
        }
      } catch (SQLException | IOException e) {
        LOGGER.debug("the upstream does not show its slots; the copies need only the primary's", e);
      }
    }

    void runRound(Turn turn) throws SQLException, IOException {
      if (!belongsTo(turn)) {
        return;
      }
      boolean waits = SlotSituation.waitsForWal(turn);
      waitIsKnown = waits;
      // A cascade or another site can change without a sign on this node or its primary.
      Optional<String> ofUpstream = Optional.empty();
      if (situation.primary()) {
        ofUpstream = Optional.of("");
      } else if (cascade.isEmpty() && streams && !waits) {
        ofUpstream = primary.flatMap(UpstreamSlots::readFingerprint);
      }
      instance.recordUpstreamSlots(ofUpstream.isPresent() ? ofUpstream : turn.now());
      backoff.run(
          !hasChangesPlanned
              && !timers.isRunning(turn.now())
              && !instance.findings().has(SUBJECT)
              && isNearLastMeasurement(
                  instance.directory().walDirectory().toFile().getUsableSpace()),
          List.of(instance.readWalFingerprint(), self, others, replaced.read()),
          () -> updateAll(turn, waits));
    }

    private void updateAll(Turn turn, boolean waits) throws SQLException, IOException {
      Optional<OriginalSlots> originals = Optional.empty();
      try {
        originals =
            primary.isPresent() ? updateUpstreams(primary.get(), waits, turn.walEnd()) : originals;
        failures = 0;
      } catch (SQLException | IOException e) {
        failures++;
        if (!waits) { // a standby that gets no WAL is reported as that
          throw new IOException("the primary does not show its slots: " + FailureText.describe(e));
        }
      } finally {
        synchronized (session) {
          try {
            updateLocalServer(originals, turn.now());
          } finally {
            session.finishRound();
          }
        }
      }
    }

    private void recordOwnSlotState(boolean usable, boolean waits) {
      synchronized (this) {
        if (over || (!usable && streams)) {
          return;
        }
        streaming.recordState(
            situation.leads() ? instance.config().source().slot() : ownName, usable);
      }
      if (!usable && waits && expectedSlot().isPresent()) {
        wake.run();
      }
    }

    private void updateLocalServer(Optional<OriginalSlots> originals, MonoTime now)
        throws SQLException, IOException {
      if (over) {
        return;
      }
      SuperuserSession open =
          session.getOrOpen(situation.incarnation(), instance.config().times().busyTimeout());
      boolean measured = measureDisk(open);
      for (int pass = 0; pass < MAX_PASSES; pass++) {
        ForeignSlotsFile foreign = new ForeignSlotsFile(instance.config().dataDir());
        SlotFacts facts =
            SlotReader.read(instance.config(), open, foreign.listKept(), freeBytes + walBytes);
        if (over || facts.server().inRecovery() == situation.primary()) {
          return;
        }
        timers = timers.withReading(facts, now);
        SlotPlan plan = new SlotPlan(facts, originals, readGoal(open), now, Safeguards.ALL);
        hasChangesPlanned = !plan.changes().isEmpty();
        SlotEditor editor = SlotEditor.ofLocalServer(instance, open, facts.server().database());
        boolean changed = false;
        try {
          changed = protectDisk(facts, editor, open, now); // before anything that needs space
          if (!changed) {
            instance
                .gate()
                .run(ChangeKind.STATE_FILES, () -> saveStateFiles(foreign, facts, measured));
            changed =
                !editor.apply(plan.changes(), () -> over).stream()
                    .allMatch(SlotChange.Advance.class::isInstance);
          }
        } finally {
          if (!changed || pass == MAX_PASSES - 1) {
            publish(
                facts,
                new SlotFindings(facts, plan.withoutRoom(), originals, situation.leads())
                    .findAll());
          }
        }
        if (!changed) {
          announceNewSlots(facts, open);
          return;
        }
      }
    }

    /**
     * Makes a commit on the primary when another tool's slot has appeared. Creating a physical slot
     * writes no WAL, and idle standbys look for new slots as soon as a commit reaches them.
     */
    private void announceNewSlots(SlotFacts facts, SuperuserSession open)
        throws SQLException, IOException {
      List<String> found = facts.slots().stream().filter(Slot::isForeign).map(Slot::name).toList();
      if (situation.primary() && !foreignSlots.containsAll(found)) {
        instance
            .gate()
            .run(ChangeKind.TEST_COMMITS, () -> open.execute("select pg_current_xact_id()"));
      }
      foreignSlots = found;
    }

    private SlotGoal readGoal(SuperuserSession open) throws IOException, SQLException {
      boolean leads = situation.leads();
      SourceSettings source = instance.config().source();
      // Only a site under Primacy follows this one after a move.
      boolean mayBeFollowed = !leads || (!source.hosts().isEmpty() && PrimacyDatabase.exists(open));
      String name =
          situation.primary() || leads ? self.map(SlotNames::forNode).orElse("") : ownName;
      return new SlotGoal(
          name,
          others,
          replaced.read(),
          timers,
          leads,
          mayBeFollowed ? Optional.of(source.slot()) : Optional.empty());
    }

    private boolean protectDisk(
        SlotFacts facts, SlotEditor editor, SuperuserSession open, MonoTime now)
        throws SQLException, IOException {
      List<SlotChange.DropForDiskSpace> made =
          editor.apply(SlotPlan.planDiskProtection(facts, instance.config().source()), () -> over);
      timers = timers.withDropped(made, now);
      // Only a checkpoint removes the WAL.
      return !made.isEmpty()
          && instance.gate().run(ChangeKind.WAL_RETENTION, () -> open.execute("checkpoint"));
    }

    private void saveStateFiles(ForeignSlotsFile foreign, SlotFacts facts, boolean measured)
        throws IOException {
      if (measured) {
        new SlotLimit(instance.config()).adjust(freeBytes, walBytes);
      }
      foreign.update(facts);
    }

    private void publish(SlotFacts facts, List<ServerFinding> found) {
      kept = facts.listWithLimits().stream().map(SlotKeeper::toSlotWal).toList();
      usableCopies = facts.listUsableCopies();
      // Findings about copies outlast a brief silence of the primary.
      if (!over && (failures == 0 || failures > QUIET_FAILURES)) {
        instance.findings().publish(SUBJECT, found);
      }
    }
  }

  private static SlotWal toSlotWal(Slot slot) {
    SlotWal.Builder wal =
        SlotWal.newBuilder()
            .setName(slot.name())
            .setKeptBytes(slot.keptBytes())
            .setLost(slot.lost());
    slot.position()
        .flatMap(_ -> slot.safeBytes())
        .ifPresent(safe -> wal.setSafeBytes(Math.max(0, safe)));
    return wal.build();
  }

  private boolean isNearLastMeasurement(long free) {
    return Math.abs(free - freeBytes) <= freeBytes / 10;
  }

  /** Listing a large {@code pg_wal} is slow, so it is done early only if the disk fills quickly. */
  private boolean measureDisk(SuperuserSession open) throws SQLException, IOException {
    long free = Files.getFileStore(instance.directory().walDirectory()).getUsableSpace();
    if (!nextMeasurement.hasPassed() && isNearLastMeasurement(free)) {
      return false;
    }
    walBytes = open.queryOne(WAL_BYTES, row -> row.getLong(1));
    // The free space is read again, because a checkpoint may have removed files meanwhile. Their
    // size must count either as WAL or as free space.
    freeBytes =
        Math.max(free, Files.getFileStore(instance.directory().walDirectory()).getUsableSpace());
    nextMeasurement = Deadline.after(MEASUREMENT_INTERVAL);
    return true;
  }
}
