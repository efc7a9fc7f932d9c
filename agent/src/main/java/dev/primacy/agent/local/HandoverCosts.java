package dev.primacy.agent.local;

import dev.primacy.api.v1.ServerActivity;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.units.Amounts;
import dev.primacy.monitor.ActivityInspector;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Finds what a switchover would lose or interrupt, such as unlogged data or a running backup. It
 * looks only while the managers may replace this primary for being slow. One thread at a time may
 * call it.
 */
public final class HandoverCosts {

  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(5);
  private static final List<String> UNKNOWN =
      List.of("unlogged tables or a running backup, if there are any (not checked yet)");

  private final ActivityInspector inspector;
  private final BackgroundTask inspections = BackgroundTask.create("handover-costs");
  private AtomicReference<List<String>> found = new AtomicReference<>(UNKNOWN);

  public HandoverCosts(ActivityInspector inspector) {
    this.inspector = inspector;
  }

  /** Returns the costs in words, and begins the next inspection if it is due. */
  public List<String> list(boolean isSlowPrimary) {
    if (!isSlowPrimary) {
      found = new AtomicReference<>(UNKNOWN); // an inspection in progress must not count next time
      return List.of();
    }
    AtomicReference<List<String>> result = found;
    inspections.start(INTERVAL, () -> result.set(inspect()));
    return Objects.requireNonNull(result.get());
  }

  private List<String> inspect() {
    return switch (inspector.inspect(QUERY_TIMEOUT, SCAN_TIMEOUT)) {
      case ActivityInspector.Result.Failed(String reason) ->
          List.of(
              "unlogged tables or a running backup, if there are any (not checked: "
                  + reason
                  + ")");
      case ActivityInspector.Result.Found(ServerActivity activity) -> describe(activity);
    };
  }

  private static List<String> describe(ServerActivity activity) {
    List<String> costs = new ArrayList<>();
    if (activity.getInventory().getUnloggedCount() > 0) {
      costs.add(
          "the unlogged data of " + String.join(", ", activity.getInventory().getUnloggedList()));
    } else if (activity.getInventory().getIncomplete()) {
      costs.add("any unlogged table in a database that could not be checked");
    }
    if (activity.getBackups() > 0) {
      costs.add("a running backup");
    }
    if (activity.getLongTransactions() > 0) {
      costs.add(
          "a transaction that has run for "
              + Amounts.formatMillis(activity.getOldestTransactionMillis()));
    }
    activity.getReplicationSlotsList().stream()
        .map(HostCondition::describePhysicalSlot)
        .forEach(costs::add);
    return costs;
  }
}
