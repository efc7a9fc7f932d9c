package dev.primacy.core.decision;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.node.ServerActivity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A side effect of a switchover that an operator should know beforehand. A warning never blocks the
 * switchover, because only people can weigh that cost.
 *
 * @param found what was found, with figures where there are any, and what the switchover does to it
 */
public record SwitchoverWarning(Kind kind, String found) {

  public enum Kind {
    NOT_INSPECTED,
    ARCHIVER_BEHIND,
    LONG_TRANSACTIONS,
    PREPARED_TRANSACTIONS,
    BACKUP_RUNNING,
    COLLATIONS_DIFFER,
    SLOTS_LOST,
    /** A host lacks a locale or a library that another host has. */
    MISSING_ON_HOST,
    MISSING_EVERYWHERE,
    UNLOGGED_DATA,
    SETTINGS_DIFFER,
    /** The tags or the policy may keep writes from continuing. */
    WRITES_AT_RISK,
    POOLER
  }

  /** How many finished WAL files a healthy archiver may still have to archive. */
  private static final long USUALLY_UNARCHIVED = 1;

  /** The old or new primary, with the activity on its server if its agent reported any. */
  public record Inspected(NodeId node, Optional<ServerActivity> found) {}

  /** Returns everything that is known, and a warning for each node that could not be inspected. */
  public static List<SwitchoverWarning> of(Inspected primary, Inspected target) {
    List<SwitchoverWarning> warnings = new ArrayList<>();
    notInspected(primary).ifPresent(warnings::add);
    notInspected(target).ifPresent(warnings::add);
    primary.found().ifPresent(p -> leaving(primary.node(), p, warnings));
    if (primary.found().isPresent() && target.found().isPresent()) {
      moving(primary.found().get(), target.node(), target.found().get(), warnings);
    }
    warnings.addAll(FailoverWarnings.ofInventories(primary, List.of(target)));
    return List.copyOf(warnings);
  }

  static Optional<SwitchoverWarning> notInspected(Inspected node) {
    return node.found().isPresent()
        ? Optional.empty()
        : Optional.of(
            new SwitchoverWarning(
                Kind.NOT_INSPECTED,
                "the agent of %s did not answer in time, so its server was not checked"
                    .formatted(node.node())));
  }

  private static void leaving(NodeId node, ServerActivity found, List<SwitchoverWarning> warnings) {
    if (found.archiverFails() || found.unarchived() > USUALLY_UNARCHIVED) {
      String state = found.archiverFails() ? ", but its archiver fails" : "";
      warnings.add(
          new SwitchoverWarning(
              Kind.ARCHIVER_BEHIND,
              "%s can stop only when %d more WAL files are archived%s"
                  .formatted(node, found.unarchived(), state)));
    }
    if (found.longTransactions() > 0) {
      warnings.add(
          new SwitchoverWarning(
              Kind.LONG_TRANSACTIONS,
              "%d transactions are older than %s (the oldest: %s) and will be cancelled"
                  .formatted(
                      found.longTransactions(),
                      words(ServerActivity.LONG_TRANSACTION),
                      words(found.oldestTransaction()))));
    }
    if (found.prepared() > 0) {
      warnings.add(
          new SwitchoverWarning(
              Kind.PREPARED_TRANSACTIONS,
              "%d prepared transactions keep their locks; finish them on the new primary"
                  .formatted(found.prepared())));
    }
    if (found.backups() > 0) {
      warnings.add(
          new SwitchoverWarning(
              Kind.BACKUP_RUNNING,
              "%d running base backups of %s will be aborted".formatted(found.backups(), node)));
    }
  }

  static void moving(
      ServerActivity from, NodeId target, ServerActivity to, List<SwitchoverWarning> warnings) {
    List<String> differ =
        from.collations().entrySet().stream()
            .filter(c -> to.collations().containsKey(c.getKey()))
            .filter(c -> !c.getValue().equals(to.collations().get(c.getKey())))
            .map(c ->
                "%s (%s instead of %s)"
                    .formatted(c.getKey(), to.collations().get(c.getKey()), c.getValue()))
            .toList();
    if (!differ.isEmpty()) {
      warnings.add(
          new SwitchoverWarning(
              Kind.COLLATIONS_DIFFER,
              "%s has another collation version in %s, so indexes on text may be wrong there"
                  .formatted(target, String.join(", ", differ))));
    }
    List<String> lost =
        from.replicationSlots().stream().filter(s -> !to.replicationSlots().contains(s)).toList();
    if (!lost.isEmpty()) {
      warnings.add(
          new SwitchoverWarning(
              Kind.SLOTS_LOST,
              "%s lacks the replication slots %s, so their readers must set up replication again"
                  .formatted(target, String.join(", ", lost))));
    }
  }

  private static String words(Duration age) {
    long seconds = age.toSeconds();
    return seconds < 120
        ? seconds + " s"
        : seconds < 7200 ? seconds / 60 + " min" : seconds / 3600 + " h";
  }
}
