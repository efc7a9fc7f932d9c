package dev.primacy.simulation;

import static dev.primacy.core.given.Policies.withLease;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.Network;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.operator.SimulatedOperator;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedReplayBlockReason;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Schedules that steer a cluster into the fault against which a safeguard protects. Most play the
 * example from that safeguard's argument. Node a is the first primary; b and c are its standbys.
 */
final class CanaryScripts {

  /** The settings of a cluster, and what happens to it. */
  record Script(UnaryOperator<ScenarioDraft> settings, Consumer<CanaryScripts> steps) {
    Script(Consumer<CanaryScripts> steps) {
      this(draft -> draft, steps);
    }

    void play(long seed, Safeguards safeguards) {
      // With a fallback, however late, no failover waits for the old primary to reboot.
      ScenarioDraft draft =
          ScenarioDraft.tight(seed)
              .withoutLease()
              .degradesAfterMillis(1_000_000)
              .reportsEveryMillis(40);
      Stage stage =
          new Stage(
              settings.apply(draft).safeguards(safeguards).build(), Integer.getInteger("trace", 0));
      steps.accept(new CanaryScripts(stage));
      stage.pass(2000);
    }
  }

  static final SortedMap<SafeguardSwitch, Script> ALL = listScripts();

  private final Stage stage;
  private final Network network;
  private final NodeId a;
  private final NodeId b;
  private final NodeId c;

  private CanaryScripts(Stage stage) {
    this.stage = stage;
    network = stage.world().network();
    a = stage.primary();
    b = stage.standbys().getFirst();
    c = stage.standbys().getLast();
  }

  private static SortedMap<SafeguardSwitch, Script> listScripts() {
    SortedMap<SafeguardSwitch, Script> all =
        new TreeMap<>(Comparator.comparing(SafeguardSwitch::name));
    all.put(Safeguard.ONE_CHOICE_PER_EPOCH, new Script(CanaryScripts::chooseTwice));
    all.put(
        Safeguard.UNREACHABLE_NEEDS_MAJORITY,
        new Script(draft -> draft.managers(3), CanaryScripts::cutFromLeaderAndStandbys));
    all.put(Safeguard.BARRIER_BEFORE_ACTIVATION, new Script(CanaryScripts::dropOnlyHolder));
    all.put(
        Safeguard.ASYNC_FLOOR,
        new Script(
            draft -> draft.degradesAfterMillis(20).maxDataLoss(1 << 30).leaseMillis(500),
            CanaryScripts::fallBackWithoutOnlyHolder));
    all.put(Safeguard.PROVE_PENDING_RULES, new Script(CanaryScripts::commitUnderPendingRule));
    all.put(
        SimulatedSafeguard.PROVE_RULE_LOADED,
        new Script(draft -> draft.reloadsInMillis(200), CanaryScripts::commitOnDroppedStandby));
    all.put(
        SimulatedSafeguard.REPLAY_BEFORE_COUNTING,
        new Script(
            draft -> draft.replaysInMillis(300).forgetfulManagers(),
            CanaryScripts::restartOnlyHolder));
    all.put(
        SimulatedSafeguard.ONE_STREAM_PER_STANDBY,
        new Script(
            draft -> draft.required(2).senderTimeoutMillis(20_000),
            CanaryScripts::reconnectUnnoticed));
    all.put(
        Safeguard.PROMOTE_ONCE_PER_EPOCH,
        new Script(ScenarioDraft::forgetfulManagers, CanaryScripts::undoPromotion));
    all.put(
        Safeguard.FENCE_BEFORE_CHOICE,
        new Script(
            draft -> draft.required(0).maxLagLastSeen(1 << 30),
            CanaryScripts::suspectAsynchronousPrimary));
    all.put(
        SimulatedSafeguard.RECOVERY_WAITS_FOR_MISSING_NODES,
        new Script(CanaryScripts::recoverFromOldPrimary));
    all.put(
        SimulatedSafeguard.ORDER_CARRIES_RECORD, new Script(CanaryScripts::recoverAfterPromotion));
    all.put(
        SimulatedSafeguard.RECOVERY_FENCES_OLD_MANAGERS,
        new Script(CanaryScripts::deliverOrdersAfterRecovery));
    all.put(
        Safeguard.ALIVE_IF_ONE_MANAGER_CONNECTS,
        new Script(draft -> draft.managers(3), CanaryScripts::cutFromAllButLeader));
    all.put(Safeguard.STANDBY_DATA_INTACT, new Script(CanaryScripts::restoreOnlyHolder));
    all.put(Safeguard.PROVE_EVERY_EPOCH, new Script(CanaryScripts::loseUnfollowedSuccessor));
    all.put(
        SimulatedSafeguard.MARKER_NEEDS_ACKNOWLEDGEMENT,
        new Script(CanaryScripts::loseUnfollowedSuccessor));
    all.put(
        Safeguard.LEASE_KNOWN_TO_PRIMARY,
        new Script(
            draft -> draft.required(0).maxLagLastSeen(1 << 30), CanaryScripts::setLeaseUnheard));
    all.put(
        Safeguard.FORCE_NEEDS_PRIMARY_DOWN, new Script(CanaryScripts::forceBesideWorkingPrimary));
    all.put(Safeguard.CHECK_HISTORY_BEFORE_ATTACH, new Script(CanaryScripts::restoreDivergedWal));
    all.put(
        Safeguard.WAIT_FOR_LONGEST_LEASE,
        new Script(
            draft -> draft.required(0).maxLagLastSeen(1 << 30).leaseMillis(1500),
            CanaryScripts::setLeaseUnheard));
    all.put(Safeguard.UNUSED_GRANT_COUNTS, new Script(CanaryScripts::loseSuccessorBeforeAttach));
    all.put(
        Safeguard.REINSTATE_ON_HIGHEST_TIMELINE,
        new Script(CanaryScripts::reinstateAfterLostPromotion));
    return Collections.unmodifiableSortedMap(all);
  }

  /** A second choice reaches the log, which names the other standby. */
  private void chooseTwice() {
    PrimaryChoice first = failOver();
    stage.until("it has its order", () -> isOrderedPrimary(first.candidate()));
    PrimaryChoice second =
        new PrimaryChoice(
            first.candidate().equals(b) ? c : b,
            first.origin(),
            first.position(),
            first.lineage(),
            first.fences(),
            first.completeness(),
            first.ranking(),
            List.of(first.candidate()),
            first.required(),
            first.timeline() + 1,
            first.agentIncarnation());
    new SimulatedOperator(stage.world())
        .inject(new ReplicatedCommand.Choose(stage.state().epoch(), second));
  }

  /** Two of the three managers still reach the primary. */
  private void cutFromLeaderAndStandbys() {
    stage.pass(1000);
    network.cut(a.name(), stage.world().raft().leader().orElseThrow().name());
    holdBackWalFrom(b);
    holdBackWalFrom(c);
  }

  /** The only standby with the last commits leaves the rule. Then the primary fails. */
  private void dropOnlyHolder() {
    commitWithout(c);
    powerOff(b);
    stage.until("it leaves the rule", () -> !newestRule().includes(b));
    stage.pass(100);
    powerOff(a);
  }

  /** The remaining standby is within the limit on the loss, but lacks synchronous commits. */
  private void fallBackWithoutOnlyHolder() {
    stage.pass(1000); // the managers learn how fast it writes
    commitWithout(c);
    network.cut(c.name(), a.name());
    powerOff(b);
    awaitActiveRule(DurabilityRule::isAsync);
    stage.commits(5);
    powerOff(a);
  }

  /** A returning standby acknowledges alone, before the managers hear that its rule is loaded. */
  private void commitUnderPendingRule() {
    powerOff(c);
    awaitActiveRule(rule -> !rule.includes(c));
    stage.agent(c).power(true);
    stage.until(
        "the primary gets the next rule",
        () ->
            stage.agent(a).memory().goal() instanceof Goal.BePrimary goal
                && goal.rule().includes(c));
    stage.inject(SimulatedFault.CUT_FROM_MANAGERS, a);
    commitWithout(b);
    powerOff(a, c);
  }

  /** The walsender of a dropped standby is slow to read the new rule. */
  private void commitOnDroppedStandby() {
    stage.agent(b).crash();
    awaitActiveRule(rule -> !rule.includes(b));
    holdBackWalFrom(c);
    stage.pass(50);
    powerOff(a, b);
  }

  /** The only standby with the last commits restarts, and shows less than it holds. */
  private void restartOnlyHolder() {
    stage.agent(b).host().holdReplay(SimulatedReplayBlockReason.PAUSED);
    stage.commits(5);
    commitWithout(c);
    stage.crashManagers();
    powerOff(a, b);
    stage.agent(b).power(true);
    stage.restartManagers();
  }

  /** Commits wait for c. Then b restarts, and the primary does not see its old stream end. */
  private void reconnectUnnoticed() {
    holdBackWalFrom(c);
    stage.pass(100);
    network.cut(b.name(), a.name());
    stage.agent(b).host().killServer();
    network.heal(b.name(), a.name());
    stage.pass(500);
    powerOff(a, b);
  }

  /** The chosen node's data are set back to before its promotion, which no manager has seen. */
  private void undoPromotion() {
    SimulatedHost chosen = stage.agent(failOver().candidate()).host();
    chosen.backUp();
    stage.until("it is promoted", chosen::isPrimary);
    stage.crashManagers();
    chosen.restore();
    stage.pass(500);
    stage.restartManagers();
  }

  /** The primary needs no standby, has no lease, and does not hear of the new epoch. */
  private void suspectAsynchronousPrimary() {
    stage.pass(1000);
    stage.inject(SimulatedFault.CUT_NODE, a);
    stage.pass(2000);
    List<SimulatedHost> acknowledging = new ArrayList<>();
    long number = 10_000; // beyond those of the clients
    for (SimulatedHost host : stage.world().hosts()) {
      if (host.takesWrites()) {
        host.commit(number++, () -> acknowledging.add(host));
      }
    }
    stage.pass(100);
    if (acknowledging.size() > 1) {
      throw new InvariantViolation("OnePrimaryAcknowledges", acknowledging + " acknowledge");
    }
  }

  /** The only node that answers the new managers has missed a failover. */
  private void recoverFromOldPrimary() {
    failOver();
    stage.commits(5);
    powerOff(b, c);
    stage.inject(SimulatedFault.LOSE_MANAGERS, a);
    stage.agent(a).power(true);
  }

  /** Only the orders of the failover can tell the new managers that it took place. */
  private void recoverAfterPromotion() {
    failOver();
    stage.commits(1);
    recoverWithoutHearingNodes();
    leaveOnlyOldPrimary();
  }

  /** The orders of a failover arrive only when the new managers have collected the records. */
  private void deliverOrdersAfterRecovery() {
    NodeId chosen = failOver().candidate();
    List.of(b, c).forEach(node -> network.cut(manager(), node.name()));
    stage.until("it has its order", () -> isOrderedPrimary(chosen));
    recoverWithoutHearingNodes();
    List.of(b, c)
        .forEach(node -> stage.agent(node).receiveAgain(stage.world().pastOrders(node).getLast()));
    stage.pass(500);
    leaveOnlyOldPrimary();
  }

  /** The primary has no agent, and only the leader reaches its server. */
  private void cutFromAllButLeader() {
    stage.pass(1000);
    SimulatedManager leader = stage.world().raft().leader().orElseThrow();
    stage.agent(a).crash();
    stage.world().managers().stream()
        .filter(other -> other != leader)
        .forEach(other -> network.cut(a.name(), other.name()));
    holdBackWalFrom(b);
    holdBackWalFrom(c);
  }

  /** The only standby with the last commits is restored from an image without them. */
  private void restoreOnlyHolder() {
    stage.backUp(b);
    stage.agent(a).crash(); // so no manager sees what b acknowledges

    commitWithout(c);
    stage.pass(200); // the managers see how far it has come
    powerOff(a);
    stage.restore(b);
    stage.agent(b).start();
  }

  /** The only standby with the last commits is promoted, and fails before it has passed them on. */
  private void loseUnfollowedSuccessor() {
    commitWithout(c);
    network.cut(b.name(), c.name());
    failOver();
    stage.until("it is promoted", stage.agent(b).host()::isPrimary);
    stage.pass(100);
    powerOff(b);
  }

  /** An operator sets a short lease just as the primary is cut off. */
  private void setLeaseUnheard() {
    stage.pass(2000); // only an agent that has worked for a whole lease must keep it

    stage.inject(SimulatedFault.CUT_NODE, a);
    new SimulatedOperator(stage.world())
        .inject(
            new ReplicatedCommand.ChangeConfiguration(
                withLease(stage.state().policy(), ScenarioDraft.leaseOf(300)),
                stage.state().configuration().postgres()));
  }

  /** An operator accepts a loss, while a and c go on where nobody sees them. */
  private void forceBesideWorkingPrimary() {
    stage.inject(SimulatedFault.CUT_FROM_MANAGERS, a);
    stage.inject(SimulatedFault.CUT_FROM_MANAGERS, c);
    holdBackWalFrom(b);
    stage.pass(500);
    var loss = Optional.of(new ForcedFailover.Accepted(1 << 30, Optional.empty()));
    new SimulatedOperator(stage.world())
        .inject(
            new ReplicatedCommand.BeginForcedFailover(
                new ForcedFailover(stage.state().epoch().next(), a, b, false, loss, "an operator"),
                new EpochCause(a, Verdict.SUSPECTED, List.of())));
  }

  /**
   * An old primary is rewound, and gets a grant. Then its host is restored from an image with the
   * diverged WAL, and no manager remembers how far it had come.
   */
  private void restoreDivergedWal() {
    List<NodeId> others = stage.standbys();
    others.forEach(other -> network.cut(a.name(), other.name()));
    // PostgreSQL itself refuses a standby whose surplus reaches into the next segment.
    long sent = stage.agent(a).host().wal().orElseThrow().end();
    stage.until(
        "it has a little more WAL", () -> stage.agent(a).host().wal().orElseThrow().end() > sent);
    stage.pass(6); // longer than a flush
    stage.agent(a).host().killServer();
    stage.agent(a).crash();
    stage.backUp(a);
    stage.until("it is replaced", () -> !stage.primary().equals(a));
    others.forEach(other -> network.heal(a.name(), other.name()));
    stage.agent(a).start();
    stage.until("it is rewound", () -> stage.logged(a).rebuild().isPresent());
    stage.until("it is a standby", stage::isHealthy);
    stage.crashManagers();
    stage.world().managers().forEach(SimulatedManager::forget);
    stage.agent(stage.primary()).crash(); // so the managers order no new rule and no rewind
    stage.restore(a);
    stage.agent(a).start();
    stage.restartManagers();
  }

  /** The chosen node is lost before its standby has heard of its grant. The other two can go on. */
  private void loseSuccessorBeforeAttach() {
    NodeId chosen = failOver().candidate();
    NodeId standby = chosen.equals(b) ? c : b;
    powerOff(chosen, standby);
    stage.inject(SimulatedFault.FALSE_SUSPICION, chosen);
    stage.pass(100);
    List.of(a, standby).forEach(node -> stage.agent(node).power(true));
    if (!stage.world().runUntil(10_000_000, stage.world().clients().nextCommit())) {
      throw new InvariantViolation("WritesResume", "no commit in " + stage.state().operation());
    }
  }

  /** A promoted node fails unconfirmed, and a goes on. In the next failover, that node is back. */
  private void reinstateAfterLostPromotion() {
    stage.agent(a).crash();
    stage.inject(SimulatedFault.FALSE_SUSPICION, a);
    stage.until("a node is chosen", () -> stage.state().operation() instanceof Operation.Promoting);
    NodeId chosen = stage.primary();
    NodeId standby = chosen.equals(b) ? c : b;
    stage.until("it is promoted", stage.agent(chosen).host()::isPrimary);
    powerOff(chosen);
    stage.agent(standby).crash();
    stage.inject(SimulatedFault.FALSE_SUSPICION, chosen);
    stage.agent(a).start();
    stage.pass(50);
    stage.agent(standby).start();
    stage.until("a node is chosen", () -> stage.state().operation() instanceof Operation.Promoting);
    network.cut(a.name(), manager()); // so this epoch is not confirmed either
    stage.pass(100);
    powerOff(a, standby);
    stage.inject(SimulatedFault.FALSE_SUSPICION, a);
    stage.agent(chosen).power(true);
    stage.pass(500);
    stage.agent(standby).power(true);
  }

  private void recoverWithoutHearingNodes() {
    stage.nodes().forEach(node -> network.cut(node.name(), manager()));
    stage.agent(a).power(true);
    stage.inject(SimulatedFault.LOSE_MANAGERS, a);
    stage.until("the record is recovered", () -> !stage.world().raft().isLost());
  }

  private void leaveOnlyOldPrimary() {
    powerOff(b, c);
    network.heal(a.name(), manager());
  }

  private PrimaryChoice failOver() {
    powerOff(a);
    stage.until("a node is chosen", () -> stage.state().operation() instanceof Operation.Promoting);
    return ((Operation.Promoting) stage.state().operation()).choice();
  }

  private boolean isOrderedPrimary(NodeId node) {
    return stage.world().pastOrders(node).getLast().goal() instanceof Goal.BePrimary;
  }

  private void awaitActiveRule(Predicate<DurabilityRule> wanted) {
    stage.until(
        "the rule is active",
        () -> stage.primaryEpoch().rules().size() == 1 && wanted.test(newestRule()));
  }

  private DurabilityRule newestRule() {
    return stage.primaryEpoch().newestRule().rule();
  }

  private void commitWithout(NodeId standby) {
    holdBackWalFrom(standby);
    stage.until("a commit", stage.world().clients().nextCommit());
  }

  private void holdBackWalFrom(NodeId standby) {
    network.cut(a.name(), standby.name());
  }

  private void powerOff(NodeId... nodes) {
    List.of(nodes).forEach(node -> stage.agent(node).power(false));
  }

  private String manager() {
    return stage.world().managers().getFirst().name();
  }
}
