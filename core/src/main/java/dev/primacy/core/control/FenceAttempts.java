package dev.primacy.core.control;

import dev.primacy.core.control.ControllerOutput.SwitchOff;
import dev.primacy.core.decision.HostFencing;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.HostFences;
import dev.primacy.core.view.HostFences.Attempt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Starts the fence commands that are due, and remembers their results. A result counts only for the
 * leader and the operation that asked for it. Under the next leader or operation, the host may run
 * a primary again.
 */
final class FenceAttempts {

  private final SortedMap<NodeId, Attempt> attempts = new TreeMap<>();
  private final SortedMap<NodeId, SwitchOff> running = new TreeMap<>();
  private final List<SwitchOff> cancelled = new ArrayList<>();
  private SortedMap<NodeId, Duration> timeouts = Collections.emptySortedMap();

  void configure(SortedMap<NodeId, Duration> commands) {
    timeouts = commands;
  }

  boolean hasCommand(NodeId node) {
    return timeouts.containsKey(node);
  }

  /** Forgets all results, and cancels the commands that still run. */
  void forget() {
    cancelled.addAll(running.values());
    running.clear();
    attempts.clear();
  }

  void recordResult(SwitchOff request, Optional<String> failure, MonoTime now) {
    if (running.remove(request.node(), request)) {
      attempts.put(
          request.node(),
          failure.<Attempt>map(why -> new Attempt.Failed(now, why)).orElse(new Attempt.Off(now)));
    }
  }

  void cancel(List<ControllerOutput> outputs) {
    cancelled.forEach(request -> outputs.add(new ControllerOutput.CancelSwitchOff(request)));
    cancelled.clear();
  }

  void startDue(ClusterView view, List<ControllerOutput> outputs) {
    for (NodeId node : HostFencing.listNodesToFence(view)) {
      SwitchOff request = new SwitchOff(node, view.state().epoch(), view.now());
      running.put(node, request);
      attempts.put(node, new Attempt.Running(view.now()));
      outputs.add(request);
    }
  }

  HostFences buildView(Optional<PrimaryWalSample> sample, MonoTime now) {
    return timeouts.isEmpty()
        ? HostFences.NONE
        : new HostFences(
            timeouts,
            attempts,
            sample
                .filter(s -> hasCommand(s.primary()))
                .map(s -> s.estimateUnseenBytesUntil(computeLatestOffTime(s.primary(), now)))
                .orElseGet(OptionalLong::empty));
  }

  /**
   * Returns the latest time at which the host will be off. Until the fence command has succeeded,
   * it is assumed to need its whole timeout. Otherwise a host could be switched off for a failover
   * that the limit on data loss then forbids.
   */
  private MonoTime computeLatestOffTime(NodeId node, MonoTime now) {
    Duration timeout = timeouts.getOrDefault(node, Duration.ZERO);
    return switch (attempts.get(node)) {
      case Attempt.Off(MonoTime at) -> at;
      case Attempt.Running(MonoTime since) -> since.plus(timeout);
      case Attempt.Failed _ -> now.plus(timeout);
      case null -> now.plus(timeout);
    };
  }
}
