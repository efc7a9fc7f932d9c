package dev.primacy.core.cluster;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.OperationRecord;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** The invariants of a cluster's record, which hold for every proposed command. */
enum RecordPromise {
  WRONG_BASIS_CHANGES_NOTHING {
    @Override
    boolean isKept(Step step) {
      long revision = step.before().revision();
      return List.of(0L, revision - 1, revision + 1).stream()
          .allMatch(basis ->
              step.before().apply(step.command(), basis, revision + 1, 0).equals(step.before()));
    }
  },
  SAME_COMMAND_GIVES_THE_SAME_STATE {
    @Override
    boolean isKept(Step step) {
      long revision = step.before().revision();
      return step.before().apply(step.command(), revision, revision + 1, 0).equals(step.after());
    }
  },
  REVISION_IS_THE_INDEX_OF_THE_LAST_CHANGE {
    @Override
    boolean isKept(Step step) {
      return step.after().revision() == step.before().revision() + (step.changed() ? 1 : 0);
    }
  },
  EPOCHS_ONLY_GROW {
    @Override
    boolean isKept(Step step) {
      return step.grown() == 0
          || (step.grown() == 1 && step.command() instanceof ReplicatedCommand.Bootstrap)
          || (step.grown() == 1 && (step.isAdopted() || step.beginsToFollow()))
          || (step.grown() > 0
              && (step.command() instanceof ReplicatedCommand.BeginEpoch
                  || step.command() instanceof ReplicatedCommand.BeginForcedFailover
                  || step.command() instanceof ReplicatedCommand.PromoteSite
                  || step.command() instanceof ReplicatedCommand.StepDown
                  || step.command() instanceof ReplicatedCommand.TakeWritesBack
                  || step.command() instanceof ReplicatedCommand.StopPrimary));
    }
  },
  AN_EPOCH_HAS_AT_MOST_ONE_PRIMARY {
    @Override
    boolean isAbout(Step step) {
      return step.grown() == 0
          && step.before().primary().isPresent()
          && !(step.command() instanceof ReplicatedCommand.Release);
    }

    @Override
    boolean isKept(Step step) {
      return step.after().primary().equals(step.before().primary());
    }
  },
  PRIMARY_ONLY_BY_BOOTSTRAP_ADOPTION_OR_A_CHOICE_AFTER_BEGIN {
    @Override
    boolean isAbout(Step step) {
      return step.after().primary().isPresent()
          && !step.after().primary().equals(step.before().primary());
    }

    @Override
    boolean isKept(Step step) {
      return switch (step.command()) {
        case ReplicatedCommand.Bootstrap(NodeId node) ->
            (step.before().operation() instanceof Created
                    || step.before().operation() instanceof Bootstrapping)
                && step.isPrimary(node);
        case ReplicatedCommand.Choose(Epoch epoch, PrimaryChoice choice) ->
            step.before().operation() instanceof ChoosingPrimary
                && epoch.equals(step.before().epoch())
                && step.isPrimary(choice.candidate());
        case ReplicatedCommand _ -> step.isAdopted();
      };
    }
  },
  GRANTS_ARE_NEVER_GIVEN_TWICE {
    @Override
    boolean isKept(Step step) {
      SortedSet<SyncStandbyGrant> fresh = grants(step.after());
      fresh.removeAll(grants(step.before()));
      return step.after().lastGrant() >= step.before().lastGrant()
          && fresh.stream()
              .allMatch(a ->
                  a.number() > step.before().lastGrant() && a.number() <= step.after().lastGrant());
    }
  },
  BEGIN_TAKES_ALL_RIGHTS_AWAY {
    @Override
    boolean isAbout(Step step) {
      return step.changed()
          && (step.command() instanceof ReplicatedCommand.BeginEpoch
              || step.command() instanceof ReplicatedCommand.BeginForcedFailover
              || step.command() instanceof ReplicatedCommand.BeginSwitchoverEpoch);
    }

    @Override
    boolean isKept(Step step) {
      return step.after().nodes().byId().values().stream()
              .allMatch(node ->
                  node.grant().isEmpty() && (node.rebuild().isEmpty() || node.hasDrillData()))
          && step.after().primaryEpochs().equals(step.before().primaryEpochs());
    }
  },
  A_SWITCHOVER_TAKES_NO_RIGHTS_BEFORE_ITS_EPOCH_BEGINS {
    @Override
    boolean isAbout(Step step) {
      return step.command() instanceof ReplicatedCommand.PrepareSwitchover
          || step.command() instanceof ReplicatedCommand.CancelSwitchover
          || step.command() instanceof ReplicatedCommand.StopPrimary;
    }

    @Override
    boolean isKept(Step step) {
      return step.after().nodes().equals(step.before().nodes())
          && step.after().primaryEpochs().equals(step.before().primaryEpochs());
    }
  },
  EVERY_OPERATION_BUT_THE_ONE_UNDER_WAY_HAS_AN_OUTCOME {
    @Override
    boolean isKept(Step step) {
      List<OperationRecord> history = step.after().history();
      boolean steady =
          step.after().operation() instanceof Steady
              || step.after().isObserved()
              || step.after().isStandbyCluster();
      return history.stream()
          .limit(Math.max(0, history.size() - (steady ? 0 : 1)))
          .noneMatch(r -> r.outcome() == OperationRecord.Outcome.UNDER_WAY);
    }
  },
  NO_DATA_GOES_THAT_SOMEBODY_MAY_ASK_FOR {
    @Override
    boolean isAbout(Step step) {
      return step.changed()
          && step.command() instanceof ReplicatedCommand.OrderRebuild
          && !step.before().isStandbyCluster();
    }

    @Override
    boolean isKept(Step step) {
      NodeId node = ((ReplicatedCommand.OrderRebuild) step.command()).node();
      long enrolled = step.before().nodes().find(node).orElseThrow().registrationIndex();
      List<LoggedDurabilityRule> rules = step.before().primaryEpochs().getLast().rules();
      DurabilityRule newest = rules.getLast().rule();
      // Even before it is confirmed, the new primary holds all commits that older primary epochs
      // acknowledged. So only the last primary epoch's rules matter.
      return step.before().primary().isPresent()
          && !step.before().primary().equals(Optional.of(node))
          && (rules.stream()
                  .noneMatch(rule -> rule.rule().includes(node) && enrolled <= rule.number())
              || (newest.syncStandbys().size() < newest.required() && !newest.includes(node)));
    }
  },
  RULES_IN_QUESTION_GO_ONLY_BEHIND_A_LATER_ACTIVE_ONE_OR_A_CONFIRMED_PRIMARY {
    @Override
    boolean isAbout(Step step) {
      return !(step.command() instanceof ReplicatedCommand.Confirm)
          && !step.isFoundedElsewhere()
          && !step.isAdopted()
          && !step.beginsToFollow();
    }

    @Override
    boolean isKept(Step step) {
      return rules(step.before()).stream()
          .allMatch(rule ->
              isThere(step.after(), rule.number())
                  || (step.command() instanceof ReplicatedCommand.ActivateRule(long later, _)
                      && later > rule.number()
                      && isThere(step.after(), later)));
    }

    private boolean isThere(ClusterState state, long number) {
      return rules(state).stream().anyMatch(rule -> rule.number() == number);
    }
  },
  PRIMARY_EPOCHS_GO_ONLY_WITH_CONFIRM {
    @Override
    boolean isAbout(Step step) {
      return !step.isFoundedElsewhere() && !step.isAdopted() && !step.beginsToFollow();
    }

    @Override
    boolean isKept(Step step) {
      List<Epoch> before = step.before().primaryEpochs().stream().map(PrimaryEpoch::epoch).toList();
      List<Epoch> after = step.after().primaryEpochs().stream().map(PrimaryEpoch::epoch).toList();
      return step.command() instanceof ReplicatedCommand.Confirm || after.containsAll(before);
    }
  },
  EACH_PRIMARY_EPOCH_BEGINS_WITH_AN_ACTIVE_RULE {
    @Override
    boolean isKept(Step step) {
      return step.after().primaryEpochs().stream()
          .allMatch(primaryEpoch ->
              primaryEpoch.rules().getFirst().stage() == LoggedDurabilityRule.Stage.ACTIVE);
    }
  },
  RULES_CHANGE_ONLY_WHILE_THERE_IS_A_PRIMARY {
    @Override
    boolean isAbout(Step step) {
      return step.command() instanceof ReplicatedCommand.ChangeRule
          || step.command() instanceof ReplicatedCommand.ActivateRule
          || step.command() instanceof ReplicatedCommand.GrantSyncStandby;
    }

    @Override
    boolean isKept(Step step) {
      return !step.changed()
          || step.before().operation() instanceof Steady
          || step.before().operation() instanceof PreparingSwitchover
          || step.before().operation() instanceof Promoting;
    }
  },
  A_NEW_RULE_NAMES_ONLY_CURRENT_GRANTS {
    @Override
    boolean isAbout(Step step) {
      return step.changed() && step.command() instanceof ReplicatedCommand.ChangeRule;
    }

    @Override
    boolean isKept(Step step) {
      return ((ReplicatedCommand.ChangeRule) step.command())
          .rule().syncStandbys().stream()
              .allMatch(a ->
                  step.before().nodes().grantOf(a.node()).equals(Optional.of(a))
                      && step.after().nodes().grantOf(a.node()).equals(Optional.of(a)));
    }
  },
  A_STANDBY_CLUSTER_HAS_NO_PRIMARY_AND_NO_GRANTS {
    @Override
    boolean isAbout(Step step) {
      return step.after().isStandbyCluster();
    }

    @Override
    boolean isKept(Step step) {
      return step.after().primaryEpochs().isEmpty() && grants(step.after()).isEmpty();
    }
  },

  FENCES_ARE_NEVER_TAKEN_BACK {
    @Override
    boolean isKept(Step step) {
      return step.before().primaryEpochs().stream()
          .filter(PrimaryEpoch::fenced)
          .allMatch(fenced ->
              step.after().primaryEpochs().stream()
                  .filter(r -> r.epoch().equals(fenced.epoch()))
                  .allMatch(PrimaryEpoch::fenced));
    }
  },
  SUBSCRIBERS_SEE_EPOCHS_GROW_BY_CONFIRM_ALONE {
    @Override
    boolean isKept(Step step) {
      int grown = confirmed(step.after()).compareTo(confirmed(step.before()));
      return grown == 0
          || step.beginsToFollow()
          || (grown > 0
              && (step.command() instanceof ReplicatedCommand.Confirm
                  || step.isAdopted()
                  || step.before().operation() instanceof Bootstrapping));
    }

    private Epoch confirmed(ClusterState state) {
      return state.lastConfirmedEpoch().map(PrimaryEpoch::epoch).orElse(Epoch.NONE);
    }
  };

  /** One command applied to one state. */
  record Step(ClusterState before, ReplicatedCommand command, ClusterState after) {

    boolean changed() {
      return !after.equals(before);
    }

    /**
     * Whether another node is chosen as the first primary, because the first choice never became
     * one. The primary epoch and the rules of the first choice may then be dropped.
     */
    boolean isFoundedElsewhere() {
      return before.operation() instanceof Bootstrapping
          && command instanceof ReplicatedCommand.Bootstrap;
    }

    boolean isAdopted() {
      return command instanceof ReplicatedCommand.Adopted
          && before.operation() instanceof Operation.Adopting(var request, _)
          && isPrimary(request.primary());
    }

    boolean beginsToFollow() {
      return after.isStandbyCluster() && !before.isStandbyCluster();
    }

    long grown() {
      return after.epoch().number() - before.epoch().number();
    }

    boolean isPrimary(NodeId node) {
      return after.primary().equals(Optional.of(node));
    }

    @Override
    public String toString() {
      return "%s%n  in    %s%n  gives %s".formatted(command, before, after);
    }
  }

  /** Whether the invariant applies to this step. */
  boolean isAbout(Step step) {
    return true;
  }

  abstract boolean isKept(Step step);

  private static SortedSet<SyncStandbyGrant> grants(ClusterState state) {
    TreeSet<SyncStandbyGrant> all = new TreeSet<>();
    state.nodes().forEach(e -> e.getValue().grant().ifPresent(all::add));
    rules(state).forEach(rule -> all.addAll(rule.rule().syncStandbys()));
    return all;
  }

  private static List<LoggedDurabilityRule> rules(ClusterState state) {
    return state.primaryEpochs().stream()
        .flatMap(primaryEpoch -> primaryEpoch.rules().stream())
        .toList();
  }
}
