package dev.primacy.core.events;

import static dev.primacy.core.events.LogLine.info;
import static dev.primacy.core.events.LogLine.warning;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Says what differs between two states of a cluster. It does not describe commands, because only
 * their proposer sees those, and every manager's log must tell the whole story. Several commands
 * may lie between the two states.
 */
final class StateChanges {

  private final ClusterState before;
  private final ClusterState after;
  private final Consumer<LogLine> log;

  StateChanges(ClusterState before, ClusterState after, Consumer<LogLine> log) {
    this.before = before;
    this.after = after;
    this.log = log;
  }

  /**
   * Logs the differences. {@code gap} is the time without writes before the newest primary, if it
   * is known.
   */
  void logAll(Optional<Duration> gap) {
    if (before.configuration().version() != after.configuration().version()) {
      log.accept(
          info("the configuration has changed to version " + after.configuration().version()));
    }
    logPause(Optional.empty());
    after.nodes().ids().forEach(id -> logPause(Optional.of(id)));
    logAdoption();
    logStandbyCluster();
    if (!before.isManaged() && !before.isObserved()) {
      logFirstPrimary();
    }
    for (OperationRecord operation : after.history()) {
      boolean isLastConfirmed =
          after.lastConfirmedEpoch().filter(p -> p.epoch().equals(operation.epoch())).isPresent();
      logOperation(
          before.history().stream().filter(old -> old.id() == operation.id()).findFirst(),
          operation,
          isLastConfirmed ? gap : Optional.empty());
    }
    after.nodes().byId().forEach(this::logNodeChanges);
    before.nodes().ids().stream()
        .filter(id -> after.nodes().find(id).isEmpty())
        .forEach(id -> log.accept(info(id + " was removed from the cluster")));
    Optional<LogLine> rule = describeRule(after);
    if (!rule.equals(describeRule(before))) {
      rule.ifPresent(log);
    }
    logZonePromise();
    if (before.failoversLeft() <= 0 && after.failoversLeft() > 0) {
      log.accept(info("automatic failovers happen without an added delay again"));
    }
  }

  private void logZonePromise() {
    ZonePromise now = new ZonePromise(after);
    if (now.isBroken() == new ZonePromise(before).isBroken()) {
      return;
    }
    if (now.isBroken()) {
      log.accept(
          warning(
              "synchronous.other_zone is not in force until a standby in another zone has caught up, so "
                  + (after.primaryEpochs().getLast().newestRule().rule().isAsync()
                      ? "commits wait for no standby, and the loss of the primary alone can lose them"
                      : "the loss of the primary's zone can lose commits")));
    } else if (now.isEnabled() && after.hasHadPrimary()) {
      log.accept(info("synchronous.other_zone is in force: every commit waits for another zone"));
    }
  }

  private void logAdoption() {
    if (before.adoptedAt() != after.adoptedAt()) {
      after
          .lastConfirmedEpoch()
          .ifPresent(p ->
              log.accept(
                  info(
                      "the cluster is adopted, and %s is its primary (epoch %s)"
                          .formatted(p.primary(), p.epoch()))));
    }
    if (before.operation().equals(after.operation())) {
      return;
    }
    if (after.operation() instanceof Operation.Adopting(var request, _)) {
      log.accept(
          info(
              "an adoption with the %s %s begins, requested by %s"
                  .formatted(
                      request.standbyCluster() ? "standby leader" : "primary",
                      request.primary(),
                      request.requestedBy())));
    } else if (after.isObserved()) {
      log.accept(
          warning(
              "the cluster is released (Primacy only observes it), so there is no failover until: primacy adopt "
                  + after.id()));
    }
  }

  private void logStandbyCluster() {
    if (after.isStandbyCluster() && !before.isStandbyCluster()) {
      log.accept(
          info("the cluster is now a standby cluster: it follows its source, and takes no writes"));
    }
    if (!after.standbyLeader().equals(before.standbyLeader())) {
      after
          .standbyLeader()
          .ifPresent(node -> log.accept(info(node + " is now the standby leader")));
    }
  }

  private void logPause(Optional<NodeId> node) {
    String subject = node.map(NodeId::name).orElse("the cluster");
    Optional<Pauses.Pause> now = after.pauses().find(node);
    if (now.isPresent() != before.pauses().find(node).isPresent()) {
      log.accept(
          info(
              now.map(p ->
                      "%s is paused by %s%s"
                          .formatted(
                              subject,
                              p.requestedBy(),
                              p.reason().isEmpty() ? "" : ": " + p.reason()))
                  .orElse(subject + " is no longer paused")));
    } else if (!now.equals(before.pauses().find(node))) {
      now.ifPresent(p ->
          log.accept(
              info("the pause of %s was renewed by %s".formatted(subject, p.requestedBy()))));
    }
  }

  private void logFirstPrimary() {
    if (!before.epoch().equals(after.epoch())) {
      after.primary().ifPresent(node -> log.accept(info(node + " is chosen as the first primary")));
    }
    after
        .lastConfirmedEpoch()
        .ifPresent(first ->
            log.accept(
                info("%s is now primary (epoch %s)".formatted(first.primary(), first.epoch()))));
  }

  private void logOperation(
      Optional<OperationRecord> old, OperationRecord now, Optional<Duration> gap) {
    if (old.isEmpty()) {
      log.accept(describeStart(now));
    }
    if (old.flatMap(OperationRecord::choice).isEmpty()) {
      now.choice().ifPresent(choice -> log.accept(describeChoice(choice.candidate(), now)));
    }
    if (old.filter(o -> o.outcome() == now.outcome()).isEmpty()) {
      String writes =
          gap.map(time -> "; writes stopped for " + Amounts.formatMillis(time.toMillis()))
              .orElse("");
      switch (now.outcome()) {
        case CONFIRMED ->
            now.choice()
                .ifPresent(choice ->
                    log.accept(
                        new LogLine(
                            !now.isRequestedSwitchover()
                                && !now.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER),
                            "%s is now primary (epoch %s)%s"
                                .formatted(choice.candidate(), now.epoch(), writes))));
        case ABORTED ->
            log.accept(
                warning(
                    "the %s was aborted, and %s is primary%s; to see why: primacy explain %s"
                        .formatted(
                            now.planned().map(StateChanges::describeKind).orElse("switchover"),
                            now.choice().map(PrimaryChoice::candidate).orElse(now.cause().node()),
                            writes,
                            after.id())));
        case UNDER_WAY, SUPERSEDED -> {}
      }
    }
    for (Loss loss : now.losses()) {
      if (old.filter(o -> o.losses().contains(loss)).isEmpty()) {
        loss.bytes()
            .ifPresent(bytes ->
                log.accept(
                    new LogLine(
                        bytes > 0,
                        "the failover of epoch %s has lost %s of the WAL of %s"
                            .formatted(
                                now.epoch(),
                                bytes > 0 ? Amounts.formatBytes(bytes) : "none",
                                loss.primary()))));
      }
    }
  }

  static String describeKind(Switchover request) {
    if (request.isToOtherSite()) {
      return "move to the other site";
    }
    return request.isRestart() ? "restart" : "switchover";
  }

  private static LogLine describeStart(OperationRecord operation) {
    if (operation.planned().filter(Switchover::isToOtherSite).isPresent()) {
      return info(
          "a move of the writes to the other site begins, requested by "
              + operation.planned().orElseThrow().requestedBy());
    }
    if (operation.isSwitchoverForFault()) {
      return warning(
          "a switchover to %s begins, because %s"
              .formatted(
                  operation.planned().orElseThrow().to(), VerdictText.describe(operation.cause())));
    }
    if (operation.hasProblem(OperationProblem.Kind.SITE_REPLACED)) {
      return warning(
          "this site steps down (epoch %s), because the other site was promoted; it takes no writes, and keeps its data"
              .formatted(operation.epoch()));
    }
    if (operation.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER)) {
      return info("this site takes the writes over (epoch %s)".formatted(operation.epoch()));
    }
    if (operation.hasProblem(OperationProblem.Kind.SITE_PROMOTED)) {
      return warning(
          "an operator promotes this site (epoch %s); the other site is not fenced"
              .formatted(operation.epoch()));
    }
    Optional<OperationProblem> byHand =
        operation.problem().filter(p -> p.kind() == OperationProblem.Kind.PROMOTED_BY_HAND);
    if (byHand.isPresent()) {
      return info(
          "%s is now primary (epoch %s), after its promotion by hand"
              .formatted(LogLine.joinWithAnd(byHand.get().nodes()), operation.epoch()));
    }
    return operation
        .planned()
        .map(s ->
            info(
                s.isRestart()
                    ? "a restart of the primary %s begins, requested by %s"
                        .formatted(s.from(), s.requestedBy())
                    : "a switchover from %s to %s begins, requested by %s"
                        .formatted(s.from(), s.to(), s.requestedBy())))
        .or(() ->
            operation
                .forced()
                .map(f ->
                    warning(
                        f.isByOperator()
                            ? "a forced failover from %s to %s begins (epoch %s), requested by %s"
                                .formatted(f.from(), f.to(), f.epoch(), f.requestedBy())
                            : "a failover to %s begins (epoch %s), because tags or zones leave %s too few standbys"
                                .formatted(f.to(), f.epoch(), f.from()))))
        .orElseGet(() ->
            warning(
                "a failover begins (epoch %s), because %s"
                    .formatted(operation.epoch(), VerdictText.describe(operation.cause()))));
  }

  private static LogLine describeChoice(NodeId node, OperationRecord operation) {
    if (operation.hasProblem(OperationProblem.Kind.SITE_PROMOTED)) {
      return warning(
          node + " is chosen as the next primary; it may lack the last commits of the other site");
    }
    List<Loss> losses = operation.losses();
    return losses.isEmpty()
        ? info(node + " is chosen as the next primary; it holds every acknowledged commit")
        : warning(
            "%s is chosen as the next primary; it may lack the last commits of %s"
                .formatted(
                    node,
                    LogLine.joinWithAnd(losses.stream().map(Loss::primary).distinct().toList())));
  }

  private void logNodeChanges(NodeId id, Node now) {
    Optional<Node> old = before.nodes().find(id);
    if (old.isEmpty()) {
      log.accept(info("%s has joined the cluster, at %s".formatted(id, now.settings().address())));
    } else if (old.get().registrationIndex() != now.registrationIndex()
        && now.enrolmentIndex() >= old.get().registrationIndex()) {
      log.accept(
          warning(
              id
                  + " has joined again as a new node, because its earlier state is gone or outdated"));
    } else if (!old.get().settings().equals(now.settings())) {
      log.accept(info("the address or the tags of " + id + " have changed"));
    }
    boolean wasObserved = old.flatMap(Node::observed).isPresent();
    if (now.observed().isPresent() && !wasObserved) {
      log.accept(
          warning(
              "%s has data of its own, and is only observed until: primacy adopt %s"
                  .formatted(id, after.id())));
    } else if (wasObserved && now.observed().isEmpty() && !now.isDiscarded()) {
      log.accept(info(id + " is adopted"));
    }
    if (!old.flatMap(Node::rebuild).equals(now.rebuild())) {
      now.rebuild().ifPresent(order -> log.accept(describeRebuild(id, order.reason())));
    }
    if (now.grant().isPresent() && old.flatMap(Node::grant).isEmpty()) {
      after
          .primary()
          .ifPresent(primary ->
              log.accept(
                  info(
                      id
                          + " becomes a standby of "
                          + after.upstreamTags().listPossibleUpstreams(id).stream()
                              .findFirst()
                              .orElse(primary))));
    }
  }

  private static LogLine describeRebuild(NodeId node, RebuildReason reason) {
    String because = node + " is rebuilt, because ";
    return switch (reason) {
      case NO_DATA -> info(node + " gets a copy of the data, because it has none that it can use");
      case DRILL -> info(node + " begins a drill, and is rewound when that ends");
      case DISCARDED -> info(because + "an operator has discarded its data");
      case REQUESTED -> info(because + "an operator has requested it");
      case DIVERGED, DIVERGED_BUT_NEEDED -> info(because + "its WAL has diverged");
      case MISSED_RECOVERY ->
          warning(because + "it missed a recovery of the managers or was removed during a clone");
      case WAL_REMOVED -> warning(because + "WAL that it needs was removed");
    };
  }

  /** Describes the oldest rule of the confirmed primary, which is the active one. */
  private static Optional<LogLine> describeRule(ClusterState state) {
    return state
        .lastConfirmedEpoch()
        // An adopted primary has yet to prove its first rule.
        .filter(primary ->
            !state.isObserved() && primary.rules().getFirst().number() >= state.adoptedAt())
        .map(primary -> {
          DurabilityRule rule = primary.rules().getFirst().rule();
          if (rule.isAsync()) {
            boolean isNew =
                primary.origin() == PrimaryEpoch.Origin.BOOTSTRAPPED
                    && primary.rules().getFirst().number() == primary.decision();
            return new LogLine(
                state.policy().synchronousStandbys() > 0 && !isNew,
                "commits wait for no standby, so only the primary is sure to have them");
          }
          if (rule.lacksSyncStandbys()) {
            return warning("writes wait, because there are too few synchronous standbys");
          }
          String some =
              rule.required() < rule.syncStandbys().size() ? rule.required() + " of " : "";
          return info(
              "commits are now acknowledged by "
                  + some
                  + LogLine.joinWithAnd(
                      rule.syncStandbys().stream().map(SyncStandbyGrant::node).toList()));
        });
  }
}
