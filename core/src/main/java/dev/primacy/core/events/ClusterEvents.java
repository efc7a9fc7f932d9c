package dev.primacy.core.events;

import static dev.primacy.core.events.LogLine.info;
import static dev.primacy.core.events.LogLine.warning;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds the events of one cluster for a manager's log, and tells each one once. Not thread-safe.
 */
public final class ClusterEvents {

  // Shorter problems are not logged: they are usual on a busy host, and end by themselves.
  private static final Duration SUSPICION_LOG_THRESHOLD = Duration.ofSeconds(1);
  private static final Duration LOG_THRESHOLD = Duration.ofSeconds(5);

  // This many outages are kept, so that a later leader can record those that the last leader could
  // not.
  private static final int MAX_OUTAGES = 10;

  private final Function<NoActionReason, String> reasons;
  private final Consumer<LogLine> log;

  private final WriteGapMeter gaps = new WriteGapMeter();
  private final List<Outage> outages = new ArrayList<>();
  private final Set<Verdict> toldVerdicts = new TreeSet<>();
  private final Set<String> toldReasons = new TreeSet<>();
  private final Set<NodeId> silent = new TreeSet<>();
  private final Set<NodeId> down = new TreeSet<>();
  private Optional<ClusterState> told = Optional.empty();
  private MonoTime listensSince;
  private MonoTime lastViewAt;
  private MonoTime nextViewDue;
  private MonoTime hadPrimaryAt;
  private Optional<MonoTime> stallEndedAt = Optional.empty();
  private boolean commitsWait;

  /**
   * @param reasons the words of {@code primacy status} for why the leader does nothing
   */
  public ClusterEvents(
      Function<NoActionReason, String> reasons, Consumer<LogLine> log, MonoTime now) {
    this.reasons = reasons;
    this.log = log;
    listensSince = now;
    lastViewAt = now;
    nextViewDue = now;
    hadPrimaryAt = now;
  }

  /**
   * Logs what has happened since the last view.
   *
   * @param nowMillis the time of day, with which outages are dated
   */
  public void logChanges(ClusterView view, Optional<NoActionReason> waiting, long nowMillis) {
    recordOwnStall(view);
    Optional<Outage> ended = gaps.measure(view, nowMillis);
    ClusterState state = view.state();
    if (told.isEmpty()) {
      if (mayReplayOldEntries(view)) {
        return;
      }
      state
          .lastConfirmedEpoch()
          .ifPresent(p ->
              log.accept(
                  info(
                      "the last confirmed primary is %s (epoch %s)"
                          .formatted(p.primary(), p.epoch()))));
    } else if (told.get().revision() != state.revision()) {
      new StateChanges(told.get(), state, line -> log.accept(markIfLate(line, view)))
          .logAll(ended.flatMap(Outage::length));
    }
    ended.ifPresent(this::addOutage);
    Optional<PrimaryEpoch> primary =
        state
            .lastConfirmedEpoch()
            .filter(p -> p.epoch().equals(state.epoch()) && !state.isObserved());
    if (told.filter(old -> old.epoch().equals(state.epoch())).isEmpty()) {
      toldVerdicts.clear();
    }
    told = Optional.of(state);
    if (primary.isPresent() && !hasMissedAnEpoch(view)) {
      logPrimaryVerdict(primary.get().primary(), view);
    }
    for (NodeId node : state.nodes().ids()) {
      logNodeChanges(node, primary.filter(p -> p.primary().equals(node)).isPresent(), view);
    }
    logOutage(view, primary.isPresent(), waiting);
    logWaitingCommits(view);
  }

  /** Returns the outages, with the same lengths as in the log. */
  public ObservedOutages getOutages() {
    return new ObservedOutages(
        Stream.concat(outages.stream(), gaps.findOngoing().stream()).toList(), gaps.isCalm());
  }

  private void addOutage(Outage outage) {
    outages.add(outage);
    if (outages.size() > MAX_OUTAGES) {
      outages.removeFirst();
    }
    if (outage.operation() != 0) {
      // An outage with a change of primary is logged in the line about the new primary.
      return;
    }
    outage
        .length()
        .ifPresent(length ->
            log.accept(
                new LogLine(
                    length.compareTo(LOG_THRESHOLD) >= 0,
                    "writes stopped for %s, and work again: %s"
                        .formatted(Amounts.formatMillis(length.toMillis()), outage.cause()))));
  }

  /**
   * Whether this manager may still be applying old log entries after its start. Those entries are
   * not new events. The orders that the agents have accepted show how far the log has really got.
   */
  private boolean mayReplayOldEntries(ClusterView view) {
    return !hasLasted(listensSince, LOG_THRESHOLD.multipliedBy(2), view)
        && view.state().revision()
            < view.observationsByNode().values().stream()
                .flatMap(node -> node.report().stream())
                .mapToLong(heard -> heard.report().memory().accepted().index())
                .max()
                .orElse(Long.MAX_VALUE);
  }

  /** A manager whose own host has stalled must not blame the agents for the silence. */
  private void recordOwnStall(ClusterView view) {
    if (hasLasted(nextViewDue, LOG_THRESHOLD, view)) {
      log.accept(
          warning(
              "this manager did not run for %s, probably because its host has stalled"
                  .formatted(Amounts.formatMillis(view.now().millisSince(nextViewDue)))));
      stallEndedAt = Optional.of(view.now());
      hadPrimaryAt = view.now();
    }
    // A stall may be too short for that warning, or lie in the time in which no view was due.
    if (hasLasted(nextViewDue, SUSPICION_LOG_THRESHOLD, view)
        || hasLasted(lastViewAt, LOG_THRESHOLD, view)) {
      listensSince = view.now();
    }
    lastViewAt = view.now();
    nextViewDue =
        view.computeIdleDeadline().isBefore(view.now()) ? view.now() : view.computeIdleDeadline();
  }

  /** After a stall, a manager first applies what the others have decided meanwhile. */
  private LogLine markIfLate(LogLine line, ClusterView view) {
    return stallEndedAt.filter(end -> !hasLasted(end, LOG_THRESHOLD, view)).isPresent()
        ? new LogLine(line.isWarning(), "during or just after the stall: " + line.text())
        : line;
  }

  /**
   * Whether an agent has accepted a later epoch than this manager knows. An agent may then have
   * stopped the old primary on an order, which looks like a crash.
   */
  private static boolean hasMissedAnEpoch(ClusterView view) {
    return view.listFreshReports()
        .anyMatch(report -> report.memory().accepted().epoch().compareTo(view.state().epoch()) > 0);
  }

  private void logPrimaryVerdict(NodeId node, ClusterView view) {
    Verdict verdict = view.judgement().verdict();
    if (view.judgement().isUnsuspicious()) {
      if (!toldVerdicts.isEmpty()) {
        log.accept(info(node + " is healthy again, and stays primary"));
      }
      toldVerdicts.clear();
    } else if ((hasFailed(view)
            || view.suspectedSince()
                .filter(since -> hasLasted(since, SUSPICION_LOG_THRESHOLD, view))
                .isPresent())
        && toldVerdicts.add(verdict)) {
      log.accept(
          warning(
              VerdictText.describe(new EpochCause(node, verdict, view.judgement().evidence()))));
    }
  }

  private void logNodeChanges(NodeId node, boolean isPrimary, ClusterView view) {
    Optional<NodeObservations.Heard> last = view.observations(node).report();
    MonoTime heardAt = last.map(NodeObservations.Heard::at).orElse(listensSince);
    if (hasLasted(heardAt, LOG_THRESHOLD, view)) {
      if (!isPrimary && hasLasted(listensSince, LOG_THRESHOLD, view) && silent.add(node)) {
        log.accept(
            warning(
                "the agent of %s has not answered for %s"
                    .formatted(node, Amounts.formatMillis(view.now().millisSince(heardAt)))));
      }
    } else if (silent.remove(node)) {
      log.accept(info("the agent of " + node + " answers again"));
    }
    last.map(NodeObservations.Heard::report).ifPresent(this::logStandbyChanges);
  }

  private void logStandbyChanges(AgentReport report) {
    if (report.server() instanceof ObservedServer.Down
        && report.memory().goal().followsUpstream()
        && down.add(report.node())) {
      log.accept(warning("PostgreSQL on the standby " + report.node() + " is down"));
    } else if (report.server() instanceof ObservedServer.Standby && down.remove(report.node())) {
      log.accept(info("PostgreSQL on the standby " + report.node() + " runs again"));
    }
  }

  private void logOutage(ClusterView view, boolean isConfirmed, Optional<NoActionReason> waiting) {
    if (!view.state().hasHadPrimary() || (isConfirmed && !hasFailed(view))) {
      hadPrimaryAt = view.now();
      if (view.isPrimaryUp()) {
        toldReasons.clear();
      }
    } else if (hasLasted(hadPrimaryAt, LOG_THRESHOLD, view)) {
      String why = waiting.map(reasons).orElse("");
      if ((toldReasons.isEmpty() || !why.isEmpty()) && toldReasons.add(why)) {
        log.accept(
            warning(
                "there has been no working primary for %s; %s"
                    .formatted(
                        Amounts.formatMillis(view.now().millisSince(hadPrimaryAt)),
                        why.isEmpty() ? "to see why: primacy status " + view.state().id() : why)));
      }
    }
  }

  private void logWaitingCommits(ClusterView view) {
    boolean waits =
        view.syncReplication()
            .shortSince()
            .filter(since -> hasLasted(since, LOG_THRESHOLD, view))
            .isPresent();
    if (view.isPrimaryUp() && waits != commitsWait) {
      commitsWait = waits;
      log.accept(
          waits
              ? warning("writes wait, because too few synchronous standbys reply to the primary")
              : info("writes no longer wait for missing standbys"));
    }
  }

  private static boolean hasFailed(ClusterView view) {
    return NoActionReason.forVerdict(view.judgement().verdict()).isEmpty();
  }

  private static boolean hasLasted(MonoTime since, Duration time, ClusterView view) {
    return view.now().since(since).compareTo(time) >= 0;
  }
}
