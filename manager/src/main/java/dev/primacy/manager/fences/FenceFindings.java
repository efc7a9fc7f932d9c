package dev.primacy.manager.fences;

import static dev.primacy.manager.diagnostics.DiagnosticCode.FENCE_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FENCE_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FENCE_UNUSABLE;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.FenceTest;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.candidate.OperatorEvidence;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.units.Units;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.HostFences.Attempt;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Describes the watchdogs and the fence commands of a cluster, for {@code explain} and {@code
 * check}.
 */
public final class FenceFindings {

  private final ClusterView view;
  private final List<Diagnostic> found = new ArrayList<>();

  private FenceFindings(ClusterView view) {
    this.view = view;
  }

  /** Returns what this manager knows without running a command. */
  public static List<Diagnostic> deriveFromState(
      ClusterView view, Map<NodeId, ServerDetails> details) {
    FenceFindings all = new FenceFindings(view);
    all.addWatchdogs(details);
    view.hostFences().timeouts().forEach(all::addAttempt);
    all.addEstimate();
    return List.copyOf(all.found);
  }

  /** Returns what follows from the settings of the cluster and its hosts. */
  public static List<Diagnostic> deriveFromSettings(
      ClusterView view, Map<NodeId, ServerDetails> details) {
    FenceFindings all = new FenceFindings(view);
    all.addWatchdogs(details);
    all.addEstimate();
    return List.copyOf(all.found);
  }

  public static List<Diagnostic> deriveFromTests(
      ClusterView view, SortedMap<ManagerId, List<FenceTest>> tests) {
    FenceFindings all = new FenceFindings(view);
    all.addTests(tests);
    return List.copyOf(all.found);
  }

  private void addWatchdogs(Map<NodeId, ServerDetails> details) {
    Optional<LeaseTerms> lease = view.state().policy().lease();
    for (NodeId node : view.state().nodes().ids()) {
      if (view.findFreshReport(node).isEmpty() || view.state().isObserved()) {
        continue;
      }
      String device = details.getOrDefault(node, ServerDetails.getDefaultInstance()).getWatchdog();
      if (device.isEmpty()) {
        if (lease.filter(LeaseTerms::needsWatchdog).isPresent()
            && !view.hostFences().hasCommand(node)) {
          found.add(
              FENCE_UNUSABLE.createWithSubject(
                  node.name(),
                  "has no usable watchdog, so a failover needs an operator if its host stops responding while commits wait for no standby",
                  "set agent.watchdog in its file, or accept with failover.fence=lease that a frozen primary may wake up and acknowledge commits that are lost"));
        }
      } else if (lease.isEmpty()) {
        found.add(
            (view.state().policy().synchronousStandbys() > 0 ? FENCE_READY : FENCE_IN_DOUBT)
                .createWithLabel(
                    node.name(),
                    "the watchdog %s is never armed, because this cluster uses no lease (docs/guides/fencing.md)"
                        .formatted(device),
                    ""));
      } else {
        add(
            FENCE_READY,
            node,
            "the watchdog %s of %s %s".formatted(device, node, describeWatchdogUse(node)),
            "");
      }
    }
  }

  private String describeWatchdogUse(NodeId node) {
    Optional<LeaseTerms> lease = view.state().findLongestLease(node);
    if (lease.isPresent() && view.state().isBackedByWatchdog(node)) {
      LeaseTerms terms = lease.get();
      return "backs its lease: if the host stops responding, it counts as fenced within %d s"
          .formatted(
              Math.ceilDiv(
                  terms
                      .computeTimeUntilFenced(view.state().policy().times().failoverDelay())
                      .toMillis(),
                  1000));
    }
    return "is ready; it is armed while that node acknowledges commits alone"
        + (view.state().policy().lease().filter(LeaseTerms::needsWatchdog).isPresent()
            ? ""
            : ", but a failover waits for it only with failover.fence=watchdog");
  }

  private void addAttempt(NodeId node, Duration timeout) {
    String command = "the fence command of " + node;
    switch (view.hostFences().attempts().get(node)) {
      case null ->
          add(
              FENCE_READY,
              node,
              command + " runs if nothing else confirms that the node has stopped as primary",
              "");
      case Attempt.Running(MonoTime since) ->
          add(
              FENCE_IN_DOUBT,
              node,
              "%s has run for %d s, of at most %s"
                  .formatted(
                      command, view.now().since(since).toSeconds(), Units.formatTime(timeout)),
              "");
      case Attempt.Off _ when OperatorEvidence.isSeenAlive(view, node) ->
          add(
              FENCE_UNUSABLE,
              node,
              command + " confirmed that the host is off, but its server still answers",
              "if that lasts, the fence command switches off the wrong host");
      case Attempt.Off _ -> add(FENCE_READY, node, command + " confirmed that the host is off", "");
      case Attempt.Failed(MonoTime at, String reason) ->
          add(
              FENCE_UNUSABLE,
              node,
              "%s failed %d s ago: %s".formatted(command, view.now().since(at).toSeconds(), reason),
              "the leading manager's journal has the command's output, and the command is tried again");
    }
  }

  /** Says why no host would be switched off, if the limit on the loss is the reason. */
  private void addEstimate() {
    long limit = view.state().policy().lossInForce().maxDataLoss().orElse(Long.MAX_VALUE);
    long unseen = view.hostFences().unseenBytes().orElse(0);
    if (unseen > limit) {
      PrimaryEpoch last = view.state().primaryEpochs().getLast();
      if (last.mayBeAsync() && !last.isBoundByLease()) {
        add(
            FENCE_IN_DOUBT,
            last.primary(),
            "%s may write %s until its fence command ends, more than failover.max_data_loss (%s), so a failover by that command needs an operator"
                .formatted(last.primary(), Amounts.formatBytes(unseen), Amounts.formatBytes(limit)),
            "shorten the command's timeout, or raise the limit, which lets a failover lose more commits");
      }
    }
  }

  private void addTests(SortedMap<ManagerId, List<FenceTest>> tests) {
    SortedMap<String, SortedMap<ManagerId, FenceTest>> byNode = new TreeMap<>();
    tests.forEach((manager, own) ->
        own.stream()
            .filter(test -> test.getCluster().equals(view.state().id().name()))
            .forEach(test ->
                byNode.computeIfAbsent(test.getNode(), _ -> new TreeMap<>()).put(manager, test)));
    if (byNode.isEmpty()) {
      return;
    }
    for (NodeId node : view.state().nodes().ids()) {
      SortedMap<ManagerId, FenceTest> byManager = byNode.remove(node.name());
      if (byManager == null) {
        found.add(
            FENCE_IN_DOUBT.createWithSubject(
                node.name(),
                "has no fence command, unlike other nodes",
                "add it to manager.fences"));
      } else {
        addTests(node, tests.keySet(), byManager);
      }
    }
    byNode
        .keySet()
        .forEach(name ->
            found.add(
                FENCE_IN_DOUBT.create(
                    "manager.fences names %s, which is no node of this cluster".formatted(name),
                    "correct or remove that entry")));
  }

  private void addTests(NodeId node, Set<ManagerId> managers, Map<ManagerId, FenceTest> tests) {
    List<ManagerId> working = new ArrayList<>();
    for (ManagerId manager : managers) {
      FenceTest test = tests.get(manager);
      String command = "the fence command of %s on manager %s".formatted(node, manager);
      if (test == null) {
        add(
            FENCE_UNUSABLE,
            node,
            command + " is missing",
            "add it to manager.fences there, and restart that manager");
      } else if (!test.hasAgeSeconds()) {
        add(FENCE_IN_DOUBT, node, command + " is still being tested", "check again in a moment");
      } else if (!test.getFailure().isEmpty()) {
        add(
            FENCE_UNUSABLE,
            node,
            "%s fails its test%s: %s"
                .formatted(command, describeAge(List.of(test)), test.getFailure()),
            view.findFreshReport(node).isPresent()
                ? "correct manager.fences there, or a failover may need an operator"
                : "if that host is off, switch it on");
      } else {
        working.add(manager);
      }
    }
    if (!working.isEmpty()) {
      add(
          FENCE_READY,
          node,
          "the fence command of %s works on %s, and says that the host is on%s"
              .formatted(node, LogLine.joinWithAnd(working), describeAge(tests.values())),
          "");
    }
  }

  private static String describeAge(Collection<FenceTest> tests) {
    long seconds = tests.stream().mapToLong(FenceTest::getAgeSeconds).max().orElse(0);
    return seconds <= 1 ? "" : " (tested %d s ago)".formatted(seconds);
  }

  private void add(DiagnosticCode code, NodeId node, String message, String remedy) {
    found.add(code.createFor(node.name(), message, remedy));
  }
}
