package dev.primacy.manager.fences;

import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput.SwitchOff;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.fencing.FenceCommand;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.config.ManagerSettings.Fence;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Runs the fence commands that the controllers ask for, each on a thread of its own. */
public final class FenceRunner implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(FenceRunner.class);

  private record Run(ClusterId cluster, SwitchOff request) {}

  private final ManagerSettings settings;
  private final ReplicatedLog<?, AllClusters, ?> log;
  private final BiConsumer<ClusterId, ControllerInput> inbox;
  private final Set<Run> wanted = ConcurrentHashMap.newKeySet();
  // The nodes, of all clusters, whose hosts a fence command may be switching off. A node stays here
  // after its command has ended, until a manager on its host would count as silent.
  private final Map<Run, NodeSettings> goingOff = new ConcurrentHashMap<>();

  public FenceRunner(
      ManagerSettings settings,
      ReplicatedLog<?, AllClusters, ?> log,
      BiConsumer<ClusterId, ControllerInput> inbox) {
    this.settings = settings;
    this.log = log;
    this.inbox = inbox;
  }

  /** Returns the timeout of each node of the cluster that has a fence command. */
  public SortedMap<NodeId, Duration> timeouts(ClusterId cluster) {
    SortedMap<NodeId, Duration> timeouts = new TreeMap<>();
    listFences(cluster).forEach(fence -> timeouts.put(fence.node(), fence.command().timeout()));
    return timeouts;
  }

  private Stream<Fence> listFences(ClusterId cluster) {
    return settings.fences().stream().filter(fence -> fence.cluster().equals(cluster));
  }

  public void start(ClusterId cluster, SwitchOff request) {
    FenceCommand command =
        listFences(cluster)
            .filter(fence -> fence.node().equals(request.node()))
            .findFirst()
            .orElseThrow()
            .command();
    Run run = new Run(cluster, request);
    wanted.add(run);
    Deadline deadline = Deadline.after(command.timeout(), () -> !wanted.contains(run));
    Thread.ofVirtual()
        .name("fence")
        .start(() -> {
          Optional<String> failure = Optional.of("a bug in the manager");
          try {
            failure = findObstacle(run, deadline).or(() -> switchOff(run, command, deadline));
          } finally {
            onCommandEnded(run, failure);
          }
        });
  }

  public void cancel(ClusterId cluster, SwitchOff request) {
    wanted.remove(new Run(cluster, request));
  }

  private Optional<String> switchOff(Run run, FenceCommand command, Deadline deadline) {
    log(
        run,
        Level.WARN,
        "switching off the host of %s, because nothing else confirms that its PostgreSQL has stopped"
            .formatted(run.request().node()));
    return command.switchOff(deadline);
  }

  private void onCommandEnded(Run run, Optional<String> failure) {
    NodeId node = run.request().node();
    boolean cancelled = !wanted.remove(run);
    CompletableFuture.delayedExecutor(SurvivingManagers.SILENT_MILLIS, TimeUnit.MILLISECONDS)
        .execute(() -> goingOff.remove(run));
    if (failure.isEmpty()) {
      log(
          run,
          Level.WARN,
          "the host of %s is off; switch it on again when a new primary serves".formatted(node));
    } else if (cancelled) {
      log(
          run,
          Level.WARN,
          "the fence command of %s was cancelled; its host may be on or off".formatted(node));
    } else {
      log(
          run,
          Level.ERROR,
          "the host of %s is not known to be off: %s".formatted(node, failure.get()));
    }
    inbox.accept(run.cluster(), new ControllerInput.SwitchOffEnded(run.request(), failure));
  }

  private static void log(Run run, Level level, String sentence) {
    LOGGER.atLevel(level).addKeyValue("cluster", run.cluster()).log("{}", sentence);
  }

  /**
   * Returns why the command must not run. A manager that has stalled may not know that its
   * successor has reinstated the node, so it first proves that it still leads.
   */
  private Optional<String> findObstacle(Run run, Deadline deadline) {
    boolean leads =
        log.confirmLeadership()
            .thenApply(answer -> answer instanceof SubmissionResult.Applied)
            .toCompletableFuture()
            .completeOnTimeout(false, deadline.remaining().toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(_ -> false)
            .join();
    Optional<Node> node =
        log.state()
            .find(run.cluster())
            .filter(state -> leads && state.epoch().equals(run.request().epoch()))
            .filter(state ->
                state.operation() instanceof Operation.ChoosingPrimary && !state.isPaused())
            .flatMap(state -> state.nodes().find(run.request().node()));
    return node.isEmpty()
        ? Optional.of("it was not run, because this manager no longer leads that failover")
        : reserveHost(run, node.get().settings(), deadline);
  }

  /**
   * Returns why the node's host must not be switched off, if the managers need it. Otherwise
   * returns empty, and counts the host as off from now on.
   */
  private synchronized Optional<String> reserveHost(Run run, NodeSettings node, Deadline deadline) {
    List<NodeSettings> off = Stream.concat(goingOff.values().stream(), Stream.of(node)).toList();
    SurvivingManagers others = SurvivingManagers.of(settings.id(), log.status().members(), off);
    if (!others.areMajority()) {
      return Optional.of(
          "it was not run, because without the manager on that host no majority would be left; start the missing manager");
    }
    if (!others.working().contains(settings.id())) {
      // This manager runs on the host to switch off, so it would never see the result. It transfers
      // the leadership, and the next leader runs its own command. Wait for the transfer: an earlier
      // answer would count as a failed fence, and this leader would go on by relying on the lease.
      var _ =
          log.transferLeadership(others.working().getFirst())
              .handle((_, _) -> true)
              .toCompletableFuture()
              .completeOnTimeout(false, deadline.remaining().toMillis(), TimeUnit.MILLISECONDS)
              .join();
      return Optional.of(
          "it was not run, because the leading manager runs on that host, and first transfers its leadership");
    }
    goingOff.put(run, node);
    return Optional.empty();
  }

  @Override
  public void close() {
    wanted.clear();
  }
}
