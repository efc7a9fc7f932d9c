package dev.primacy.core.preflight;

import static java.util.stream.Collectors.joining;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.events.VerdictText;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationProblem.Kind;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.Defect.Weight;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.Fitness;
import dev.primacy.core.view.PeerConnections;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Checks whether a switchover's target could take over at once, without lost commits or waiting
 * clients. The checks are made before a switchover, and repeated before it interrupts any client.
 */
public final class SwitchoverPreflight {

  /** The checks, in the order in which they are made. */
  public enum Check {
    NOTHING_ELSE_UNDER_WAY,
    PRIMARY_HEALTHY,
    TARGET_KNOWN,
    TARGET_MAY_BE_PRIMARY,
    TARGET_STREAMS,
    TARGET_IS_SYNC_STANDBY,
    TARGET_CAUGHT_UP,
    TARGET_REACHED,
    RULE_SETTLED,
    /** This check is made only for a request, from the reports of the adapters. */
    POOLERS_CAN_PAUSE,
    /**
     * This check is made by {@link SwitchoverPreflight#checkLogicalSlots}, unless the operator
     * accepts the loss of the slots.
     */
    TARGET_HAS_SLOTS,
    /** This check is made only for a request that names no target. */
    TARGET_FIT,
    /** This check is made only for a request. */
    OLD_PRIMARY_RESTARTS
  }

  /**
   * The result of one check.
   *
   * @param found what was found, with figures where there are any
   */
  public record Finding(Check check, boolean passed, String found) {}

  private final ClusterView view;
  private final NodeId target;
  private final List<Finding> findings = new ArrayList<>();
  private final List<OperationProblem> problems = new ArrayList<>();

  private SwitchoverPreflight(ClusterView view, NodeId target) {
    this.view = view;
    this.target = target;
  }

  /**
   * Returns a failed check if the switchover would lose logical slots that are meant to survive.
   */
  public static Optional<Finding> checkLogicalSlots(ClusterView view, NodeId target) {
    List<String> lost =
        view.state().primary().stream()
            .flatMap(primary -> listFailoverSlots(view, primary).stream())
            .filter(slot -> !listFailoverSlots(view, target).contains(slot))
            .toList();
    return lost.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                Check.TARGET_HAS_SLOTS,
                false,
                ("%s has no usable copy of the logical slots %s yet; let their consumers catch up,"
                        + " or lose the slots with: primacy switchover --lose-slots")
                    .formatted(target, String.join(", ", lost))));
  }

  /** Returns a failed check if the target is unfit in a way in which the primary is not. */
  public static Optional<Finding> checkFitness(ClusterView view, NodeId target) {
    if (view.fitness().conditionOf(target).outdated()) {
      return Optional.of(
          new Finding(
              Check.TARGET_FIT, false, target + " has just started, and is still being inspected"));
    }
    return Optional.of(view.fitness().listNewMajorDefects(target))
        .filter(defects -> !defects.isEmpty())
        .map(defects ->
            new Finding(
                Check.TARGET_FIT,
                false,
                "%s %s; correct that, or switch over anyway with: primacy switchover %s --to %s"
                    .formatted(target, Fitness.describe(defects), view.state().id(), target)));
  }

  /** Returns a failed check if commits would wait for an old primary that cannot start again. */
  public static Optional<Finding> checkOldPrimary(ClusterView view, NodeId target) {
    ExpectedTakeover takeover = ExpectedTakeover.ofSwitchover(view, target);
    return view.state()
        .primary()
        .filter(old ->
            takeover.followers().contains(old)
                && takeover.followers().size() <= takeover.required())
        .filter(old -> !view.fitness().listDefects(old, Defect.Kind.CANNOT_RESTART).isEmpty())
        .map(old ->
            new Finding(
                Check.OLD_PRIMARY_RESTARTS,
                false,
                "commits would need %s as a standby, but it would not start again; to see why: primacy check"
                    .formatted(old)));
  }

  /**
   * Whether a failed check goes on failing until an operator changes something. A silent agent or a
   * stopped server may be about to start.
   */
  public static boolean needsOperator(ClusterView view, NodeId target, Check failed) {
    ClusterState state = view.state();
    return switch (failed) {
      case TARGET_KNOWN, TARGET_MAY_BE_PRIMARY, OLD_PRIMARY_RESTARTS -> true;
      case TARGET_FIT -> !view.fitness().conditionOf(target).outdated();
      case NOTHING_ELSE_UNDER_WAY -> view.hasVerdict(Verdict.DUPLICATE);
      case PRIMARY_HEALTHY -> view.hasVerdict(Verdict.DUPLICATE) || view.isPrimaryBroken();
      case TARGET_STREAMS ->
          view.observations(target).duplicate()
              || state.isObserved(target)
              || view.observations(target)
                  .report()
                  .filter(h -> view.isForeign(h.report()))
                  .isPresent()
              || (state.hasUpstreamTag(target) && view.isCascading(target));
      case TARGET_IS_SYNC_STANDBY -> !view.canAcknowledge(target);
      case TARGET_CAUGHT_UP, TARGET_REACHED, RULE_SETTLED, POOLERS_CAN_PAUSE, TARGET_HAS_SLOTS ->
          false;
    };
  }

  private static List<String> listFailoverSlots(ClusterView view, NodeId node) {
    return view.findReportEvenIfLate(node)
        .map(report -> report.facts().failoverSlots())
        .orElse(List.of());
  }

  /**
   * Orders the targets that pass all checks, best first, by the traits that also rank them in a
   * failover.
   */
  public static Comparator<NodeId> buildTargetComparator(ClusterView view) {
    return view.fitness()
        .compareBy(Weight.CRITICAL)
        .thenComparing(id -> view.isDelayed(id) || view.lacksFsync(id))
        .thenComparing(view.fitness().compareBy(Weight.SERIOUS))
        .thenComparing(id -> checkLogicalSlots(view, id).isPresent())
        .thenComparing(id -> view.state().nodes().find(id).orElseThrow().settings().promotion())
        .thenComparing(view.state()::hasUpstreamTag)
        .thenComparing(view.fitness().compareBy(Weight.MINOR));
  }

  /** Makes all checks, so that the operator sees all obstacles at once. */
  public static List<Finding> check(ClusterView view, NodeId target) {
    SwitchoverPreflight plan = new SwitchoverPreflight(view, target);
    plan.checkAll();
    return List.copyOf(plan.findings);
  }

  /** Returns the first obstacle, in the form in which the log records it. */
  public static Optional<OperationProblem> findFirstProblem(ClusterView view, NodeId target) {
    SwitchoverPreflight plan = new SwitchoverPreflight(view, target);
    plan.checkAll();
    return plan.problems.stream().findFirst();
  }

  private void checkAll() {
    Operation operation = view.state().operation();
    boolean free =
        operation instanceof Operation.Steady || operation instanceof Operation.PreparingSwitchover;
    addFinding(
        Check.NOTHING_ELSE_UNDER_WAY,
        free,
        free
            ? "no other change of primary is under way"
            : "the cluster has no steady primary yet; to see why: primacy status",
        OperationProblem.of(Kind.OTHER_OPERATION));
    Optional<ObservedServer.Primary> primary = view.runningPrimary();
    boolean canStop =
        primary.isPresent()
            && (view.hasVerdict(Verdict.HEALTHY) || view.hasVerdict(Verdict.REFUSES_CLIENTS));
    addFinding(
        Check.PRIMARY_HEALTHY,
        canStop,
        view.hasVerdict(Verdict.DUPLICATE)
            ? "two agents claim to be the primary; to see their hosts: primacy status"
            : describePrimary(view) + (canStop ? "" : adviseFailover()),
        OperationProblem.forUnhealthyPrimary(view.judgement().verdict()));
    if (view.state().primary().filter(target::equals).isPresent()) {
      primary.ifPresent(running -> checkRestart(view.state().primaryEpochs().getLast(), running));
      return;
    }
    boolean known = view.state().nodes().find(target).isPresent();
    addFinding(
        Check.TARGET_KNOWN,
        known,
        known ? target + " is a standby" : target + " is not a standby",
        OperationProblem.of(Kind.TARGET_NOT_STANDBY));
    if (known && primary.isPresent()) {
      checkTarget(view.state().primaryEpochs().getLast(), primary.get());
    }
  }

  private String adviseFailover() {
    return view.isPrimaryBroken() && !view.state().primary().equals(Optional.of(target))
        ? "; it cannot switch over cleanly, so type: primacy failover %s --to %s"
            .formatted(view.state().id(), target)
        : "";
  }

  private void checkTarget(PrimaryEpoch primaryEpoch, ObservedServer.Primary primary) {
    if (view.state().pauses().isNodePaused(target)) {
      addFinding(
          Check.TARGET_MAY_BE_PRIMARY,
          false,
          "%s is paused; first: primacy resume %s --node %s"
              .formatted(target, view.state().id(), target),
          OperationProblem.of(Kind.PAUSED));
      return;
    }
    checkPromotion();
    checkFollowers();
    if (view.runningStandby(target).filter(ObservedServer.Standby::isCascading).isPresent()) {
      addFinding(
          Check.TARGET_STREAMS,
          false,
          ("%s streams from another standby; first switch over to that standby, or remove"
                  + " agent.tags.upstream on %s and type: primacy reload %s")
              .formatted(target, target, view.state().id()),
          OperationProblem.of(Kind.TARGET_NOT_STREAMING));
      return;
    }
    Optional<SyncStandbyGrant> grant = view.state().nodes().grantOf(target);
    Optional<ObservedServer.Walsender> walsender =
        grant.flatMap(a -> primary.findWalsender(a.applicationName()));
    boolean heard =
        view.findFreshReport(target)
            .map(AgentReport::server)
            .filter(s -> s instanceof ObservedServer.Standby)
            .isPresent();
    boolean streams = heard && walsender.filter(ObservedServer.Walsender::streaming).isPresent();
    addFinding(
        Check.TARGET_STREAMS,
        streams,
        !heard
            ? "the agent of " + target + " reports no running standby"
            : target
                + (streams ? " streams from the primary" : " does not stream from the primary"),
        OperationProblem.of(heard ? Kind.TARGET_NOT_STREAMING : Kind.TARGET_NOT_RUNNING));
    LoggedDurabilityRule rule = primaryEpoch.newestRule();
    boolean acknowledges = rule.rule().isAsync() || rule.rule().includes(target);
    // A target that only its zone keeps out of the durability rule passes, because it gets all WAL
    // before it is promoted.
    boolean isInOwnZone =
        new ZonePromise(view.state()).excludesForZone(primaryEpoch.primary(), target);
    addFinding(
        Check.TARGET_IS_SYNC_STANDBY,
        acknowledges || isInOwnZone,
        target
            + (acknowledges ? " is" : " is not")
            + " a synchronous standby"
            + (isInOwnZone && !acknowledges ? ", only because of its zone" : ""),
        OperationProblem.of(Kind.TARGET_NOT_SYNC_STANDBY));
    walsender.ifPresent(w -> {
      long behind = primary.flushed().bytesSince(w.replayed());
      addFinding(
          Check.TARGET_CAUGHT_UP,
          view.isCaughtUp(behind)
              && StandbySettingsCheck.findTooLowSettings(view, target).isEmpty(),
          StandbySettingsCheck.findTooLowSettings(view, target).isEmpty()
              ? "%s has %s of WAL to replay".formatted(target, Amounts.formatBytes(behind))
              : "%s replays no more WAL, because %s is lower than on the primary"
                  .formatted(
                      target,
                      StandbySettingsCheck.findTooLowSettings(view, target).getFirst().name()),
          OperationProblem.forLaggingTarget(behind));
    });
    List<NodeId> cutOff = PeerConnections.of(view).listNodesThatCannotReach(target);
    addFinding(
        Check.TARGET_REACHED,
        cutOff.isEmpty(),
        cutOff.isEmpty()
            ? "no node reports a failed connection to " + target
            : "%s cannot connect to its PostgreSQL: if it runs, check firewall and address"
                .formatted(cutOff.stream().map(NodeId::name).collect(joining(", "))),
        OperationProblem.of(Kind.TARGET_NOT_REACHED));
    checkRule(primaryEpoch);
  }

  private void checkFollowers() {

    ExpectedTakeover takeover = ExpectedTakeover.ofSwitchover(view, target);
    int left = takeover.followers().size();
    if (left < takeover.required()) {
      boolean mayStart =
          view.state().nodes().ids().stream()
                  .filter(id -> view.canAcknowledgeFor(target, id) && !view.isDelayed(id))
                  .count()
              >= takeover.required();
      addFinding(
          mayStart ? Check.TARGET_REACHED : Check.TARGET_MAY_BE_PRIMARY,
          false,
          view.state().policy().otherZone()
              ? "writes would stop, because commits need %d standbys in another zone than %s, and %d run; check agent.tags.zone, or choose another node"
                  .formatted(takeover.required(), target, left)
              : "writes would stop, because commits on %s need %d standbys that have neither the tag acknowledge: false nor an apply delay, and %d run; start such a standby, or choose another node"
                  .formatted(target, takeover.required(), left),
          OperationProblem.of(Kind.TARGET_MUST_NOT_BE_PRIMARY));
    }
  }

  private void checkPromotion() {
    PromotionPriority promotion =
        view.state().nodes().find(target).map(n -> n.settings().promotion()).orElseThrow();
    addFinding(
        Check.TARGET_MAY_BE_PRIMARY,
        promotion != PromotionPriority.MUST_NOT,
        describePromotion(target, promotion),
        OperationProblem.of(Kind.TARGET_MUST_NOT_BE_PRIMARY));
  }

  /**
   * After its restart, the primary needs standbys that acknowledge its first commit, and their
   * agents to attach them. A delayed standby would connect only after its delay.
   */
  private void checkRestart(PrimaryEpoch primaryEpoch, ObservedServer.Primary primary) {
    checkPromotion();
    DurabilityRule rule = primaryEpoch.newestRule().rule();
    long ready =
        rule.syncStandbys().stream()
            .filter(standby ->
                view.runningStandby(standby.node()).isPresent()
                    && view.canAcknowledge(standby.node())
                    && !view.isDelayed(standby.node()))
            .flatMap(standby -> primary.findWalsender(standby.applicationName()).stream())
            .filter(
                w -> w.streaming() && view.isCaughtUp(primary.flushed().bytesSince(w.replayed())))
            .count();
    addFinding(
        Check.TARGET_STREAMS,
        ready >= rule.required(),
        "%d synchronous standbys run without an apply delay and have caught up, and commits need %d"
            .formatted(ready, rule.required()),
        OperationProblem.of(Kind.TARGET_NOT_STREAMING));
    checkRule(primaryEpoch);
  }

  private void checkRule(PrimaryEpoch primaryEpoch) {
    LoggedDurabilityRule rule = primaryEpoch.newestRule();
    boolean settled =
        primaryEpoch.rules().size() == 1 && rule.stage() == LoggedDurabilityRule.Stage.ACTIVE;
    addFinding(
        Check.RULE_SETTLED,
        settled,
        settled
            ? "synchronous_standby_names is not being changed"
            : "synchronous_standby_names is being changed",
        OperationProblem.of(Kind.RULE_CHANGING));
  }

  private void addFinding(Check check, boolean passed, String found, OperationProblem problem) {
    findings.add(new Finding(check, passed, found));
    if (!passed) {
      problems.add(problem);
    }
  }

  static String describePrimary(ClusterView view) {
    return view.state()
        .primary()
        .map(node ->
            VerdictText.describe(
                new EpochCause(
                    node,
                    view.judgement().verdict(),
                    view.isPrimaryBroken() ? view.judgement().evidence() : List.of())))
        .orElse("there is no primary");
  }

  static String describePromotion(NodeId node, PromotionPriority promotion) {
    return promotion == PromotionPriority.MUST_NOT
        ? node
            + " must not be promoted; choose another node, or change its agent.tags.promotion and type: primacy reload"
        : "the tags of " + node + " allow its promotion";
  }
}
