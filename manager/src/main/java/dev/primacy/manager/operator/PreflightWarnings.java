package dev.primacy.manager.operator;

import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_RUNNING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.LONG_TRANSACTIONS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NOT_INSPECTED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PREPARED_TRANSACTIONS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SETTINGS_DIFFER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SLOTS_MISSING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.UNLOGGED_DATA;
import static dev.primacy.manager.diagnostics.DiagnosticCode.WRITES_AT_RISK;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.DurabilityAdvice;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ServerDiagnostics;
import dev.primacy.monitor.ActivityInspector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds what a change of primary would interrupt, what applications would lack afterwards, and
 * which settings put a failover at risk. A warning blocks nothing, because only people can weigh
 * that cost.
 */
final class PreflightWarnings {

  private static final int MAX_NAMED = 10;

  /** The old or new primary, with the activity on its server if its agent reported any. */
  record Inspected(NodeId node, Optional<ServerActivity> found, String error) {
    Inspected(NodeId node, Optional<ServerActivity> found) {
      this(node, found, "");
    }

    Inspected(NodeId node, ActivityFound answer) {
      this(
          node,
          answer.hasFound() ? Optional.of(answer.getFound()) : Optional.empty(),
          answer.getError());
    }

    /**
     * Subtracts up to {@code most} clones from the number of running backups, because clones have
     * their own warnings.
     */
    Inspected withoutClones(int most) {
      return new Inspected(
          node,
          found.map(all ->
              all.toBuilder()
                  .setBackups(all.getBackups() - Math.min(all.getClones(), most))
                  .build()),
          error);
    }
  }

  private final List<Diagnostic> warnings = new ArrayList<>();

  private PreflightWarnings() {}

  /**
   * Returns the running primary, and then each running standby that may be promoted; or no node.
   */
  static List<NodeId> listNodesToInspect(ClusterView view) {
    return view.runningPrimary().isEmpty()
        ? List.of()
        : Stream.concat(
                Stream.of(view.state().primaryEpochs().getLast().primary()),
                view.state().nodes().ids().stream()
                    .filter(id -> view.runningStandby(id).isPresent() && !isExcluded(view, id)))
            .toList();
  }

  static List<Diagnostic> collectForSwitchover(Inspected primary, Inspected target) {
    PreflightWarnings all = new PreflightWarnings();
    all.addIfSilent(primary);
    all.addIfSilent(target);
    primary.found().ifPresent(found -> all.addInterrupted(primary.node(), found));
    all.compare(primary, List.of(target));
    return List.copyOf(all.warnings);
  }

  /**
   * Repeats what the agents have found about the archive and the logical slots, as far as this
   * switchover would lose something.
   */
  static List<Diagnostic> findLosses(
      ClusterId cluster, NodeId from, NodeId to, Map<NodeId, ServerDetails> details) {
    return Stream.of(from, to)
        .distinct()
        .flatMap(node ->
            details
                .getOrDefault(node, ServerDetails.getDefaultInstance())
                .getFindingsList()
                .stream()
                .filter(f ->
                    switch (f.getKind()) {
                      case SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK -> !node.equals(to);
                      case SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED,
                          SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT ->
                          node.equals(to);
                      default -> false;
                    })
                .map(f -> ServerDiagnostics.convert(cluster.name(), node.name(), f)))
        .toList();
  }

  /** Names the nodes whose rewind or clone a change of primary would interrupt. */
  static List<Diagnostic> findRebuilds(ClusterView view) {
    return view.state().nodes().byId().entrySet().stream()
        .filter(node ->
            node.getValue()
                .rebuild()
                .flatMap(rebuild ->
                    view.findFreshReport(node.getKey())
                        .filter(report -> report.facts().token().orElse(0) != rebuild.order()))
                .isPresent())
        .map(node ->
            BACKUP_RUNNING.createWithSubject(
                node.getKey().name(),
                "is being rewound or cloned, and would begin again unless it has copied all files",
                "wait until primacy status shows it streaming"))
        .toList();
  }

  static List<Diagnostic> collectForFailover(
      ClusterView view, Inspected primary, List<Inspected> standbys) {
    PreflightWarnings all = new PreflightWarnings();
    all.addIfSilent(primary);
    standbys.forEach(all::addIfSilent);
    all.compare(primary, standbys);
    all.warnings.addAll(findAlteredSettings(view.state().id(), primary, standbys));
    all.addRisks(view, view.state().primaryEpochs().getLast());
    return List.copyOf(all.warnings);
  }

  /** Names each {@code ALTER SYSTEM} that a change of primary would end, or put into force. */
  static List<Diagnostic> findAlteredSettings(
      ClusterId cluster, Inspected primary, List<Inspected> standbys) {
    return Stream.concat(
            compareAltered(cluster, primary, standbys),
            standbys.stream().flatMap(each -> compareAltered(cluster, each, List.of(primary))))
        .toList();
  }

  private static Stream<Diagnostic> compareAltered(
      ClusterId cluster, Inspected node, List<Inspected> others) {
    return inventory(node).getAlteredSettingsList().stream()
        .flatMap(name -> {
          String value = inventory(node).getFileSettingsOrDefault(name, "");
          // A node without any setting has not answered.
          return others.stream()
              .filter(other -> inventory(other).getFileSettingsCount() > 0)
              .filter(other -> !value.equals(inventory(other).getFileSettingsOrDefault(name, "")))
              .map(other -> other.node().name())
              .reduce((some, more) -> some + ", " + more)
              .map(lacking ->
                  SETTINGS_DIFFER.createWithLabel(
                      node.node().name(),
                      "ALTER SYSTEM has given %s a value that is not set on %s, so it changes with the primary"
                          .formatted(name, lacking),
                      "to set it for all nodes, type: primacy config set %s parameters.%s=%s"
                          .formatted(cluster, name, value.startsWith("#") ? "VALUE" : value)))
              .stream();
        });
  }

  private void addIfSilent(Inspected node) {
    if (!node.error().isEmpty()) {
      add(
          NOT_INSPECTED,
          node.node(),
          "was not checked: " + node.error(),
          "if that repeats, see PostgreSQL's log on that host");
    } else if (node.found().isEmpty()) {
      add(
          NOT_INSPECTED,
          node.node(),
          "was not checked, because its agent or its PostgreSQL did not answer in time",
          "try again in a moment");
    }
  }

  private void addInterrupted(NodeId node, ServerActivity found) {
    if (found.getLongTransactions() > 0) {
      add(
          LONG_TRANSACTIONS,
          "%d transactions are older than %s (the oldest: %s) and will be cancelled"
              .formatted(
                  found.getLongTransactions(),
                  formatAge(ActivityInspector.LONG_TRANSACTION_THRESHOLD),
                  formatAge(Duration.ofMillis(found.getOldestTransactionMillis()))),
          "");
    }
    if (found.getPreparedTransactions() > 0) {
      add(
          PREPARED_TRANSACTIONS,
          "%d prepared transactions keep their locks".formatted(found.getPreparedTransactions()),
          "finish them on the new primary");
    }
    if (found.getBackups() > 0) {
      add(
          BACKUP_RUNNING,
          "%d running base backups of %s will be aborted".formatted(found.getBackups(), node),
          "");
    }
  }

  private void addNotCarriedOver(ServerActivity from, NodeId target, ServerActivity to) {
    List<String> lost =
        from.getReplicationSlotsList().stream()
            .filter(s -> !to.getReplicationSlotsList().contains(s))
            .toList();
    if (!lost.isEmpty()) {
      add(
          SLOTS_MISSING,
          target,
          "lacks the replication slots %s, or the WAL that they need; as primary, it could not serve their readers"
              .formatted(String.join(", ", lost)),
          "let the readers catch up");
    }
  }

  private static String formatAge(Duration age) {
    long seconds = age.toSeconds();
    return seconds < 120
        ? seconds + " s"
        : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
  }

  private void compare(Inspected primary, List<Inspected> standbys) {
    for (Inspected standby : standbys) {
      if (primary.found().isPresent() && standby.found().isPresent()) {
        addNotCarriedOver(primary.found().get(), standby.node(), standby.found().get());
      }
    }
    Stream.concat(Stream.of(primary), standbys.stream()).forEach(this::addIfIncomplete);
    List<String> unlogged = inventory(primary).getUnloggedList();
    boolean stays = standbys.stream().allMatch(next -> next.node().equals(primary.node()));
    if (!unlogged.isEmpty() && !stays) {
      add(
          UNLOGGED_DATA,
          "on a new primary, unlogged tables are empty and unlogged sequences start again: "
              + String.join(", ", unlogged),
          "to keep one: alter table NAME set logged");
    }
    standbys.forEach(standby -> addDifferences(primary, standby));
  }

  private void addIfIncomplete(Inspected node) {
    if (inventory(node).getIncomplete()) {
      warnings.add(
          NOT_INSPECTED.createFor(
              node.node().name(),
              "not all databases of %s could be checked in time".formatted(node.node()),
              "try again in a moment"));
    }
  }

  private void addDifferences(Inspected primary, Inspected standby) {
    ServerInventory there = inventory(standby);
    new TreeMap<>(inventory(primary).getSettingsMap())
        .forEach((name, value) -> {
          String other = there.getSettingsOrDefault(name, value);
          if (!other.equals(value)) {
            Diagnostic differs =
                SETTINGS_DIFFER.createWithLabel(
                    standby.node().name(),
                    "%s is '%s', but '%s' on the primary %s"
                        .formatted(name, other, value, primary.node()),
                    "make it the same on both hosts");
            warnings.add(
                name.equals("archive_mode")
                    ? Diagnostics.addPossibleCauses(
                        differs,
                        ServerDiagnostics.formatCode(
                            ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_OFF))
                    : differs);
          }
        });
    List<String> rules =
        inventory(primary).getClientRulesList().stream()
            .filter(rule -> !there.getClientRulesList().contains(rule))
            .toList();
    if (!rules.isEmpty() && !there.getClientRulesList().isEmpty()) {
      add(
          SETTINGS_DIFFER,
          standby.node(),
          "lacks pg_hba.conf rules of the primary %s, so it may refuse its clients: %s"
              .formatted(primary.node(), formatFirstFew(rules)),
          "give both hosts the same rules");
    }
  }

  private void addRisks(ClusterView view, PrimaryEpoch primaryEpoch) {
    for (NodeId id : view.state().nodes().ids()) {
      if (primaryEpoch.newestRule().rule().includes(id)
          && !view.state().nodes().find(id).orElseThrow().settings().acknowledge()) {
        add(
            WRITES_AT_RISK,
            id,
            "has acknowledge: false, but commits wait for it until another standby can replace it",
            "");
      }
      if (view.isDelayed(id)
          && view.canAcknowledge(id)
          && view.state().policy().synchronousStandbys() > 0) {
        add(
            WRITES_AT_RISK,
            id,
            "suspends its recovery_min_apply_delay for a moment if writes wait for it",
            "to forbid that, give it the tag acknowledge: false, so that it is never a synchronous standby");
      }
    }
    addMissingFallback(view, primaryEpoch.primary());
  }

  /**
   * Warns if tags leave no spare standby that can acknowledge commits. Such a cluster is as exposed
   * as a two-node cluster, but does not get its automatic fallback to asynchronous commits.
   */
  private void addMissingFallback(ClusterView view, NodeId primary) {
    ClusterState state = view.state();
    List<String> unable =
        state.nodes().ids().stream()
            .filter(
                id -> !id.equals(primary) && !view.canAcknowledge(id) && !state.isOutOfService(id))
            .map(NodeId::name)
            .toList();
    int required = state.policy().synchronousStandbys();
    if (required > 0
        && !unable.isEmpty()
        && state.nodes().size() - 1 - unable.size() <= required
        && state.policy().synchronousFallback() instanceof AsyncFallbackPolicy.BySize
        && state.asyncFallbackDelay().isEmpty()) {
      add(
          WRITES_AT_RISK,
          "%s cannot acknowledge commits, so writes stop while a synchronous standby is down: synchronous.fallback=auto means never in this cluster"
              .formatted(String.join(", ", unable)),
          "add a standby, or " + DurabilityAdvice.describeFallback(state.id().name()));
    }
  }

  private static boolean isExcluded(ClusterView view, NodeId id) {
    return !view.state().nodes().mayBePromoted(id) || view.state().pauses().isNodePaused(id);
  }

  private static ServerInventory inventory(Inspected node) {
    return node.found()
        .map(ServerActivity::getInventory)
        .orElse(ServerInventory.getDefaultInstance());
  }

  private static String formatFirstFew(List<String> all) {
    return all.size() <= MAX_NAMED
        ? String.join(", ", all)
        : "%s and %d more"
            .formatted(String.join(", ", all.subList(0, MAX_NAMED)), all.size() - MAX_NAMED);
  }

  private void add(DiagnosticCode code, String message, String remedy) {
    warnings.add(code.create(message, remedy));
  }

  private void add(DiagnosticCode code, NodeId node, String predicate, String remedy) {
    warnings.add(code.createWithSubject(node.name(), predicate, remedy));
  }
}
