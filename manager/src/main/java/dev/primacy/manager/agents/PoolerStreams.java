package dev.primacy.manager.agents;

import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_CANNOT_PAUSE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_DROPS_CLIENTS;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.view.PoolerHold;
import dev.primacy.manager.config.OtherManagers;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.manager.control.UnknownClusterRefusal;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.wire.TopologyMapper;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Tells the adapters of poolers where the primary is and when to pause, and takes their reports.
 */
public final class PoolerStreams extends PoolerServiceGrpc.PoolerServiceImplBase {

  // No switchover waits for an adapter that has been silent for longer.
  private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(5);
  // The warnings are limited because each repeats the name of its pooler, and one certificate may
  // open thousands of streams.
  private static final int MAX_SWITCHOVER_WARNINGS = 200;

  private final Supplier<SortedMap<ClusterId, Snapshot>> snapshots;
  private final Supplier<LogStatus> group;
  private final AgentStreams.Inbox inbox;
  private final Map<ClusterId, Set<Adapter>> adapters = new ConcurrentHashMap<>();
  private final LastPoolerReports lastReports = new LastPoolerReports();

  public PoolerStreams(
      Supplier<SortedMap<ClusterId, Snapshot>> snapshots,
      Supplier<LogStatus> group,
      AgentStreams.Inbox inbox) {
    this.snapshots = snapshots;
    this.group = group;
    this.inbox = inbox;
  }

  @Override
  public StreamObserver<PoolerReport> follow(StreamObserver<PoolerInstruction> answers) {
    return new Adapter((ServerCallStreamObserver<PoolerInstruction>) answers);
  }

  /** Passes changes on, from the cluster to its poolers and back. It never blocks. */
  public void onSnapshot(Snapshot snapshot) {
    ClusterId cluster = snapshot.view().state().id();
    PoolerHold hold = PoolerHold.NO_POOLERS;
    for (Adapter adapter : listLiveAdapters(cluster)) {
      PoolerReport report = adapter.report;
      hold = hold.combineWith(new PoolerHold(report.getPausedFor(), report.getFailedFor()));
      adapter.sendInstruction(snapshot, false);
    }
    if (!hold.equals(snapshot.view().poolers())) {
      inbox.post(cluster, new ControllerInput.PoolersChanged(hold));
    }
  }

  /** Returns what a switchover would cost the clients of the poolers. */
  public List<Diagnostic> listSwitchoverWarnings(ClusterId cluster) {
    List<Diagnostic> warnings = new ArrayList<>();
    for (Adapter adapter : listLiveAdapters(cluster)) {
      PoolerReport report = adapter.report;
      int count = Math.min(report.getWarningsCount(), MAX_SWITCHOVER_WARNINGS - warnings.size());
      for (String text : report.getWarningsList().subList(0, count)) {
        String message = report.getName() + ": " + text;
        warnings.add(
            report.getCannotPause()
                ? POOLER_CANNOT_PAUSE.create(
                    message, "repair the pooler, or stop its pooler adapter (primacy pooler)")
                : POOLER_DROPS_CLIENTS.create(message, ""));
      }
    }
    Optional.ofNullable(snapshots.get().get(cluster))
        .ifPresent(
            snapshot -> warnings.addAll(findUnreachable(snapshot.view()).listSwitchoverWarnings()));
    return warnings;
  }

  /** Returns a problem for each node that a pooler could not follow. */
  public List<Diagnostic> listUnreachableNodes(ClusterView view) {
    return findUnreachable(view).listProblems();
  }

  private UnreachableNodes findUnreachable(ClusterView view) {
    return new UnreachableNodes(
        view, listLiveAdapters(view.state().id()).stream().map(adapter -> adapter.report).toList());
  }

  /** Returns the poolers whose adapters are connected, ordered by name. */
  public List<PoolerStatus> listStatuses(ClusterId cluster) {
    return adapters.getOrDefault(cluster, Set.of()).stream()
        .filter(adapter -> adapter.isLive() && !adapter.ended)
        .map(adapter -> adapter.status)
        .sorted(Comparator.comparing(PoolerStatus::getName))
        .toList();
  }

  /** Returns what each pooler has reported last, also if its adapter is gone. */
  public List<LastPoolerReports.Heard> listLastReports(ClusterId cluster) {
    return lastReports.list(cluster);
  }

  public void addGauges(GaugeReadings page) {
    for (ClusterId cluster : snapshots.get().keySet()) {
      List<PoolerStatus> poolers = listStatuses(cluster);
      long inTrouble = poolers.stream().filter(pooler -> !pooler.getProblem().isEmpty()).count();
      page.set(ManagerMetric.POOLERS, poolers.size(), cluster.name());
      page.set(ManagerMetric.POOLERS_IN_TROUBLE, inTrouble, cluster.name());
    }
  }

  static String toOneLine(String text) {
    return text.replace('\n', ' ');
  }

  private List<Adapter> listLiveAdapters(ClusterId cluster) {
    Set<Adapter> all = adapters.get(cluster);
    if (all == null) {
      return List.of();
    }
    // An adapter that is removed here is added again by its next report.
    all.removeIf(adapter -> !adapter.isLive());
    return List.copyOf(all);
  }

  private static long findOperationToHoldFor(Snapshot snapshot) {
    return snapshot.view().state().operation() instanceof Operation.PreparingSwitchover switchover
            && snapshot.waiting().equals(Optional.of(NoActionReason.WAITING_FOR_POOLERS))
        ? switchover.index()
        : 0;
  }

  /**
   * In a pause or after a release, the primary may change without the managers. An asynchronous
   * primary without its agent has nothing that enforces its lease. Only the health checks keep
   * clients away from such a server, from a failed one that no standby can replace, and from a
   * replaced site.
   */
  static boolean mayKeepPrimary(Snapshot snapshot) {
    ClusterState state = snapshot.view().state();
    return !snapshot.isOutdated()
        && !state.isObserved()
        && !state.isPaused()
        && NoActionReason.forVerdict(snapshot.view().judgement().verdict()).isPresent()
        && !new OtherSite(snapshot.view()).hasTakenOver()
        && state
            .primaryEpoch()
            .filter(last -> last.rules().stream().noneMatch(each -> each.rule().isAsync()))
            .isPresent();
  }

  /** One adapter's stream. */
  private final class Adapter implements StreamObserver<PoolerReport> {

    private final ServerCallStreamObserver<PoolerInstruction> answers;
    private volatile PoolerReport report = PoolerReport.getDefaultInstance();
    private volatile PoolerStatus status = PoolerStatus.getDefaultInstance();
    private volatile long heardAt;

    // Guarded by this.
    private PoolerInstruction sent = PoolerInstruction.getDefaultInstance();
    private volatile boolean ended;

    Adapter(ServerCallStreamObserver<PoolerInstruction> answers) {
      this.answers = answers;
      answers.setOnCancelHandler(this::onDisconnected);
    }

    boolean isLive() {
      return System.nanoTime() - heardAt < SILENCE_TIMEOUT.toNanos();
    }

    @Override
    public synchronized void onNext(PoolerReport next) {
      if (ended) {
        return;
      }
      String name = next.getCluster();
      Snapshot snapshot = Names.isName(name) ? snapshots.get().get(new ClusterId(name)) : null;
      if (snapshot == null) {
        onDisconnected();
        answers.onError(UnknownClusterRefusal.build(name, snapshots.get().keySet()).toException());
        return;
      }
      report = ReportLimits.OF_POOLER.shorten(next);
      heardAt = System.nanoTime();
      ClusterId cluster = new ClusterId(name);
      status = lastReports.record(cluster, report, new MonoTime(heardAt));
      adapters.computeIfAbsent(cluster, _ -> ConcurrentHashMap.newKeySet()).add(this);
      sendInstruction(snapshot, true);
      if (findOperationToHoldFor(snapshot) != 0) {
        // Wake the controller now, so that the paused clients need not wait for its next tick.
        inbox.post(cluster, new ControllerInput.Tick());
      }
    }

    synchronized void sendInstruction(Snapshot snapshot, boolean evenIfUnchanged) {
      boolean changed =
          sent.getTopology().getRevision() != snapshot.view().state().revision()
              || sent.getPauseFor() != findOperationToHoldFor(snapshot);
      if (ended || !(changed || evenIfUnchanged) || !answers.isReady()) {
        return;
      }
      LogStatus log = group.get();
      if (log.leader().isPresent() && !snapshot.view().isSuperseded()) {
        sent =
            PoolerInstruction.newBuilder()
                .setTopology(TopologyMapper.write(TopologyBuilder.build(snapshot.view())))
                .setPauseFor(findOperationToHoldFor(snapshot))
                .setMayKeepPrimary(mayKeepPrimary(snapshot))
                .addAllManagers(
                    log.hasCommittedMembers() ? OtherManagers.listAddresses(log) : List.of())
                .build();
        answers.onNext(sent);
      }
    }

    @Override
    public void onError(Throwable failure) {
      onDisconnected();
    }

    @Override
    public synchronized void onCompleted() {
      if (!ended) {
        onDisconnected();
        answers.onCompleted();
      }
    }

    /**
     * Keeps only the adapter's last answer to a pause. That answer still counts for a while,
     * because a broken stream does not mean that the pooler has paused. The rest of the report is
     * dropped, because the port's limits do not cover a call that has ended.
     */
    private synchronized void onDisconnected() {
      report =
          PoolerReport.newBuilder()
              .setPausedFor(report.getPausedFor())
              .setFailedFor(report.getFailedFor())
              .build();
      ended = true;
    }
  }
}
