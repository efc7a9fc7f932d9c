package dev.primacy.agent.logical;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.node.ObservedServer.Upstream;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.KeptSession;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the logical slots about once a second, in a thread of its own, so no failover waits for
 * it. It switches PostgreSQL's synchronization on while there is something to copy.
 */
public final class LogicalSlotWatch implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(LogicalSlotWatch.class);

  private static final String SUBJECT = "logical slots";
  private static final String FEEDBACK = "hot_standby_feedback";
  private static final String SYNC = "sync_replication_slots";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration LOSS_IS_SHOWN = Duration.ofDays(1);
  // After each change of primary, these are true for some seconds.
  private static final Set<ServerFindingKind> OFTEN_BRIEF =
      Set.of(
          ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED,
          ServerFindingKind.SERVER_FINDING_KIND_CONSUMERS_WAIT);
  private static final Duration BRIEF = Duration.ofSeconds(30);

  private final LocalInstance instance;
  private final BooleanSupplier isPaused;
  private final BackgroundTask rounds = BackgroundTask.named("logical-slots");
  private volatile Seen seen = Seen.NOTHING;
  private volatile long incarnationWithoutSlots;
  private volatile boolean isClosed;

  // Only the thread of a round uses these, under the lock of this object.
  private final KeptSession local;
  private final Map<String, Deadline> lost = new TreeMap<>();
  private final Map<String, Deadline> hidden = new TreeMap<>();
  private @Nullable SlotSynchronization synchronization;
  private List<String> ofPrimary = List.of();
  private List<String> lacking = List.of();

  /** The slots of one incarnation of the server, if they can survive a failover at all. */
  private record Seen(long incarnation, List<LogicalSlot> slots) {
    static final Seen NOTHING = new Seen(0, List.of());
  }

  public LogicalSlotWatch(LocalInstance instance, BooleanSupplier isPaused) {
    this.instance = instance;
    this.isPaused = isPaused;
    this.local = new KeptSession(instance.config(), Optional.empty());
    continueAsBefore();
  }

  /** Without feedback for a moment, the primary could remove rows that the copies need. */
  private void continueAsBefore() {
    try {
      Path file = new HostOwnedFiles(instance.config()).ownConfFile();
      Map<String, String> before = AutoConf.parse(DurableFiles.read(file).orElse("")).settings();
      configure("on".equals(before.get(FEEDBACK)), "on".equals(before.get(SYNC)));
    } catch (IOException e) {
      LOGGER.debug("the first round decides on the synchronization of slots", e);
    }
  }

  /** Begins a round if one is due, and adds what the last one has seen to the facts. */
  public LocalFacts observe(LocalFacts facts) {
    long incarnation = facts.incarnation();
    boolean answers =
        facts.server() instanceof ObservedServer.Primary
            || facts.server() instanceof ObservedServer.Standby;
    if (answers && facts.token().isPresent() && incarnation != incarnationWithoutSlots) {
      rounds.start(INTERVAL, () -> round(incarnation));
    }
    return facts.withFailoverSlots(LogicalSlot.ready(slotsOf(incarnation)));
  }

  /** Returns the walsenders whose consumers can continue on the next primary. */
  public List<Integer> resumableSenders(long incarnation) {
    return slotsOf(incarnation).stream()
        .filter(LogicalSlot::failover)
        .map(LogicalSlot::reader)
        .toList();
  }

  private List<LogicalSlot> slotsOf(long incarnation) {
    Seen last = seen;
    return last.incarnation() == incarnation ? last.slots() : List.of();
  }

  private synchronized void round(long incarnation) {
    if (isClosed) {
      return;
    }
    try {
      SuperuserSession session = local.of(incarnation, instance.config().times().patience());
      SlotSupport support = SlotSupport.of(session);
      if (support == SlotSupport.NONE) {
        incarnationWithoutSlots = incarnation; // only a restart changes wal_level
        configure(false, false);
        publish(List.of());
        closeSessions();
        return;
      }
      ServerState state = ServerState.read(session);
      List<LogicalSlot> slots = LogicalSlot.read(session.connection());
      boolean moves = support == SlotSupport.FAILOVER;
      seen = moves ? new Seen(incarnation, slots) : Seen.NOTHING;
      Optional<Upstream> upstream =
          ConnInfo.upstream(state.settings().primaryConninfo())
              .filter(u -> Address.parse(u.address()).isPresent() && !u.isForCatchUp());
      boolean cascades = upstream.filter(Upstream::isStandby).isPresent();
      if (cascades) {
        configure(false, false); // PostgreSQL copies slots only from a primary
      }
      if (!moves || !state.inRecovery() || upstream.isEmpty()) {
        // Without an upstream, PostgreSQL would log a complaint at each new connection.
        configure(moves && !LogicalSlot.ready(slots).isEmpty(), false);
        disconnect();
      } else if (state.streaming()) {
        seen = new Seen(incarnation, follow(session, upstream.get(), slots));
      }
      if (!state.inRecovery()) {
        noteLosses(slots);
        publish(LogicalSlotFindings.ofPrimary(session, support, slots));
      } else {
        List<String> ready = LogicalSlot.ready(seen.slots());
        lacking = ofPrimary.stream().filter(name -> !ready.contains(name)).toList();
        publish(
            LogicalSlotFindings.ofStandby(
                session,
                slots,
                state.streaming() ? Optional.of(ofPrimary) : Optional.empty(),
                cascades));
      }
    } catch (SQLException | IOException e) {
      // Other checks report a server that does not answer, or refuses the login.
      LOGGER.debug("cannot look after the logical slots now", e);
      disconnect();
    } finally {
      local.endRound();
    }
  }

  /** Lets this standby copy its primary's slots. Returns its own slots afterwards. */
  private List<LogicalSlot> follow(
      SuperuserSession session, Upstream upstream, List<LogicalSlot> slots)
      throws SQLException, IOException {
    SlotSynchronization current = synchronization;
    if (current == null || !current.upstream().equals(upstream)) {
      disconnect();
      current = new SlotSynchronization(instance, upstream);
      synchronization = current;
    }
    ofPrimary = current.slotsOfPrimary();
    boolean mayChange = !isPaused.getAsBoolean() && !isClosed;
    if (mayChange && upstream.isStandby()) {
      boolean _ = current.dropOriginals(session, slots, ofPrimary);
    } else if (mayChange) {
      // Feedback delays vacuum on the primary, so it needs a reason. Only the worker can drop a
      // copy.
      boolean isNeeded = !ofPrimary.isEmpty() || slots.stream().anyMatch(LogicalSlot::synced);
      configure(isNeeded, current.advance(session, slots, ofPrimary) && isNeeded);
    }
    return LogicalSlot.read(session.connection());
  }

  private void configure(boolean feedback, boolean sync) {
    if (!isPaused.getAsBoolean()) {
      instance.setDefault(FEEDBACK, feedback ? Optional.of("on") : Optional.empty());
      instance.setDefault(SYNC, sync ? Optional.of("on") : Optional.empty());
    }
  }

  /** Many consumers make a missing slot again without a word, so the loss must be told here. */
  private void noteLosses(List<LogicalSlot> slots) {
    List<String> copied = LogicalSlot.ready(slots.stream().filter(LogicalSlot::synced).toList());
    lacking.stream()
        .filter(name -> !copied.contains(name))
        .forEach(name -> lost.put(name, Deadline.in(LOSS_IS_SHOWN)));
    lacking = List.of();
    ofPrimary = List.of();
  }

  private void publish(List<ServerFinding> found) {
    hidden.keySet().retainAll(found.stream().map(ServerFinding::getName).toList());
    lost.values().removeIf(Deadline::hasPassed);
    instance
        .findings()
        .publish(
            SUBJECT,
            Stream.concat(
                    found.stream().filter(this::isShown),
                    lost.keySet().stream().map(LogicalSlotFindings::lost))
                .toList());
  }

  private boolean isShown(ServerFinding finding) {
    return !OFTEN_BRIEF.contains(finding.getKind())
        || hidden.computeIfAbsent(finding.getName(), _ -> Deadline.in(BRIEF)).hasPassed();
  }

  private void disconnect() {
    if (synchronization != null) {
      synchronization.close();
      synchronization = null;
    }
  }

  private synchronized void closeSessions() {
    disconnect();
    local.close();
  }

  @Override
  public void close() {
    isClosed = true;
    TaskSupervisor.spawn("logical-slots", this::closeSessions); // a round may hang
  }
}
