package dev.primacy.agent.replication.slots;

import dev.primacy.agent.replication.slots.UpstreamSlots.Originals;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.SlotWal;
import dev.primacy.core.cluster.SourceSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.upkeep.ChangeKind;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.session.KeptSession;
import dev.primacy.postgres.session.OwnDatabase;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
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
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration BETWEEN_MEASUREMENTS = Duration.ofSeconds(10);
  // Writes wait for the login of the WAL receiver. Other work would compete with it.
  private static final Duration AFTER_CHANGE = Duration.ofMillis(400);
  private static final Duration FOR_RECEIVER = Duration.ofMillis(50);
  // How long an absent standby holds back vacuum. Its logical slots then survive a restart.
  private static final Duration ROWS_HELD = Duration.ofMinutes(1);
  private static final Duration AFTER_GIVING_UP = Duration.ofMinutes(1);
  // To drop a slot, to create it again, and to see the result.
  private static final int MOST_PASSES = 3;
  private static final int QUIET_FAILURES = 15;
  // Each promotion leaves a second file for one segment. Its space holds no further WAL.
  private static final String WAL_BYTES =
      "select count(distinct substr(name, 9)) * max(size) from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'";

  /** The rounds begin anew when any of this changes. */
  private record Situation(
      long incarnation, boolean primary, Optional<ObservedServer.Upstream> upstream) {
    boolean leadsStandbyCluster() {
      return upstream.filter(ObservedServer.Upstream::isOtherSite).isPresent();
    }
  }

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
  private Deadline nextMeasurement = Deadline.after(Duration.ZERO);
  private long freeBytes;
  private long walBytes;
  private volatile Optional<String> self = Optional.empty();
  private volatile Optional<List<String>> others = Optional.empty();
  private volatile @Nullable Rounds current;
  private volatile List<SlotWal> kept = List.of();
  private volatile List<String> usableCopies = List.of();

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
                        .map(SlotNames::forNode)
                        .sorted()
                        .toList()));
  }

  /** Returns the slot that a new upstream should have for this node; empty if that is not known. */
  public Optional<String> expectedSlot() {
    return others.flatMap(_ -> self).map(SlotNames::forNode);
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
  public void startRoundIfDue(LocalFacts facts) throws IOException, SQLException {
    switch (facts.server()) {
      case ObservedServer.Primary _ ->
          switchTo(new Situation(facts.incarnation(), true, Optional.empty())).startAsPrimary();
      case ObservedServer.Standby standby ->
          switchTo(new Situation(facts.incarnation(), false, standby.followedUpstream()))
              .startAsStandby(standby);
      case ObservedServer.Unresponsive _ -> {}
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ -> {
        stopRounds();
        usableCopies = List.of();
        instance.findings().publish(SUBJECT, List.of());
      }
    }
  }

  private Rounds switchTo(Situation now) {
    Rounds rounds = current;
    if (rounds == null || !rounds.situation.equals(now)) {
      stopRounds();
      rounds = new Rounds(now);
      current = rounds;
    }
    return rounds;
  }

  private void stopRounds() {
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
    stopRounds();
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

    private final Situation situation;
    private final Optional<UpstreamSlots> primary;
    // The standby that this node streams from.
    private final Optional<UpstreamSlots> cascade;
    private final String ownName;
    private final Map<String, Deadline> postponed = new HashMap<>();
    private final Map<String, Deadline> rowsHeldUntil = new HashMap<>();
    private final BackgroundTask task = BackgroundTask.create("slots");
    private final BackgroundTask atSource = BackgroundTask.create("source-slot");
    private final Deadline receiverStarted = Deadline.after(FOR_RECEIVER);
    private final Deadline settled = Deadline.after(AFTER_CHANGE);
    private final AtomicReference<OwnSlot> own = new AtomicReference<>(OwnSlot.UNKNOWN);
    private volatile boolean over;
    private boolean waited;
    private int failures;

    Rounds(Situation situation) {
      this.situation = situation;
      // For its followers, the standby leader stands in for the primary.
      this.primary =
          situation
              .upstream()
              .filter(u -> !u.isOtherSite())
              .flatMap(u ->
                  Address.parse(u.primaryAddress())
                      .map(address -> new UpstreamSlots(instance, address, u.isStandbyLeader())));
      this.cascade =
          situation
              .upstream()
              .filter(u -> u.isStandby() && !u.isStandbyLeader())
              .flatMap(u -> Address.parse(u.address()))
              .map(address -> new UpstreamSlots(instance, address, true));
      this.ownName =
          situation
              .upstream()
              .map(u -> SlotNames.forApplicationName(u.applicationName()))
              .orElse("");
    }

    void startAsPrimary() throws IOException, SQLException {
      boolean due = task.isDue();
      task.start(INTERVAL, () -> runRound(false, Lsn.ZERO));
      if (due && settled.hasPassed()) {
        streaming.clear();
      }
    }

    void startAsStandby(ObservedServer.Standby standby) throws IOException, SQLException {
      boolean waits = standby.lacksWal() && receiverStarted.hasPassed();
      if (waits && !waited) {
        task.postpone(Duration.ZERO);
      }
      waited = waits;
      OwnSlot seen = own.getAndSet(OwnSlot.UNKNOWN);
      if (waits || settled.hasPassed()) {
        task.start(INTERVAL, () -> runRound(waits, standby.end().lsn()));
      }
      String name = situation.leadsStandbyCluster() ? instance.config().source().slot() : ownName;
      if (seen == OwnSlot.USABLE) {
        streaming.use(name, standby);
      } else if (seen == OwnSlot.UNUSABLE) {
        streaming.stopUsing();
      }
      Optional<Address> source =
          situation
              .upstream()
              .filter(ObservedServer.Upstream::isSource)
              .flatMap(u -> Address.parse(u.address()));
      if (source.isPresent() && atSource.isDue() && (waits || !streaming.readName().equals(name))) {
        atSource.start(INTERVAL, () -> prepareSourceSlot(source.get(), waits, standby.end().lsn()));
      }
    }

    private void prepareSourceSlot(Address source, boolean waits, Lsn end)
        throws SQLException, IOException {
      boolean usable = false;
      try {
        usable =
            instance
                .gate()
                .call(
                    ChangeKind.SLOTS,
                    () -> !over && new SourceSlot(instance.config(), source).prepare(end))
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
    private Optional<Originals> readUpstream(UpstreamSlots upstream, boolean waits)
        throws SQLException, IOException {
      try {
        Optional<Originals> slots = upstream.read();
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
    private Optional<Originals> updateUpstreams(UpstreamSlots ofPrimary, boolean waits, Lsn end)
        throws SQLException, IOException {
      cascade.ifPresent(upstream -> updateCascade(upstream, waits));
      Optional<Originals> slots =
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
        Optional<Originals> slots = readUpstream(upstream, waits);
        if (slots.isPresent()) {
          upstream.apply(
              SlotPlan.planCascadeOnUpstream(slots.get(), replaced.readUsed(), ownName),
              () -> over);
        }
      } catch (SQLException | IOException e) {
        LOGGER.debug("the upstream does not show its slots; the copies need only the primary's", e);
      }
    }

    private void runRound(boolean waits, Lsn end) throws SQLException, IOException {
      Optional<Originals> originals = Optional.empty();
      try {
        originals = primary.isPresent() ? updateUpstreams(primary.get(), waits, end) : originals;
        failures = 0;
      } catch (SQLException | IOException e) {
        failures++;
        if (!waits) { // a standby that gets no WAL is reported as that
          throw new IOException("the primary does not show its slots: " + FailureText.describe(e));
        }
      } finally {
        synchronized (session) {
          try {
            updateLocalServer(originals);
          } finally {
            session.finishRound();
          }
        }
      }
    }

    private void recordOwnSlotState(boolean usable, boolean waits) {
      if (usable || waits) {
        own.set(usable ? OwnSlot.USABLE : OwnSlot.UNUSABLE);
        if (!usable && !over && expectedSlot().isPresent()) {
          wake.run();
        }
      }
    }

    private void updateLocalServer(Optional<Originals> originals) throws SQLException, IOException {
      if (over) {
        return;
      }
      SuperuserSession open =
          session.getOrOpen(situation.incarnation(), instance.config().times().patience());
      boolean measured = measureDiskIfDue(open);
      for (int pass = 0; pass < MOST_PASSES; pass++) {
        ForeignSlotsFile foreign = new ForeignSlotsFile(instance.config().dataDir());
        SlotFacts facts =
            SlotFacts.read(instance.config(), open, foreign.listKept(), freeBytes + walBytes);
        if (over || facts.server().inRecovery() == situation.primary()) {
          return;
        }
        SlotPlan plan = new SlotPlan(facts, originals, updateGoal(facts, open));
        SlotEditor editor = SlotEditor.ofLocalServer(instance, open, facts.server().database());
        boolean changed = false;
        try {
          changed = protectDisk(facts, editor, open); // before anything that needs space
          if (!changed) {
            instance.gate().run(ChangeKind.NOTES, () -> saveNotes(foreign, facts, measured));
            changed =
                !editor.apply(plan.changes(), () -> over).stream()
                    .allMatch(SlotChange.Advance.class::isInstance);
          }
        } finally {
          if (!changed || pass == MOST_PASSES - 1) {
            publish(
                facts,
                new SlotFindings(
                        facts, plan.withoutRoom(), originals, situation.leadsStandbyCluster())
                    .findAll());
          }
        }
        if (!changed) {
          return;
        }
      }
    }

    private SlotGoal updateGoal(SlotFacts facts, SuperuserSession open)
        throws IOException, SQLException {
      postponed.values().removeIf(Deadline::hasPassed);
      Set<String> unread = new HashSet<>();
      facts.slots().stream()
          .filter(slot -> !slot.active() && slot.holdsRows())
          .forEach(slot -> unread.add(slot.name()));
      rowsHeldUntil.keySet().retainAll(unread);
      unread.removeIf(
          name -> !rowsHeldUntil.computeIfAbsent(name, _ -> Deadline.after(ROWS_HELD)).hasPassed());
      boolean leads = situation.leadsStandbyCluster();
      SourceSettings source = instance.config().source();
      // Only a site under Primacy follows this one after a move.
      boolean mayBeFollowed = !leads || (!source.hosts().isEmpty() && OwnDatabase.exists(open));
      String name =
          situation.primary() || leads ? self.map(SlotNames::forNode).orElse("") : ownName;
      return new SlotGoal(
          name,
          others,
          replaced.read(),
          postponed.keySet(),
          unread,
          leads,
          Optional.of(source.slot()).filter(_ -> mayBeFollowed));
    }

    private boolean protectDisk(SlotFacts facts, SlotEditor editor, SuperuserSession open)
        throws SQLException, IOException {
      List<SlotChange.GiveUp> made =
          editor.apply(SlotPlan.planDiskProtection(facts, instance.config().source()), () -> over);
      made.forEach(slot -> postponed.put(slot.name(), Deadline.after(AFTER_GIVING_UP)));
      // Only a checkpoint removes the WAL.
      return !made.isEmpty()
          && instance.gate().run(ChangeKind.WAL_RETENTION, () -> open.execute("checkpoint"));
    }

    private void saveNotes(ForeignSlotsFile foreign, SlotFacts facts, boolean measured)
        throws IOException {
      if (measured) {
        new SlotLimit(instance.config()).adjust(freeBytes, walBytes);
      }
      foreign.update(facts);
    }

    private void publish(SlotFacts facts, List<ServerFinding> found) {
      kept = facts.listWithLimits().stream().map(Slot::toSlotWal).toList();
      usableCopies = facts.listUsableCopies();
      // Findings about copies outlast a brief silence of the primary.
      if (!over && (failures == 0 || failures > QUIET_FAILURES)) {
        instance.findings().publish(SUBJECT, found);
      }
    }
  }

  /** Listing a large {@code pg_wal} is slow, so it is done early only if the disk fills quickly. */
  private boolean measureDiskIfDue(SuperuserSession open) throws SQLException, IOException {
    long free = Files.getFileStore(instance.directory().walDirectory()).getUsableSpace();
    if (!nextMeasurement.hasPassed() && Math.abs(free - freeBytes) <= freeBytes / 10) {
      return false;
    }
    walBytes = open.queryOne(WAL_BYTES, row -> row.getLong(1));
    // A checkpoint may have removed files meanwhile. They must count as one or the other.
    freeBytes =
        Math.max(free, Files.getFileStore(instance.directory().walDirectory()).getUsableSpace());
    nextMeasurement = Deadline.after(BETWEEN_MEASUREMENTS);
    return true;
  }
}
