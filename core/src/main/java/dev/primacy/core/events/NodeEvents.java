package dev.primacy.core.events;

import static dev.primacy.core.events.LogLine.info;
import static dev.primacy.core.events.LogLine.warning;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.NodeControllerResult;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Finds the events of one node for its agent's log. A step that is tried again and again is told
 * once. Not thread-safe.
 */
public final class NodeEvents {

  private static final Duration LOG_THRESHOLD = Duration.ofSeconds(5);

  private final Consumer<LogLine> log;
  // The lines logged in this epoch since the node was last in the state that its order asks for.
  private final Set<String> told = new TreeSet<>();
  private Optional<AgentReport> last = Optional.empty();
  private Optional<NodeControllerResult> lastStep = Optional.empty();
  private MonoTime stepSince = new MonoTime(0);
  private boolean isExpectedToRun;
  private boolean hasToldOfWaiting;
  private Optional<LogLine> serverState = Optional.empty();

  public NodeEvents(Consumer<LogLine> log) {
    this.log = log;
  }

  /** Takes the newest report, and the step that follows from it. */
  public void logReport(AgentReport report, NodeControllerResult step, MonoTime now) {
    last.ifPresent(before -> logChanges(before, report));
    if (report.memory().isPaused() != last.filter(r -> r.memory().isPaused()).isPresent()) {
      isExpectedToRun = false;
      told.clear();
      log.accept(
          info(
              report.node()
                  + (report.memory().isPaused()
                      ? " is paused, so its agent only observes PostgreSQL"
                      : " is no longer paused")));
    }
    if (report.memory().isObserving() != last.filter(r -> r.memory().isObserving()).isPresent()) {
      serverState = Optional.empty();
      isExpectedToRun = false;
      told.clear();
      log.accept(
          info(
              "the agent of %s %s PostgreSQL"
                  .formatted(
                      report.node(),
                      report.memory().isObserving() ? "only observes" : "now manages")));
    }
    logChangesInPause(report);
    last = Optional.of(report);
    if (lastStep.filter(step::equals).isEmpty()) {
      lastStep = Optional.of(step);
      stepSince = now;
    }
    switch (step) {
      case NodeControllerResult.Remember _ -> {}
      case NodeControllerResult.Do(LocalEffect effect) -> {
        // A standby may be stopped before it cascades, to drop its copies of logical slots.
        if (effect instanceof LocalEffect.Stop
            || effect instanceof LocalEffect.StopCleanly
            || effect instanceof LocalEffect.Drain
            || effect instanceof LocalEffect.Rewind
            || (effect instanceof LocalEffect.Attach attach && attach.upstream().isStandby())) {
          isExpectedToRun = false;
        }
        describeEffect(effect, report).ifPresent(this::logOnce);
      }
      case NodeControllerResult.Rest(var why) when why == NodeControllerResult.Why.AS_ORDERED ->
          logGoalReached(report);
      case NodeControllerResult.Rest(var why) -> {
        if (now.since(stepSince).compareTo(LOG_THRESHOLD) >= 0) {
          describeWait(why, report)
              .ifPresent(line -> {
                logOnce(line);
                hasToldOfWaiting = true;
              });
        }
      }
    }
  }

  private void logGoalReached(AgentReport report) {
    isExpectedToRun =
        report.server() instanceof ObservedServer.Primary
            || report.server() instanceof ObservedServer.Standby
            || (isExpectedToRun && report.server() instanceof ObservedServer.Unresponsive);
    if (hasToldOfWaiting && isExpectedToRun) {
      log.accept(info("PostgreSQL on " + report.node() + " now runs as it should"));
    }
    hasToldOfWaiting = false;
    told.clear();
  }

  private void logChanges(AgentReport before, AgentReport now) {
    if (now.facts().isStoppedByLease() && !before.facts().isStoppedByLease()) {
      isExpectedToRun = false;
      log.accept(
          warning("PostgreSQL on " + now.node() + " was stopped because its lease had expired"));
    }
    if (isExpectedToRun && now.server() instanceof ObservedServer.Down down) {
      isExpectedToRun = false;
      log.accept(
          now.facts().stop().shutdown().isPresent() || down.end().isPresent()
              ? info("PostgreSQL on " + now.node() + " was shut down")
              : warning(
                  "PostgreSQL on "
                      + now.node()
                      + " has exited unexpectedly; its own log may say why"));
    }
    if (before.memory().enrolled() && !now.memory().enrolled()) {
      log.accept(
          warning(
              "the data directory does not match the agent's state files, so "
                  + now.node()
                  + " joins again as a new node"));
    }
    if (before.knowsOfAPrimary()
        && !before.memory().isObserving()
        && before.promisedEpoch().isBefore(now.promisedEpoch())) {
      told.clear();
      log.accept(
          info("the managers have begun a change of primary (epoch " + now.promisedEpoch() + ")"));
    }
    if (before.memory().rebuilt() < now.memory().rebuilt()) {
      told.clear();
      log.accept(
          info(
              "the new data of "
                  + now.node()
                  + " are in place; the rebuild is complete when it streams"));
    }
  }

  /**
   * Logs changes of the server's state in a pause. A paused agent takes no steps, so no other line
   * would show what happens to its server.
   */
  private void logChangesInPause(AgentReport report) {
    Optional<LogLine> state = describeServerState(report);
    if (state.isPresent()) {
      if (report.memory().isPassive() && serverState.isPresent() && !state.equals(serverState)) {
        log.accept(state.get());
      }
      serverState = state;
    }
  }

  private static Optional<LogLine> describeServerState(AgentReport report) {
    String server =
        "PostgreSQL on the %s node %s"
            .formatted(report.memory().isObserving() ? "observed" : "paused", report.node());
    return switch (report.server()) {
      case ObservedServer.Primary _ when report.memory().isObserving() ->
          Optional.of(info(server + " now runs as a primary"));
      case ObservedServer.Primary _ ->
          Optional.of(
              warning(
                  server
                      + " now runs as a primary; make sure that it is the only one: primacy resume --dry-run"));
      case ObservedServer.Standby _ -> Optional.of(info(server + " now runs as a standby"));
      case ObservedServer.Down _ -> Optional.of(info(server + " has stopped"));
      case ObservedServer.Absent _, ObservedServer.Unusable _, ObservedServer.Unresponsive _ ->
          Optional.empty();
    };
  }

  private void logOnce(LogLine line) {
    if (told.add(line.text())) {
      log.accept(line);
    }
  }

  private static Optional<LogLine> describeEffect(LocalEffect effect, AgentReport report) {
    NodeId node = report.node();
    return switch (effect) {
      case LocalEffect.CreateDatabaseCluster _ ->
          Optional.of(info(node + " creates the database cluster"));
      case LocalEffect.StartDetached _ ->
          Optional.of(info(node + " starts PostgreSQL as a standby"));
      case LocalEffect.Stop _ when report.server() instanceof ObservedServer.Primary ->
          Optional.of(
              warning(node + " stops PostgreSQL at once, because it may no longer be primary"));
      case LocalEffect.Stop _ when report.server() instanceof ObservedServer.Down ->
          Optional.of(info(node + " terminates the remaining processes of PostgreSQL"));
      case LocalEffect.Stop _ -> Optional.of(info(node + " stops PostgreSQL"));
      case LocalEffect.StopCleanly _ when report.facts().isPrimaryOfReplacedSite() ->
          Optional.of(
              warning(
                  node
                      + " shuts PostgreSQL down, because the other site was promoted and takes the writes; its data stay"));
      case LocalEffect.StopCleanly _ when report.memory().goal() instanceof Goal.StopPrimary ->
          Optional.of(info(node + " shuts PostgreSQL down, as planned"));
      case LocalEffect.StopCleanly _ ->
          Optional.of(
              warning(
                  node
                      + " shuts PostgreSQL down until the managers answer: it reaches neither their leader nor"
                      + " enough standbys, so another node may be primary, and clients would read stale data"));
      case LocalEffect.Drain _ ->
          Optional.of(info(node + " shuts PostgreSQL down for a switchover"));
      case LocalEffect.Checkpoint _ ->
          Optional.of(info(node + " prepares PostgreSQL for a quick stop"));
      case LocalEffect.Detach _ -> Optional.of(info(node + " stops receiving WAL"));
      case LocalEffect.Attach attach when attach.upstream().isForCatchUp() ->
          Optional.of(
              info(
                  "%s is to become primary, and first fetches the WAL that it lacks from the standby at %s"
                      .formatted(node, attach.upstream().address())));
      case LocalEffect.Attach attach ->
          Optional.of(
              info(
                  node
                      + (attach.upstream().isStandby()
                          ? " follows the standby at "
                          : " follows the primary at ")
                      + attach.upstream().address()));
      case LocalEffect.Promote promote ->
          Optional.of(info(node + " promotes PostgreSQL to timeline " + promote.timeline()));
      case LocalEffect.LoadRule load ->
          Optional.of(
              info(
                  "%s sets synchronous_standby_names to '%s'"
                      .formatted(node, load.rule().formatStandbyNames())));
      case LocalEffect.TakeOver _ ->
          Optional.of(info(node + " prepares PostgreSQL for primacy adopt"));
      case LocalEffect.OpenDrill drill ->
          Optional.of(info(node + " restarts PostgreSQL for a drill, on port " + drill.port()));
      case LocalEffect.LetGo _ ->
          Optional.of(info(node + " makes PostgreSQL independent of Primacy"));
      case LocalEffect.WriteMarker _ -> Optional.empty();
      case LocalEffect.Rewind rewind ->
          Optional.of(info(node + " rewinds its data to match " + rewind.source()));
      case LocalEffect.Clone clone ->
          Optional.of(info(node + " fetches the data that it needs to follow " + clone.source()));
    };
  }

  private Optional<LogLine> describeWait(NodeControllerResult.Why why, AgentReport report) {
    NodeId node = report.node();
    return switch (why) {
      // The managers know more about these waits, and log them.
      case AS_ORDERED, PAUSED, OBSERVING, NO_DATA, MARKER_UNACKNOWLEDGED -> Optional.empty();
      case NOT_ENROLLED -> Optional.of(info(node + " waits until the managers let it join"));
      case UNUSABLE_DATA, DATA_MISSED ->
          Optional.of(
              warning(
                  node
                      + " cannot use its data directory"
                      + (report.server() instanceof ObservedServer.Unusable(String reason)
                          ? ": " + reason
                          : "")));
      case FOREIGN_DATA ->
          Optional.of(
              warning(
                  node
                      + " cannot create the database cluster, because its data directory holds other data"));

      case NO_ANSWER ->
          Optional.of(
              report.facts().isStopping()
                  ? info("PostgreSQL on " + node + " is still shutting down")
                  : isExpectedToRun
                      ? warning("PostgreSQL on " + node + " does not answer its agent")
                      : info("PostgreSQL on " + node + " accepts no connections yet"));
      case REPLAYING -> Optional.of(info(node + " replays its WAL before it can go on"));
      case LEADER_UNPROVEN ->
          Optional.of(warning(node + " cannot go on until a majority of the managers answers"));
      case NO_LEASE ->
          Optional.of(
              warning(
                  node + " waits for the managers to give it a lease, which it needs for writes"));
      case NO_WATCHDOG ->
          Optional.of(info(node + " waits for the managers to record the state of its watchdog"));
      case DIVERGED ->
          Optional.of(warning(node + " cannot follow the primary, because its WAL has diverged"));
      case BELOW_CHOICE ->
          Optional.of(
              warning(
                  node + " is not promoted, because it holds less WAL than when it was chosen"));
      case PROMOTION_FAILED ->
          Optional.of(
              warning(node + " cannot be promoted in this epoch, and waits for the managers"));
      case NOT_PRIMARY_ANY_MORE ->
          Optional.of(
              warning(
                  node + " no longer runs as primary, and waits until the managers choose one"));
    };
  }
}
