package dev.primacy.core.candidate;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static java.util.stream.Collectors.joining;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.view.ClusterView;
import java.util.stream.Stream;

/** Builds clusters that have lost their primary, and describes the resulting choice in one line. */
public final class LostPrimaryClusters {

  private LostPrimaryClusters() {}

  /** Nodes a, b and c with W = 1. Node a is silent, and epoch 2 has begun. */
  static ClusterBuilder lost() {
    return aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .silent("a", 60_000)
        .begin();
  }

  static ClusterBuilder lostOfTwo() {
    return aCluster().withPrimary("a").withStandby("b").silent("a", 60_000).begin();
  }

  /** Like {@link #lost}, but a still runs, and its agent is back and has promised the new epoch. */
  static ClusterBuilder promised() {
    return lost().silent("a", 0).promised("a").memory("a", m -> m.goal(new Goal.PromiseOnly()));
  }

  static ClusterBuilder bothDetached() {
    return lost().candidate("b", "1:100").candidate("c", "1:90");
  }

  /** Logs the choice that the candidates allow, and then begins the next epoch. */
  static ClusterBuilder choosing(ClusterBuilder cluster) {
    ClusterView view = cluster.view();
    ChoosingPrimary begun = (ChoosingPrimary) view.state().operation();
    PrimaryChoice choice =
        PrimaryChoiceResult.of(view, begun, FailoverCandidate.of(view, begun))
            .choice()
            .orElseThrow();
    return cluster.apply(new ReplicatedCommand.Choose(view.state().epoch(), choice)).begin();
  }

  public static String election(ClusterBuilder cluster) {
    ClusterView view = cluster.view();
    ChoosingPrimary begun = (ChoosingPrimary) view.state().operation();
    PrimaryChoiceResult election =
        PrimaryChoiceResult.of(view, begun, FailoverCandidate.of(view, begun));
    return election.choice().map(c -> say(c)).orElse(election.reason().name());
  }

  private static String say(PrimaryChoice choice) {
    String origin = choice.origin() == PrimaryEpoch.Origin.REINSTATED ? "reinstated" : "promoted";
    Stream<String> proofs =
        Stream.concat(
            choice.fences().stream().map(f -> f.getClass().getSimpleName() + " " + f.epoch()),
            choice.completeness().stream()
                .map(c -> c.getClass().getSimpleName() + " " + c.epoch()));
    return "%s %s: %s, followers %s, W %d"
        .formatted(
            choice.candidate(),
            origin,
            proofs.collect(joining(", ")),
            choice.followers().stream().map(n -> n.name()).collect(joining(" ")),
            choice.required());
  }
}
