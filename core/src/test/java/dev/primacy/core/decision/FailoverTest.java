package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.Choose;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

final class FailoverTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          all is well                                     | HEALTHY          | PRIMARY_HEALTHY
          its database answers                            | AGENT_SILENT     | AGENT_SILENT_DATABASE_ANSWERS
          a standby hears it                              | CUT_OFF          | STANDBY_HEARS_PRIMARY
          two agents claim to be it: which one is lost?   | DUPLICATE        | NODE_CLAIMED_TWICE
          the observers do not agree yet                  | SUSPECTED        | PRIMARY_SUSPECTED
          nothing is known of it                          | UNKNOWN          | PRIMARY_SUSPECTED
          its process is gone                             | CRASHED          | begin 2: a CRASHED
          it is evidence for nothing any more                 | STATE_LOST           | begin 2: a STATE_LOST
          it could not be promoted                        | PROMOTION_FAILED | begin 2: a PROMOTION_FAILED
          """)
  void beginsOnlyOnAVerdict(String why, Verdict verdict, String expected) {
    assertThat(said(trio().silent("a", 60_000).given(v -> v.judged(verdict))))
        .as(why)
        .isEqualTo(expected);
  }

  @Test
  void recordsTheEvidenceWithTheCause() {
    Observation seen = new Observation("agent a", Observation.Seen.EXIT_REPORTED, 12);
    ClusterView view =
        trio().silent("a", 60_000).given(v -> v.judged(Verdict.CRASHED, seen)).view();
    assertThat(Failover.decide(view))
        .isInstanceOfSatisfying(
            Commit.class,
            commit ->
                assertThat(((BeginEpoch) commit.command()).cause().evidence())
                    .containsExactly(seen));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void neverFencesWhatCannotBeReplaced(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster.given(v -> v.judged(Verdict.CRASHED)))).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> neverFencesWhatCannotBeReplaced() {
    String begin = "begin 2: a CRASHED";
    String hold = "NOBODY_COULD_REPLACE_IT";
    return Stream.of(
        arguments(
            "a standby that would be needed does not answer",
            trio().silent("a", 60_000).silent("c", 60_000),
            hold),
        arguments(
            "nobody answers",
            trio().silent("a", 60_000).silent("b", 60_000).silent("c", 60_000),
            hold),
        arguments(
            "one standby is enough where the old primary can be had as well",
            trio().sees("a", new ObservedServer.Down(false)).silent("c", 60_000),
            begin),
        arguments(
            "somebody is still attached to the old primary's memory: it is not dead yet",
            trio().sees("a", new ObservedServer.Down(true)).silent("c", 60_000),
            hold),
        arguments(
            "whoever is needed has forgotten what it acknowledged",
            trio().silent("a", 60_000).memory("c", m -> m.highestVoidGrant(50)),
            hold),
        arguments(
            "nobody of them may be promoted",
            trio()
                .promotion("b", PromotionPriority.MUST_NOT)
                .promotion("c", PromotionPriority.MUST_NOT)
                .silent("a", 60_000),
            hold),
        arguments(
            "a dead standby can be started, and then is evidence",
            trio().silent("a", 60_000).sees("c", new ObservedServer.Down(false)),
            begin),
        arguments(
            "a server without data is evidence for nothing",
            trio().silent("a", 60_000).sees("c", new ObservedServer.Absent()),
            hold),
        arguments(
            "a rule that is pending asks for more than the active one",
            aCluster()
                .withPrimary("a")
                .withStandby("b")
                .withStandby("c")
                .pendingRule(1, "b")
                .silent("a", 60_000)
                .silent("c", 60_000),
            hold),
        arguments(
            "a single node restarts in its place",
            aCluster().withPrimary("a").sees("a", new ObservedServer.Down(false)),
            begin),
        arguments(
            "asynchronous: whether the standby has all is not known",
            aCluster(Policy.ASYNC).withPrimary("a").withStandby("b").silent("a", 60_000),
            hold));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void choosesAsSoonAsItIsSafeAndWorthIt(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> choosesAsSoonAsItIsSafeAndWorthIt() {
    return Stream.of(
        arguments("nobody yet", begun(), "WAITING_FOR_CANDIDATES"),
        arguments("one of two", begun().candidate("b", "1:100"), "OLD_PRIMARY_NOT_FENCED"),
        arguments(
            "both", begun().candidate("b", "1:100").candidate("c", "1:90"), "choose 2: b with c"),
        arguments(
            "alone it could acknowledge nothing, and the old primary may yet come: wait",
            alone().sees("a", new ObservedServer.Down(false)),
            "WAITING_FOR_OLD_PRIMARY"),
        arguments(
            "but not for ever",
            alone().sees("a", new ObservedServer.Down(false)).given(v -> v.operationMillis(30_000)),
            "choose 2: b with "),
        arguments(
            "and not where it has said that it cannot start",
            alone()
                .sees("a", new ObservedServer.Down(false))
                .facts("a", f -> f.trouble("no space")),
            "choose 2: b with "),
        arguments("and not where it does not answer", alone(), "choose 2: b with "),
        arguments(
            "a silent primary is waited for while the only other standby has no data",
            withOneStandby().sees("c", new ObservedServer.Absent()),
            "OLD_PRIMARY_NEEDED_AS_STANDBY"),
        arguments(
            "or is lost too",
            withOneStandby().silent("c", 60_000),
            "OLD_PRIMARY_NEEDED_AS_STANDBY"),
        arguments(
            "also through a long crash recovery",
            withOneStandby()
                .silent("c", 60_000)
                .silent("a", 0)
                .sees("a", new ObservedServer.Down(false))
                .given(v -> v.operationMillis(299_000)),
            "OLD_PRIMARY_NEEDED_AS_STANDBY"),
        arguments(
            "but for no longer than a reboot",
            withOneStandby().silent("c", 60_000).given(v -> v.operationMillis(300_000)),
            "choose 2: b with "),
        arguments(
            "and not if it comes back empty",
            withOneStandby()
                .silent("c", 60_000)
                .silent("a", 0)
                .sees("a", new ObservedServer.Absent()),
            "choose 2: b with "),
        arguments(
            "somebody promoted the best of them by hand",
            begun()
                .candidate("b", "1:100")
                .candidate("c", "1:110")
                .sees("c", aStandby().at("2*:120").lineage("1:110 2*").build()),
            "choose 2: c with b"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void carriesAChoiceThrough(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> carriesAChoiceThrough() {
    ObservedServer promoted = aPrimary().at("2:110").lineage("1:100 2").build();
    ObservedServer marked = aPrimary().at("2:120").lineage("1:100 2").marker(2).build();
    String failed = "begin 3: b PROMOTION_FAILED";
    return Stream.of(
        arguments("still a standby", chosen(), "PROMOTING"),
        arguments("promoted, not marked", chosen().sees("b", promoted), "WAITING_FOR_FIRST_COMMIT"),
        arguments("marked", chosen().sees("b", marked), "confirm 2: 1:0/64 -> 2"),
        arguments(
            "the marker of an older epoch is no marker of this one",
            chosen().sees("b", aPrimary().at("2:110").lineage("1:100 2").marker(1).build()),
            "WAITING_FOR_FIRST_COMMIT"),
        arguments(
            "marked on another timeline: not what was chosen",
            chosen().sees("b", aPrimary().at("2*:110").lineage("1:100 2*").marker(2).build()),
            failed),
        arguments(
            "promoted by hand to the ordered number: nobody can promote it to that any more",
            chosen().sees("b", aStandby().at("2*:110").lineage("1:100 2*").build()),
            failed),
        arguments(
            "promoted by hand to a lower number: its WAL is not what was chosen",
            chosenAgain().sees("c", aStandby().at("2*:110").lineage("1:100 2*").build()),
            "begin 4: c PROMOTION_FAILED"),
        arguments(
            "an epoch does not depend on the timeline numbers that were taken",
            chosen().sees("b", aPrimary().at("6:110").lineage("1:100 6").marker(2).build()),
            "begin 3: b PROMOTION_FAILED"),
        arguments(
            "it has begun, and is still a standby: promoting takes a moment",
            chosen().memory("b", m -> m.attempted(2)),
            "PROMOTING"),
        arguments(
            "it has less than the choice recorded, for good",
            chosen().sees("b", aStandby().at("1:99").build()),
            failed),
        arguments("its server died", chosen().sees("b", new ObservedServer.Down(false)), failed),
        arguments("its data is gone", chosen().sees("b", new ObservedServer.Absent()), failed),
        arguments(
            "it is busy: starting, or promoting",
            chosen().sees("b", new ObservedServer.Unresponsive("starting")),
            "PROMOTING"),
        arguments("it says nothing, for a moment", chosen().silent("b", 60_000), "PROMOTING"),
        arguments("its host is gone", silent(chosen(), "b", Verdict.UNREACHABLE, 2_000), failed),
        arguments(
            "its host accepts connections, so it may only be slow",
            silent(chosen(), "b", Verdict.FROZEN, 29_000),
            "PROMOTING"),
        arguments(
            "its server answers, and its agent is late",
            silent(chosen(), "b", Verdict.AGENT_SILENT, 29_000),
            "PROMOTING"),
        arguments("its host stays frozen", silent(chosen(), "b", Verdict.FROZEN, 30_000), failed),
        arguments(
            "its server stays frozen, while its agent reports",
            chosen()
                .sees("b", new ObservedServer.Unresponsive("no answer"))
                .given(v -> v.judged(Verdict.FROZEN).suspectedFor(30_000).operationMillis(30_000)),
            failed),
        arguments(
            "it misses one answer during a long replay",
            chosen()
                .sees("b", new ObservedServer.Unresponsive("no answer"))
                .given(v -> v.judged(Verdict.FROZEN).suspectedFor(3_000).operationMillis(600_000)),
            "PROMOTING"),
        arguments(
            "the second attempt gets twice the timeout",
            silent(chosenAgain(), "c", Verdict.FROZEN, 59_000),
            "PROMOTING"),
        arguments(
            "also if its host shows no sign of life",
            silent(chosenAgain(), "c", Verdict.UNREACHABLE, 3_900),
            "PROMOTING"),
        arguments(
            "the second attempt ends too",
            silent(chosenAgain(), "c", Verdict.FROZEN, 60_000),
            "begin 4: c PROMOTION_FAILED"),
        arguments(
            "its stream was opened again: that is not silence",
            chosen().reconnected("b").given(v -> v.operationMillis(2_000)),
            "PROMOTING"),
        arguments(
            "its agent lost its memory, and with it whether it was promoted",
            chosen().given(v -> v.judged(Verdict.STATE_LOST)),
            failed),
        arguments(
            "it failed, and nobody else can be had",
            chosen().sees("b", new ObservedServer.Absent()).silent("c", 60_000),
            "NOBODY_COULD_REPLACE_IT"),
        arguments(
            "a reinstated primary that stopped after all is not started as one again",
            reinstated().sees("a", aStandby().at("1:130").build()),
            "begin 3: a PROMOTION_FAILED"),
        arguments(
            "a reinstated primary keeps its timeline",
            reinstated().sees("a", aPrimary().at("1:130").marker(2).build()),
            "confirm 2: 1"));
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static ClusterBuilder begun() {
    return trio().silent("a", 60_000).begin();
  }

  /** Node b could be promoted, but no other node would be left to acknowledge its commits. */
  private static ClusterBuilder alone() {
    return trio()
        .neverAcknowledges("c")
        .promotion("c", PromotionPriority.MUST_NOT)
        .begin()
        .candidate("b", "1:100")
        .candidate("c", "1:90")
        .silent("a", 60_000);
  }

  /** Node c had left the durability rule before the primary fell silent. */
  private static ClusterBuilder withOneStandby() {
    return trio()
        .pendingRule(1, "b")
        .activate()
        .begin()
        .candidate("b", "1:100")
        .silent("a", 60_000);
  }

  private static ClusterBuilder chosen() {
    return begun()
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "c", 1);
  }

  private static ClusterBuilder chosenAgain() {
    return chosen()
        .begin()
        .candidate("a", "1:100")
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("c", "1:100", "b", 1);
  }

  private static ClusterBuilder silent(
      ClusterBuilder cluster, String node, Verdict verdict, long millis) {
    return cluster
        .silent(node, millis)
        .given(v -> v.judged(verdict).suspectedFor(millis).operationMillis(millis));
  }

  private static ClusterBuilder reinstated() {
    return begun()
        .candidate("b", "1:100")
        .candidate("c", "1:90")
        .promised("a")
        .choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:120", "b c", 1);
  }

  private static String said(ClusterBuilder cluster) {
    return switch (Failover.decide(cluster.view())) {
      case Hold(NoActionReason reason) -> reason.name();
      case Commit(ReplicatedCommand command) -> {
        assertThat(
                cluster
                    .state()
                    .apply(command, cluster.state().revision(), cluster.state().revision() + 1, 0))
            .as("a decision that the log would refuse")
            .isNotEqualTo(cluster.state());
        yield switch (command) {
          case BeginEpoch(var epoch, var cause) ->
              "begin " + epoch + ": " + cause.node() + " " + cause.verdict();
          case Choose(var epoch, var choice) ->
              "choose %s: %s with %s"
                  .formatted(
                      epoch,
                      choice.candidate(),
                      String.join(" ", choice.followers().stream().map(n -> n.name()).toList()));
          case Confirm(var epoch, var lineage, _) -> "confirm " + epoch + ": " + lineage;
          case ReplicatedCommand other -> String.valueOf(other);
        };
      }
    };
  }
}
