package dev.primacy.cli.cluster;

import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.output.StatusText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/** Waits while the target of a switchover prewarms, and shows its progress. */
final class PrewarmProgressPrinter {

  // This timeout is longer than the time that the primary may take to list its pages.
  private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration PRINT_INTERVAL = Duration.ofSeconds(10);

  private final ManagerClient managers;
  private final String cluster;
  private final SwitchoverResponse begun;
  private final Consumer<String> progress;
  private CacheStatus last = CacheStatus.getDefaultInstance();
  private Deadline progressDeadline = Deadline.after(PROGRESS_TIMEOUT);
  private Deadline nextLine = Deadline.after(Duration.ofSeconds(1));
  private String hint;

  PrewarmProgressPrinter(
      ManagerClient managers, String cluster, SwitchoverResponse begun, Consumer<String> progress) {
    this.managers = managers;
    this.cluster = cluster;
    this.begun = begun;
    this.progress = progress;
    hint =
        "; writes continue; to skip this, press Ctrl-C and type: primacy switchover %s --to %s --no-prewarm"
            .formatted(cluster, begun.getTo());
  }

  /** Returns when the pass has ended in any way, makes no progress, or has used up its time. */
  void await(Deadline deadline) {
    boolean hasEnded =
        new Poller(managers.progress(), begun.getTo() + " to prewarm", deadline.remaining())
            .pollUntil(
                () -> Optional.of(poll()).filter(ended -> ended || progressDeadline.hasPassed()))
            .orElse(false);
    if (!hasEnded) {
      progress.accept(
          begun.getTo()
              + (progressDeadline.hasPassed()
                  ? " makes no progress with prewarming"
                  : " has used up its time for prewarming (see --wait)")
              + ", so the switchover no longer waits for it");
    }
  }

  /** Returns whether nothing is left to wait for. */
  private boolean poll() {
    ClusterStatus status;
    try {
      status = managers.fetchStatus(cluster).getClusters(0);
    } catch (CommandFailure e) {
      return false; // the managers may be electing a leader
    }
    return !status.getPrimary().equals(begun.getFrom())
        || status.getNodesList().stream()
            .filter(node -> node.getName().equals(begun.getTo()) && node.getDetails().hasCache())
            .findFirst()
            .map(node -> follow(node.getDetails().getCache()))
            .orElse(true);
  }

  private boolean follow(CacheStatus cache) {
    if (!cache.equals(last)) {
      last = cache;
      progressDeadline = Deadline.after(PROGRESS_TIMEOUT);
    }
    Optional<String> line = StatusText.describeCache(begun.getTo(), cache);
    if (!cache.getWarming() && cache.getRequest() >= begun.getPrewarmRequest()) {
      line.ifPresent(progress);
      return true;
    }
    if (cache.getWarming() && line.isPresent() && nextLine.hasPassed()) {
      progress.accept(line.get() + hint);
      hint = "";
      nextLine = Deadline.after(PRINT_INTERVAL);
    }
    return false;
  }
}
