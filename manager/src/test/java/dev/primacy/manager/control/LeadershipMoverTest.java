package dev.primacy.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.LeaderPlacement;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.HostFences;
import dev.primacy.core.view.LeaseTimes;
import dev.primacy.core.view.OperationProgress;
import dev.primacy.core.view.OrderedWork;
import dev.primacy.core.view.PoolerHold;
import dev.primacy.core.view.PrimaryWal;
import dev.primacy.core.view.SyncReplication;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests with three managers on three hosts. The first one leads, and the only primary runs on its
 * host.
 */
final class LeadershipMoverTest {

  private static final ClusterId ORDERS = new ClusterId("orders");
  private static final NodeId PG1 = new NodeId("pg1");
  private static final long QUIET = LeaderPlacement.MIN_QUIET_TIME.toMillis();

  private final FakeLog log = new FakeLog();
  private long millis = 1;
  private final LeadershipMover placement =
      new LeadershipMover(new ManagerId("m1"), log, this::snapshots, this::now);

  @BeforeEach
  void leads() {
    log.status = status(Role.LEADER, 5, 10, 10);
    placement.transferLeadershipIfNeeded();
  }

  @Test
  void theLeadIsHandedOverOnceAllHasBeenQuiet() {
    millis += QUIET - 1;
    placement.transferLeadershipIfNeeded();
    assertThat(log.handedTo).isEmpty();

    millis++;
    placement.transferLeadershipIfNeeded();
    assertThat(log.handedTo).containsExactly(new ManagerId("m2"));
  }

  @Test
  void anAttemptThatFailsIsNotRepeatedAtOnce() {
    millis += QUIET;
    placement.transferLeadershipIfNeeded();
    millis += QUIET - 1;
    placement.transferLeadershipIfNeeded();
    assertThat(log.handedTo).hasSize(1);

    millis++;
    placement.transferLeadershipIfNeeded();
    assertThat(log.handedTo).hasSize(2);
  }

  @Test
  void aManagerThatDoesNotLeadHandsNothingOver() {
    millis += QUIET;
    log.status = status(Role.FOLLOWER, 5, 10, 10);
    placement.transferLeadershipIfNeeded();

    assertThat(log.handedTo).isEmpty();
  }

  @Test
  void aNewTermIsAsGoodAsANewLeader() {
    millis += QUIET;
    log.status = status(Role.LEADER, 7, 10, 10);
    placement.transferLeadershipIfNeeded();

    assertThat(log.handedTo).isEmpty();
  }

  @Test
  void notToAManagerThatIsSilent() {
    millis += QUIET;
    log.status = status(Role.LEADER, 5, 60_000, 10);
    placement.transferLeadershipIfNeeded();

    assertThat(log.handedTo).containsExactly(new ManagerId("m3"));
  }

  @Test
  void beforeAShutdownOnlyTheLeaderHandsOverAndDoesSoAtOnce() {
    log.status = status(Role.FOLLOWER, 5, 10, 10);
    placement.handOverLeadership();
    log.status = status(Role.LEADER, 5, 60_000, 10);
    placement.handOverLeadership();

    assertThat(log.handedTo).containsExactly(new ManagerId("m3"));
  }

  private static LogStatus status(Role role, long term, long m2Silent, long m3Silent) {
    return new LogStatus(
        role,
        term,
        Optional.of(new ManagerId("m1")),
        9,
        9,
        List.of(
            member("m1", OptionalLong.empty()),
            member("m2", OptionalLong.of(m2Silent)),
            member("m3", OptionalLong.of(m3Silent))),
        -1,
        true);
  }

  private static LogStatus.Member member(String id, OptionalLong silentMillis) {
    return new LogStatus.Member(
        new ManagerId(id),
        1,
        "10.0.0.%s:7401".formatted(id.substring(1)),
        "10.0.0.%s:7400".formatted(id.substring(1)),
        OptionalLong.of(9),
        OptionalLong.of(9),
        silentMillis);
  }

  private MonoTime now() {
    return new MonoTime(millis * 1_000_000);
  }

  private SortedMap<ClusterId, Snapshot> snapshots() {
    ClusterState state = ClusterState.create(ORDERS, Policy.QUORUM, 1);
    for (ReplicatedCommand command :
        List.of(
            new ReplicatedCommand.Register(PG1, NodeSettings.forAddress("10.0.0.1:5432")),
            new ReplicatedCommand.Bootstrap(PG1),
            new ReplicatedCommand.Bootstrapped(1))) {
      state = state.apply(command, state.revision(), state.revision() + 1, 0);
    }
    ClusterView view =
        new ClusterView(
            state,
            state.policy().times(),
            new TreeMap<>(),
            new VerdictWithEvidence(Verdict.HEALTHY, List.of()),
            Optional.empty(),
            now(),
            new OperationProgress(new MonoTime(0), Optional.empty(), List.of(), OrderedWork.NONE),
            new SyncReplication(
                new TreeMap<>(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                new TreeMap<>()),
            new PrimaryWal(Optional.empty(), 0, OptionalLong.empty()),
            new LeaseTimes(new TreeMap<>(), Duration.ZERO),
            HostFences.NONE,
            new TreeMap<>(),
            PoolerHold.NO_POOLERS,
            Safeguards.ALL);
    SortedMap<ClusterId, Snapshot> snapshots = new TreeMap<>();
    snapshots.put(ORDERS, new Snapshot(view, Optional.empty()));
    return snapshots;
  }
}
