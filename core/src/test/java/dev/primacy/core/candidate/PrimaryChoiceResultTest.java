package dev.primacy.core.candidate;

import static dev.primacy.core.candidate.LostPrimaryClusters.bothDetached;
import static dev.primacy.core.candidate.LostPrimaryClusters.choosing;
import static dev.primacy.core.candidate.LostPrimaryClusters.election;
import static dev.primacy.core.candidate.LostPrimaryClusters.lost;
import static dev.primacy.core.candidate.LostPrimaryClusters.lostOfTwo;
import static dev.primacy.core.candidate.LostPrimaryClusters.promised;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which node may become primary, given the failover candidates, and on what evidence. */
final class PrimaryChoiceResultTest {

  private static final Policy LEASED = withLease(Policy.ASYNC, LeaseTerms.DEFAULT);

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void fences(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> fences() {
    return Stream.of(
        arguments(
            "both of two detached: nobody is left to acknowledge",
            lost().candidate("b", "1:100").candidate("c", "1:90"),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers c, W 1"),
        arguments(
            "one of two detached: the other may still acknowledge",
            lost().candidate("b", "1:100"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a promise alone is no candidate: it still receives",
            lost()
                .candidate("b", "1:100")
                .promised("c")
                .sees("c", aStandby().stillReceiving().build()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "detached, but its last WAL is not counted yet",
            lost().candidate("b", "1:100").promised("c").sees("c", aStandby().unsettled().build()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "detached before BEGIN: it may have been attached since",
            lost().candidate("b", "1:100").sees("c", aStandby().build()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "promised under an order older than this BEGIN",
            lost()
                .candidate("b", "1:100")
                .sees("c", aStandby().build())
                .memory("c", m -> m.accepted(2, 9, 3)),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a candidate that went silent since",
            lost().candidate("b", "1:100").candidate("c", "1:90").silent("c", 60_000),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a candidate that two agents claim to be",
            lost().candidate("b", "1:100").candidate("c", "1:90").duplicate("c"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a candidate whose host was set back",
            lost().candidate("b", "1:100").candidate("c", "1:90").setBack("c"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a candidate with the data of another cluster",
            lost().candidate("b", "1:100").candidate("c", "1:90").facts("c", f -> f.systemId(5)),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "what a standby wrote after somebody promoted it by hand counts for nothing",
            lost().candidate("b", "1:100").candidate("c", "1:100").sees("c", byHand("1:90 2*")),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers , W 1"),
        arguments(
            "what it had received before counts, and only it may have it",
            lost().candidate("b", "1:90").candidate("c", "1:100").sees("c", byHand("1:100 2*")),
            "c promoted: QuorumDetached 1, QuorumIntact 1, followers b, W 1"),
        arguments(
            "of two that hold the same the one that was written to by hand since is chosen",
            lost().candidate("b", "1:100").candidate("c", "1:100").sees("c", byHand("1:100 2*")),
            "c promoted: QuorumDetached 1, QuorumIntact 1, followers b, W 1"),
        arguments(
            "somebody else acknowledged more under the name of a candidate",
            lost()
                .candidate("b", "1:100")
                .candidate("c", "1:100")
                .given(v -> v.acknowledged("b", 2, "1:101")),
            "CANDIDATES_INCOMPLETE"),
        arguments("nobody at all", lost(), "WAITING_FOR_CANDIDATES"),
        arguments(
            "its agent has promised and nobody is attached: fenced, yet c may hold more",
            lost().candidate("b", "1:100").promised("a").sees("a", new ObservedServer.Down(false)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "down, but somebody is still attached to its memory",
            lost().candidate("b", "1:100").promised("a").sees("a", new ObservedServer.Down(true)),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "down, but its agent has not promised: it may start again",
            lost().candidate("b", "1:100").sees("a", new ObservedServer.Down(false)),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "no data any more is no proof that the process is gone",
            lost().candidate("b", "1:100").promised("a").sees("a", new ObservedServer.Absent()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a rule that is only pending may be in effect as well",
            aCluster()
                .withPrimary("a")
                .withStandby("b")
                .withStandby("c")
                .pendingRule(1, "b")
                .silent("a", 60_000)
                .begin()
                .candidate("b", "1:100"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a pending rule that asks nobody cannot be fenced by candidates",
            aCluster(
                    new Policy(
                        1,
                        new AsyncFallbackPolicy.Never(),
                        LossPolicy.AUTO,
                        Policy.QUORUM.times(),
                        Policy.QUORUM.lease(),
                        Policy.QUORUM.budget(),
                        Optional.empty(),
                        KeyValues.DEFAULTS))
                .withPrimary("a")
                .withStandby("b")
                .pendingRule(0, "")
                .silent("a", 60_000)
                .begin()
                .candidate("b", "1:100"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "an earlier fence is never taken back",
            choosing(bothDetached()).candidate("c", "1:90").candidate("b", "1:100"),
            "b promoted: Earlier 1, QuorumDetached 2, LaterPosition 1, OwnPrimary 2,"
                + " followers c, W 1"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void completeness(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> completeness() {
    return Stream.of(
        arguments(
            "a candidate that forgot its grant fences, but is evidence for nothing",
            lost()
                .candidate("b", "1:100")
                .candidate("c", "1:90")
                .memory("c", m -> m.highestVoidGrant(50)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "the highest grant that it forgot is forgotten",
            lost()
                .candidate("b", "1:100")
                .candidate("c", "1:90")
                .memory("c", m -> m.highestVoidGrant(3)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "what it forgot before this grant does not matter",
            lost()
                .candidate("b", "1:100")
                .candidate("c", "1:90")
                .memory("c", m -> m.highestVoidGrant(2)),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers c, W 1"),
        arguments(
            "the old primary itself, found as a standby, has all that it ever acknowledged",
            lost().candidate("b", "1:100").candidate("a", "1:120"),
            "a promoted: AgentConfirmed 1, OwnPrimary 1, followers b, W 1"),
        arguments(
            "the old primary, wiped since, has nothing",
            lost()
                .candidate("b", "1:100")
                .candidate("a", "1:120")
                .memory("a", m -> m.highestVoidGrant(1)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "W = 0: the floor is held and nothing sampled is missing",
            async().candidate("b", "1:100").given(v -> v.sampled("1:100")),
            "b promoted: AgentConfirmed 1, FloorHeld 1, followers , W 0"),
        arguments(
            "W = 0: one byte is missing, none may be",
            async().candidate("b", "1:99").given(v -> v.sampled("1:100")),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "W = 0: long enough, but it never entered the timeline that the epoch began with",
            async()
                .candidate("b", "1:100")
                .choosePromotion("b", "1:100", "", 0)
                .confirm("1:100 2")
                .begin()
                .promised("b")
                .sees("b", new ObservedServer.Down(false))
                .candidate("a", "1:105")
                .given(v -> v.sampled("2:104")),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "W = 0: the primary was never sampled, so nobody knows what is missing",
            async().candidate("b", "1:100"),
            "CANDIDATES_INCOMPLETE"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void reinstates(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> reinstates() {
    return Stream.of(
        arguments(
            "it runs, untouched, and its agent has promised",
            promised().candidate("b", "1:100").candidate("c", "1:90"),
            "a reinstated: SelfChosen 1, OwnPrimary 1, followers b c, W 1"),
        arguments(
            "alone: nobody acknowledges until a standby gets a grant",
            promised(),
            "a reinstated: SelfChosen 1, OwnPrimary 1, followers , W 1"),
        arguments(
            "it has not promised: whoever else it serves is unknown",
            lost().silent("a", 0).sees("a", aPrimary().build()),
            "WAITING_FOR_CANDIDATES"),
        arguments(
            "it has promised to be detached, not to go on",
            promised().memory("a", m -> m.goal(new Goal.Detached())),
            "WAITING_FOR_CANDIDATES"),
        arguments(
            "it is another timeline's primary by now",
            promised().sees("a", aPrimary().at("2:100").lineage("1:90 2").build()),
            "WAITING_FOR_CANDIDATES"),
        arguments(
            "it was made again since: it is evidence for nothing",
            promised().memory("a", m -> m.highestVoidGrant(1)),
            "WAITING_FOR_CANDIDATES"),
        arguments(
            "a candidate holds more than it: it has lost something",
            promised().candidate("b", "1:101"),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "a later choice has assigned a higher timeline: a lower one never comes after it",
            belowAnAssignedTimeline(),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "b was to be promoted since: whether or not it was, its number is above a's",
            bothDetached()
                .choosePromotion("b", "1:100", "c", 1)
                .begin()
                .silent("b", 60_000)
                .sees("a", aPrimary().at("1:120").build())
                .promised("a")
                .memory("a", m -> m.goal(new Goal.PromiseOnly()))
                .candidate("c", "1:100"),
            "c promoted: Earlier 1, QuorumDetached 2, LaterPosition 1, QuorumIntact 2,"
                + " followers , W 1"));
  }

  /**
   * Node b was chosen for epoch 2 and got timeline 2. Node a, on timeline 1, has promised epoch 4.
   */
  private static ClusterBuilder belowAnAssignedTimeline() {
    return bothDetached()
        .choosePromotion("b", "1:100", "c", 1)
        .begin()
        .choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "c", 1)
        .begin()
        .silent("b", 60_000)
        .sees("a", aPrimary().build())
        .promised("a")
        .memory("a", m -> m.goal(new Goal.PromiseOnly()))
        .candidate("c", "1:90");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void leases(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> leases() {
    return Stream.of(
        arguments(
            "over, and nothing is missing",
            silentUnderALease().given(v -> v.leaseEndsIn("a", 0)),
            "b promoted: LeaseExpired 1, FloorHeld 1, followers , W 0"),
        arguments(
            "not over yet",
            silentUnderALease().given(v -> v.leaseEndsIn("a", 1)),
            "WAITING_FOR_LEASE"),
        arguments(
            "over, and its server is met all the same: its agent died and ended nothing",
            silentUnderALease()
                .given(v -> v.leaseEndsIn("a", 0).judged(Verdict.AGENT_SILENT).met()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "over, its agent cannot observe it, and a manager is answered",
            silentUnderALease().given(v -> v.leaseEndsIn("a", 0).judged(Verdict.CRASHED).met()),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "whoever does not lead does not know how long it lasts",
            silentUnderALease(),
            "WAITING_FOR_LEASE"),
        arguments(
            "the policy has none: nobody ends a primary that nobody hears",
            async(Policy.ASYNC)
                .begin()
                .silent("a", 60_000)
                .candidate("b", "1:100")
                .given(v -> v.sampled("1:100").leaseEndsIn("a", 0)),
            "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "what it may have written unseen counts against the bound, too",
            silentUnderALease().given(v -> v.leaseEndsIn("a", 0).unseen(1)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "a rule in question that asks somebody needs its quorum besides",
            async(LEASED)
                .withStandby("c")
                .pendingRule(1, "c")
                .begin()
                .silent("a", 60_000)
                .candidate("b", "1:100")
                .given(v -> v.sampled("1:100").leaseEndsIn("a", 0)),
            "OLD_PRIMARY_NOT_FENCED"));
  }

  private static ClusterBuilder silentUnderALease() {
    return async(LEASED)
        .begin()
        .silent("a", 60_000)
        .candidate("b", "1:100")
        .given(v -> v.sampled("1:100"));
  }

  private static ClusterBuilder async(Policy policy) {
    return aCluster(policy).withPrimary("a").withStandby("b");
  }

  private static ClusterBuilder async() {
    return aCluster(Policy.ASYNC)
        .withPrimary("a")
        .withStandby("b")
        .begin()
        .promised("a")
        .sees("a", new ObservedServer.Down(false));
  }

  /** A detached standby that was promoted by hand, and then made a standby again. */
  private static ObservedServer byHand(String lineage) {
    return aStandby().at("2*:110").lineage(lineage).build();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void epochsThatWereNeverConfirmed(String why, ClusterBuilder cluster, String expected) {
    assertThat(election(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> epochsThatWereNeverConfirmed() {
    return Stream.of(
        arguments(
            "the newest epoch acknowledged nothing, but the one before it did, to b",
            choosing(
                    bothDetached()
                        .neverAcknowledges("c")
                        .promotion("c", PromotionPriority.MUST_NOT))
                .silent("b", 60_000)
                .candidate("c", "1:90"),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "who holds what that choice recorded holds all from before it",
            choosing(
                    bothDetached()
                        .neverAcknowledges("c")
                        .promotion("c", PromotionPriority.MUST_NOT))
                .promotion("c", PromotionPriority.NEUTRAL)
                .silent("b", 60_000)
                .candidate("c", "1:100"),
            "c promoted: Earlier 1, QuorumDetached 2, LaterPosition 1, QuorumIntact 2,"
                + " followers , W 1"),
        arguments(
            "WAL of the new timeline comes after everything from before the promotion",
            choosing(bothDetached())
                .silent("b", 60_000)
                .promised("c")
                .sees("c", aStandby().at("2:101").lineage("1:100 2").build()),
            "c promoted: Earlier 1, QuorumDetached 2, LaterTimeline 1, QuorumIntact 2,"
                + " followers , W 1"),
        arguments(
            "but not if the promotion ended early, at a damaged record",
            choosing(bothDetached())
                .promised("b")
                .sees("b", aStandby().at("2:101").lineage("1:80 2").build())
                .candidate("c", "1:100"),
            "c promoted: Earlier 1, QuorumDetached 2, LaterPosition 1, QuorumIntact 2,"
                + " followers , W 1"),
        arguments(
            "a chosen node that has lost WAL since is no evidence for the epoch before",
            choosing(bothDetached()).candidate("b", "1:80").candidate("c", "1:90"),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "a reinstated primary had more WAL than its successor, which is no damage",
            choosing(
                    choosing(promised().candidate("b", "1:90").candidate("c", "1:90"))
                        .silent("a", 60_000)
                        .candidate("b", "1:90")
                        .candidate("c", "1:90"))
                .silent("b", 60_000)
                .promised("c")
                .sees("c", aStandby().at("2:95").lineage("1:90 2").build()),
            "c promoted: Earlier 1, Earlier 2, QuorumDetached 3, LaterTimeline 1, LaterTimeline 2,"
                + " QuorumIntact 3, followers , W 1"),
        arguments(
            "a reinstated primary keeps its timeline: neither that nor a position tells epochs apart",
            choosing(promised().candidate("b", "1:100").candidate("c", "1:90"))
                .silent("a", 60_000)
                .candidate("b", "1:130")
                .candidate("c", "1:120")
                .memory("c", m -> m.highestVoidGrant(3)),
            "CANDIDATES_INCOMPLETE"),
        arguments(
            "its marker does",
            choosing(promised().candidate("b", "1:100").candidate("c", "1:90"))
                .silent("a", 60_000)
                .promised("b")
                .sees("b", aStandby().at("1:130").marker(2).build())
                .candidate("c", "1:120")
                .memory("c", m -> m.highestVoidGrant(3)),
            "b promoted: QuorumDetached 1, QuorumDetached 2, LaterMarker 1, QuorumIntact 2,"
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
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers , W 1"),
        arguments(
            "a follower that is not to acknowledge",
            lost()
                .neverAcknowledges("c")
                .promotion("c", PromotionPriority.MUST_NOT)
                .candidate("b", "1:100")
                .candidate("c", "1:90"),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers , W 1"),
        arguments(
            "nobody is left, and two standbys never degrade: nothing is acknowledged",
            lost().candidate("a", "1:120"),
            "a promoted: AgentConfirmed 1, OwnPrimary 1, followers , W 1"),
        arguments(
            "nobody is left, and a single standby degrades at once",
            lostOfTwo().candidate("b", "1:100"),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers , W 0"),
        arguments(
            "two are asked for, one is there, and the policy degrades",
            wantingTwo(new AsyncFallbackPolicy.After(Duration.ofSeconds(9))),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers c, W 1"),
        arguments(
            "two are asked for, one is there, and the policy never degrades",
            wantingTwo(new AsyncFallbackPolicy.Never()),
            "b promoted: QuorumDetached 1, QuorumIntact 1, followers c, W 2"),
        arguments(
            "only a node that must not be primary is complete",
            lost()
                .promotion("b", PromotionPriority.MUST_NOT)
                .candidate("b", "1:100")
                .candidate("c", "1:90"),
            "CATCHING_UP"));
  }

  private static ClusterBuilder wantingTwo(AsyncFallbackPolicy degrade) {
    Policy policy =
        new Policy(
            2,
            degrade,
            LossPolicy.AUTO,
            Policy.QUORUM.times(),
            Policy.QUORUM.lease(),
            Policy.QUORUM.budget(),
            Optional.empty(),
            KeyValues.DEFAULTS);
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
