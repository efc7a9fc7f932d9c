package dev.primacy.manager.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.Controller;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.os.FailureText;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controller of one cluster, which is replaced if it throws an exception. So a bug that one
 * cluster hits ends neither the manager nor the failovers of the others.
 *
 * <p>A controller in an unknown state must not continue. Its successor knows only what survives a
 * restart of the manager. Not thread-safe: only the control thread uses it.
 */
final class SupervisedController {

  private static final Logger LOGGER = LoggerFactory.getLogger(SupervisedController.class);

  // A fault that repeats must not flood the Raft log. The backoff is far shorter than a lease.
  static final Duration BACKOFF = Duration.ofMillis(500);
  // Long enough for a monitoring system to see a single fault.
  static final Duration FAULT_TTL = Duration.ofMinutes(5);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);
  private static final int MAX_TEXT_LENGTH = 200;

  private record Fault(String text, MonoTime at) {}

  private Controller controller;
  private ClusterState state;
  private SortedMap<NodeId, NodeHighWaterMark> remembered;
  private Optional<ClusterView> lastView = Optional.empty();
  private Optional<MonoTime> replacedAt = Optional.empty();
  private Optional<Fault> fault = Optional.empty();
  private Optional<MonoTime> loggedAt = Optional.empty();

  SupervisedController(
      ClusterState state, int managers, SortedMap<NodeId, NodeHighWaterMark> remembered) {
    this.state = state;
    this.remembered = remembered;
    controller = new Controller(state, managers, remembered);
  }

  ClusterState state() {
    return state;
  }

  void acceptInput(ControllerInput input, MonoTime now) {
    if (input instanceof ControllerInput.Committed(var committed)) {
      state = committed;
    }
    // The successor sees no observation during its backoff: one of them may have caused the fault.
    if (!ControlLoop.isRepeated(input) || !isBackingOff(now)) {
      runGuarded(() -> controller.acceptInput(input, now), now);
    }
  }

  /** Passes on the actions that follow from all inputs so far. */
  void emitOutputs(Consumer<ControllerOutput> outputs, MonoTime now) {
    if (!isBackingOff(now)) {
      runGuarded(() -> controller.computeOutputs(now).forEach(outputs), now);
    }
  }

  /** Returns the cluster's present state, or else the last one that could be built. */
  Optional<Snapshot> snapshot(MonoTime now) {
    boolean isNew = renewView(now);
    // If building the view failed, the controller was replaced. Try once more with its successor.
    boolean isOutdated = !isNew && !renewView(now);
    return lastView.map(
        view -> new Snapshot(view, controller.waiting(), findRecentFault(now), isOutdated));
  }

  private boolean renewView(MonoTime now) {
    Controller asked = controller;
    runGuarded(() -> lastView = Optional.of(asked.buildView(now)), now);
    return controller == asked;
  }

  /** Runs work for this cluster, and replaces the controller if that fails. */
  void runGuarded(Runnable work, MonoTime now) {
    try {
      work.run();
    } catch (RuntimeException | StackOverflowError bug) {
      report(bug, now);
      lastView.ifPresent(view -> remembered = view.highWaterMarks());
      controller = controller.createSuccessor(state, remembered, now);
      replacedAt = Optional.of(now);
    }
  }

  /** Logs a bug, and shows it in the next snapshots. */
  void report(Throwable bug, MonoTime now) {
    String text = FailureText.describe(bug).replaceAll("\\p{Cntrl}", " ");
    fault =
        Optional.of(new Fault(text.substring(0, Math.min(text.length(), MAX_TEXT_LENGTH)), now));
    if (loggedAt.filter(at -> isWithin(at, LOG_INTERVAL, now)).isEmpty()) {
      loggedAt = Optional.of(now);
      LOGGER
          .atError()
          .addKeyValue("cluster", state.id())
          .setCause(bug)
          .log(
              "a bug has interrupted this manager's work for the cluster, and it starts again; the"
                  + " data are safe, but a failover may not work while this repeats; please report"
                  + " it with these lines");
    }
  }

  private boolean isBackingOff(MonoTime now) {
    return replacedAt.filter(at -> isWithin(at, BACKOFF, now)).isPresent();
  }

  private Optional<String> findRecentFault(MonoTime now) {
    return fault.filter(known -> isWithin(known.at(), FAULT_TTL, now)).map(Fault::text);
  }

  private static boolean isWithin(MonoTime since, Duration time, MonoTime now) {
    return now.since(since).compareTo(time) < 0;
  }
}
