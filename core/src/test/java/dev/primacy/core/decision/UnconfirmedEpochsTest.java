package dev.primacy.core.decision;

import static dev.primacy.core.decision.LostPrimaryClusters.bothRecruited;
import static dev.primacy.core.decision.LostPrimaryClusters.choosing;
import static dev.primacy.core.decision.LostPrimaryClusters.election;
import static dev.primacy.core.decision.LostPrimaryClusters.lost;
import static dev.primacy.core.decision.LostPrimaryClusters.lostOfTwo;
import static dev.primacy.core.decision.LostPrimaryClusters.pledged;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.AsyncFallbackPolicy;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.given.ClusterBuilder;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests which evidence a choice needs for epochs that were never confirmed, and with which
 * durability rule the new reign begins.
 */
final class UnconfirmedEpochsTest {

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void epochsThatWereNeverConfirmed(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> epochsThatWereNeverConfirmed() {
    return Stream.of(
        arguments(
            "the newest epoch acknowledged nothing, but the one before it did, to b",
            choosing(bothRecruited().neverAcknowledges("c"))
                .silent("b", 60_000)
                .candidate("c", "1:90"),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "who holds what that choice recorded holds all from before it",
            choosing(bothRecruited().neverAcknowledges("c"))
                .silent("b", 60_000)
                .candidate("c", "1:100"),
            "c promoted: Earlier 1, QuorumDetached 2, LaterPosition 1, VouchedFor 2,"
                + " followers , W 1"),
        arguments(
            "WAL of the new timeline comes after everything from before the promotion",
            choosing(bothRecruited())
                .silent("b", 60_000)
                .promised("c")
                .sees("c", aStandby().at("2:101").lineage("1:100 2").build()),
            "c promoted: Earlier 1, QuorumDetached 2, LaterTimeline 1, VouchedFor 2,"
                + " followers , W 1"),
        arguments(
            "but not if the promotion ended early, at a damaged record",
            choosing(bothRecruited())
                .promised("b")
                .sees("b", aStandby().at("2:101").lineage("1:80 2").build())
                .candidate("c", "1:100"),
            "c promoted: Earlier 1, QuorumDetached 2, LaterPosition 1, VouchedFor 2,"
                + " followers , W 1"),
        arguments(
            "a chosen node that has lost WAL since is no evidence for the epoch before",
            choosing(bothRecruited()).candidate("b", "1:80").candidate("c", "1:90"),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "a reinstated primary had more WAL than its successor, which is no damage",
            choosing(
                    choosing(pledged().candidate("b", "1:90").candidate("c", "1:90"))
                        .silent("a", 60_000)
                        .candidate("b", "1:90")
                        .candidate("c", "1:90"))
                .silent("b", 60_000)
                .promised("c")
                .sees("c", aStandby().at("3:95").lineage("1:90 3").build()),
            "c promoted: Earlier 1, Earlier 2, QuorumDetached 3, LaterTimeline 1, LaterTimeline 2,"
                + " VouchedFor 3, followers , W 1"),
        arguments(
            "a reinstated primary keeps its timeline: neither that nor a position tells epochs apart",
            choosing(pledged().candidate("b", "1:100").candidate("c", "1:90"))
                .silent("a", 60_000)
                .candidate("b", "1:130")
                .candidate("c", "1:120")
                .memory("c", m -> m.forgotten(3)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "its marker does",
            choosing(pledged().candidate("b", "1:100").candidate("c", "1:90"))
                .silent("a", 60_000)
                .promised("b")
                .sees("b", aStandby().at("1:130").marker(2).build())
                .candidate("c", "1:120")
                .memory("c", m -> m.forgotten(3)),
            "b promoted: QuorumDetached 1, QuorumDetached 2, LaterMarker 1, VouchedFor 2,"
                + " followers c, W 1"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void firstRules(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> firstRules() {
    return Stream.of(
        arguments(
            "a follower without fsync acknowledges what it would lose",
            lost().candidate("b", "1:100").candidate("c", "1:90").facts("c", f -> f.fsync(false)),
            "b promoted: QuorumDetached 1, VouchedFor 1, followers , W 1"),
        arguments(
            "a follower that is not to acknowledge",
            lost().neverAcknowledges("c").candidate("b", "1:100").candidate("c", "1:90"),
            "b promoted: QuorumDetached 1, VouchedFor 1, followers , W 1"),
        arguments(
            "nobody is left, and two standbys never degrade: nothing is acknowledged",
            lost().candidate("a", "1:120"),
            "a promoted: AgentConfirmed 1, OwnPrimary 1, followers , W 1"),
        arguments(
            "nobody is left, and a single standby degrades at once",
            lostOfTwo().candidate("b", "1:100"),
            "b promoted: QuorumDetached 1, VouchedFor 1, followers , W 0"),
        arguments(
            "two are asked for, one is there, and the policy degrades",
            wantingTwo(new AsyncFallbackPolicy.After(Duration.ofSeconds(9))),
            "b promoted: QuorumDetached 1, VouchedFor 1, followers c, W 1"),
        arguments(
            "two are asked for, one is there, and the policy never degrades",
            wantingTwo(new AsyncFallbackPolicy.Never()),
            "b promoted: QuorumDetached 1, VouchedFor 1, followers c, W 2"),
        arguments(
            "only a node that must not be primary is complete",
            lost()
                .promotion("b", PromotionPriority.MUST_NOT)
                .candidate("b", "1:100")
                .candidate("c", "1:90"),
            "ONLY_EXCLUDED_NODES_ARE_COMPLETE"));
  }

  private static ClusterBuilder wantingTwo(AsyncFallbackPolicy degrade) {
    Policy policy =
        new Policy(
            2,
            degrade,
            0,
            Policy.QUORUM.automation(),
            Policy.QUORUM.times(),
            Policy.QUORUM.lease(),
            Policy.QUORUM.budget(),
            Optional.empty());
    return aCluster(policy)
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .silent("a", 60_000)
        .begin()
        .candidate("b", "1:100")
        .candidate("c", "1:90");
  }
}
