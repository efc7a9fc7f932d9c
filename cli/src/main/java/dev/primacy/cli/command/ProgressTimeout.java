package dev.primacy.cli.command;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.observation.ProgressMarks;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * The time limit of one wait, counted from the last progress that a status has shown. No fixed
 * limit fits both a small database and the replay or the clone of a large one.
 */
public final class ProgressTimeout {
  /** The description of an option that sets such a limit ends with this. */
  public static final String HELP =
      " The time counts from the last progress, such as that of a replay. Default: ${DEFAULT-VALUE}.";

  private final Duration limit;
  private final ProgressMarks best = new ProgressMarks();
  private Deadline deadline;

  public ProgressTimeout(Duration limit) {
    this.limit = limit;
    this.deadline = Deadline.after(limit);
  }

  public boolean hasPassed() {
    return deadline.hasPassed();
  }

  /** Counts the limit from now. */
  public void restart() {
    deadline = Deadline.after(limit);
  }

  /** Restarts the limit if any node has advanced, and returns whether one has. */
  public boolean observe(ClusterStatus status) {
    return observe(status, _ -> true);
  }

  /** Like the other {@code observe}, but only the progress of the awaited nodes counts. */
  public boolean observe(ClusterStatus status, Predicate<NodeStatus> isAwaited) {
    boolean hadFigures = !best.isEmpty();
    boolean hasAdvanced = false;
    for (NodeStatus node : status.getNodesList().stream().filter(isAwaited).toList()) {
      for (var work : node.getDetails().getProgressMap().entrySet()) {
        hasAdvanced |=
            best.record(
                String.join("/", status.getName(), node.getName(), work.getKey()), work.getValue());
      }
    }
    // The first figures cannot show any progress yet.
    if (hasAdvanced || (!hadFigures && !best.isEmpty())) {
      restart();
    }
    return hasAdvanced;
  }
}
