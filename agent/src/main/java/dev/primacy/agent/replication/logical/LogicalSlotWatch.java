package dev.primacy.agent.replication.logical;

import dev.primacy.api.v1.LostSlot;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.slots.LogicalSlot;
import dev.primacy.core.reconciliation.slots.LogicalSlotPlan;
import dev.primacy.core.reconciliation.slots.LogicalSlotPlan.Configure;
import dev.primacy.core.reconciliation.slots.LogicalSlotPlan.DropOriginal;
import dev.primacy.core.reconciliation.slots.LogicalSlotPlan.HurryCopies;
import dev.primacy.core.reconciliation.slots.LogicalSlotPlan.Source;
import dev.primacy.core.reconciliation.slots.LogicalSlotPlan.Step;
import dev.primacy.core.reconciliation.slots.SlotSupport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the logical slots about once a second while anything changes, in a thread of its own, so
 * no failover waits for it. It switches PostgreSQL's synchronization on while there is something to
 * copy.
 */
public final class LogicalSlotWatch implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(LogicalSlotWatch.class);

  private static final String SUBJECT = "logical slots";
  private static final String FEEDBACK = "hot_standby_feedback";
  private static final String SYNC = "sync_replication_slots";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  // These findings appear for some seconds after each change of primary.
  private static final Set<ServerFindingKind> OFTEN_BRIEF =
      Set.of(
          ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED,
          ServerFindingKind.SERVER_FINDING_KIND_CONSUMERS_WAIT);
  private static final Duration FINDING_GRACE_PERIOD = Duration.ofSeconds(30);

  private final LocalInstance instance;

  private final BackgroundTask rounds = BackgroundTask.create("logical-slots");
  private volatile Seen seen = Seen.NOTHING;
  private volatile long incarnationWithoutSlots;
  private volatile List<LostSlot> lost = List.of();

  // Only the thread of a round uses these.
  private final PersistentSession local;
  private final IdleBackoff backoff = new IdleBackoff();
  private final Map<String, Deadline> hidden = new TreeMap<>();
  private @Nullable SlotSynchronization synchronization;
  private List<String> ofPrimary = List.of();
  private List<String> lacking = List.of();

  /** The slots of one incarnation of the server, if they can survive a failover at all. */
  private record Seen(long incarnation, List<LogicalSlot> slots) {
    static final Seen NOTHING = new Seen(0, List.of());
  }

  public LogicalSlotWatch(LocalInstance instance) {
    this.instance = instance;

    this.local = new PersistentSession(instance.config(), Optional.empty());
    restoreDefaults();
  }

  /** Without feedback for a moment, the primary could remove rows that the copies need. */
  private void restoreDefaults() {
    try {
      Path file = new HostOwnedFiles(instance.config()).ownConfFile();
      Map<String, String> before = AutoConf.parse(DurableFiles.read(file).orElse("")).settings();
      configure("on".equals(before.get(FEEDBACK)), "on".equals(before.get(SYNC)));
    } catch (IOException e) {
      LOGGER.debug("the first round decides on the synchronization of slots", e);
    }
  }

  /** Lets the runner begin the rounds. */
  public void addTo(ReconciliationRunner runner) {
    runner.addCheck(
        turn ->
            Schedule.every(INTERVAL)
                .onlyIf(turn.answers() && turn.facts().incarnation() != incarnationWithoutSlots),
        turn ->
            backoff.run(
                isSettled(turn),
                instance.readWalFingerprint(),
                () -> runRound(turn.facts().incarnation())),
        new TaskWorker(rounds));
  }

  /** Adds what the last round has seen to the facts. */
  public LocalFacts addSlots(LocalFacts facts) {
    long incarnation = facts.incarnation();
    if (incarnation == 0) {
      instance.findings().publish(SUBJECT, List.of());
    }
    return facts.withFailoverSlots(LogicalSlot.listReady(getLastSeenSlots(incarnation)));
  }

  public List<LostSlot> listLostSlots() {
    return lost;
  }

  /** Returns the walsenders whose consumers can continue on the next primary. */
  public List<Integer> listResumableSenders(long incarnation) {
    return getLastSeenSlots(incarnation).stream()
        .filter(LogicalSlot::failover)
        .map(LogicalSlot::reader)
        .toList();
  }

  private List<LogicalSlot> getLastSeenSlots(long incarnation) {
    Seen last = seen;
    return last.incarnation() == incarnation ? last.slots() : List.of();
  }

  private boolean isSettled(Turn turn) {
    List<LogicalSlot> copies = seen.slots().stream().filter(LogicalSlot::synced).toList();
    return hidden.isEmpty()
        && !instance.findings().has(SUBJECT)
        && (turn.primary().isPresent() || LogicalSlot.listReady(copies).equals(ofPrimary));
  }

  private void runRound(long incarnation) throws SQLException, IOException {
    try {
      SuperuserSession session =
          local.getOrOpen(incarnation, instance.config().times().busyTimeout());
      SlotSupport support = LogicalSlotReader.readSupport(session);
      if (support != SlotSupport.NONE) {
        update(incarnation, session, support);
        return;
      }
      publish(List.of());
      if (apply(session, LogicalSlotPlan.plan(support, Source.NONE, List.of(), Optional.empty()))) {
        incarnationWithoutSlots = incarnation; // only a restart changes wal_level
        closeSessions();
      }
    } catch (SQLException | IOException e) {
      disconnect();
      if (!SuperuserSession.isStartingOrStopping(e)) {
        throw e;
      }
    } finally {
      local.finishRound();
    }
  }

  private void update(long incarnation, SuperuserSession session, SlotSupport support)
      throws SQLException, IOException {
    // Read before the state, because a promotion may disable it.
    boolean decodes = LogicalSlotReader.isDecodingEnabled(session);
    ServerState state = ServerState.read(session);
    boolean moves = support == SlotSupport.FAILOVER;
    // A switchover must not count on a copy that the promotion would drop.
    Lsn fork =
        moves && state.inRecovery()
            ? new UnsafeSlots(instance).findLastLossyFork().orElse(Lsn.ZERO)
            : Lsn.ZERO;
    List<LogicalSlot> slots = LogicalSlotReader.read(session.connectionForQueries(), fork);
    seen = moves ? new Seen(incarnation, slots) : Seen.NOTHING;
    Optional<Upstream> upstream =
        ConnInfo.parseUpstream(state.settings().primaryConninfo())
            .filter(u ->
                state.inRecovery() && Address.parse(u.address()).isPresent() && !u.isForCatchUp());
    if (upstream.filter(Upstream::isOfStandbyCluster).isPresent()
        && !PrimacyDatabase.exists(session)) {
      upstream = Optional.empty(); // the sync worker could not log in to a source without Primacy
    }
    if (!decodes && state.isStreaming()) {
      // The primary has no valid logical slot, and PostgreSQL would refuse to start the worker.
      ofPrimary = List.of();
    }
    if (!decodes) {
      upstream = Optional.empty();
    }
    Source source =
        upstream.map(u -> u.isStandby() ? Source.STANDBY : Source.PRIMARY).orElse(Source.NONE);
    // What does not depend on the primary must not wait for its answer.
    apply(session, LogicalSlotPlan.plan(support, source, slots, Optional.empty()));
    if (!moves || upstream.isEmpty()) {
      disconnect();
    } else if (state.isStreaming()) {
      SlotSynchronization current = connect(upstream.get());
      ofPrimary = current.readSlotsOfPrimary();
      current.recordProgress(slots, ofPrimary);
      apply(session, LogicalSlotPlan.plan(support, source, slots, Optional.of(ofPrimary)));
      seen = new Seen(incarnation, LogicalSlotReader.read(session.connectionForQueries(), fork));
    }
    if (state.inRecovery()) {
      List<String> ready = LogicalSlot.listReady(seen.slots());
      lacking = ofPrimary.stream().filter(name -> !ready.contains(name)).toList();
      Optional<List<String>> wanted =
          state.isStreaming() ? Optional.of(ofPrimary) : Optional.empty();
      // In a standby cluster, only the leader can have copies.
      boolean followsLeader = upstream.filter(Upstream::isStandbyLeader).isPresent();
      publish(
          LogicalSlotFindings.checkStandby(session, slots, wanted, source == Source.STANDBY)
              .stream()
              .filter(one ->
                  !followsLeader
                      || one.getKind()
                          != ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED)
              .toList());
    } else {
      recordLosses(state, slots);
      publish(LogicalSlotFindings.checkPrimary(session, support, slots));
    }
    lost = LostSlotsFile.read(instance.config());
  }

  private SlotSynchronization connect(Upstream upstream) throws SQLException, IOException {
    if (synchronization == null || !synchronization.upstream().equals(upstream)) {
      disconnect();
      synchronization = new SlotSynchronization(instance, upstream);
    }
    return synchronization;
  }

  /** Returns whether all changes were made. */
  private boolean apply(SuperuserSession session, List<Step> changes)
      throws SQLException, IOException {
    for (Step change : changes) {
      if (rounds.isShutDown()
          || !instance.gate().call(change.kind(), () -> carryOut(session, change)).orElse(false)) {
        return false;
      }
    }
    return true;
  }

  private boolean carryOut(SuperuserSession session, Step change) throws SQLException {
    switch (change) {
      case Configure(boolean feedback, boolean sync) -> configure(feedback, sync);
      case HurryCopies() -> Objects.requireNonNull(synchronization).speedUpCopies(session);
      case DropOriginal(String name) -> {
        return Objects.requireNonNull(synchronization).dropOriginal(session, name);
      }
    }
    return true;
  }

  private void configure(boolean feedback, boolean sync) {
    instance.setDefault(FEEDBACK, feedback ? Optional.of("on") : Optional.empty());
    instance.setDefault(SYNC, sync ? Optional.of("on") : Optional.empty());
  }

  /**
   * Records the logical slots of which this new primary has no usable copy. Many consumers silently
   * create a missing slot again, so the agent must report the loss.
   */
  private void recordLosses(ServerState state, List<LogicalSlot> slots) throws IOException {
    List<String> copied =
        LogicalSlot.listReady(slots.stream().filter(LogicalSlot::synced).toList());
    List<String> missing = lacking.stream().filter(name -> !copied.contains(name)).toList();
    if (!missing.isEmpty()) {
      int timeline = state.timeline().orElse(Timeline.FIRST.number());
      LostSlotsFile.add(
          instance.config(), instance.directory().historyFiles().readTimeline(timeline), missing);
      LOGGER.warn(
          "this node became primary without a usable copy of the logical slots {}", missing);
    }
    lacking = List.of();
    ofPrimary = List.of();
  }

  private void publish(List<ServerFinding> found) {
    hidden.keySet().retainAll(found.stream().map(ServerFinding::getName).toList());
    instance.findings().publish(SUBJECT, found.stream().filter(this::isShown).toList());
  }

  private boolean isShown(ServerFinding finding) {
    return !OFTEN_BRIEF.contains(finding.getKind())
        || hidden
            .computeIfAbsent(finding.getName(), _ -> Deadline.after(FINDING_GRACE_PERIOD))
            .hasPassed();
  }

  private void disconnect() {
    if (synchronization != null) {
      synchronization.close();
      synchronization = null;
    }
  }

  private void closeSessions() {
    disconnect();
    local.close();
  }

  @Override
  public void close() {
    rounds.enqueue(this::closeSessions);
    rounds.shutDown();
  }
}
