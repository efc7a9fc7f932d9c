package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.MissingWal;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the last known end of a primary's WAL, from which a loss is counted. */
final class SamplesTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
  private MonoTime now = new MonoTime(5_000_000_000L);

  @Test
  void theLastSampleOutlivesThePrimaryButNotItsReplacement() {
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:100"));
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:100"));
    cluster.choosePromotion("b", "1:100", "c", 1);
    on(new ControllerInput.Committed(cluster.state()));
    cluster.confirm("1:100 2");
    on(new ControllerInput.Committed(cluster.state()));
    assertThat(controller.buildView(now).primaryWal().lastSampled()).isEmpty();
  }

  @Test
  void aPrimaryThatIsSuspectedWronglyGoesOnWriting() {
    reportAll();
    cluster.begin();
    on(new ControllerInput.Committed(cluster.state()));
    cluster.sees("a", aPrimary().at("1:140").build());
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:140"));
  }

  @Test
  void onceItHasEndedTheSampleIsFinal() {
    reportAll();
    now = new MonoTime(now.nanos() + 1_200_000_000L);
    crash();
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:100"));
    now = new MonoTime(now.nanos() + 60_000_000_000L);
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:100"));
  }

  /**
   * The primary was not seen to end, and no lease has ended it. Only an operator can accept the
   * loss.
   */
  @Test
  void aPrimaryThatNobodyHearsMayGoOnWriting() {
    reportAll();
    now = new MonoTime(now.nanos() + 1_200_000_000L);
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).hasValue(0);
    now = new MonoTime(now.nanos() + 1_000_000L);
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:100"));
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
  }

  @Test
  void aPrimaryThatEndedUnseenMayHaveWrittenMore() {
    reportAll();
    now = new MonoTime(now.nanos() + 1_201_000_000L);
    crash();
    reportAll();
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
    assertThat(controller.buildView(now).primaryWal().lastSampled())
        .as("but not less")
        .hasValue(Texts.at("1:100"));

    var view = controller.buildView(now);
    FailoverCandidate standby = FailoverCandidate.listPotential(view).getLast();
    assertThat(
            MissingWal.of(view, view.state().primaryEpochs().getLast(), standby, Optional.empty())
                .bytes())
        .as("so the loss is unknown")
        .isEmpty();
  }

  /** The network had held it back: what counts is when the agent made it. */
  @Test
  void aLateReportIsNoRecentSample() {
    reportAll();
    now = new MonoTime(now.nanos() + 1_300_000_000L);
    reportAll(); // all reports of this test were made at the same time
    crash();
    reportAll();
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
  }

  /** The agent was stuck, and repeated an old report each time it connected to this new manager. */
  @Test
  void theFirstReportOfAnAgentMayBeOfAnyAge() {
    report("a");
    report("a");
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();

    crash();
    report("a");
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
  }

  /** The repeated report would show a primary that writes nothing until its lease ends. */
  @Test
  void aLeaseDoesNotMakeUpForAnUnknownAge() {
    var primaryEpoch = cluster.state().primaryEpochs().getLast();
    var times = cluster.state().policy().times();
    AgentReport report = cluster.observationsByNode().report("a");
    MonoTime later = new MonoTime(now.nanos() + 500_000_000L);

    var first =
        PrimaryWalSample.updateFromReport(Optional.empty(), primaryEpoch, report, times, now);
    var repeated =
        PrimaryWalSample.updateFromReport(first, primaryEpoch, report, times, later).orElseThrow();

    assertThat(
            repeated.estimateUnseenBytes(
                new TreeMap<>(Map.of(primaryEpoch.primary(), later)), times, later))
        .isEmpty();
  }

  @Test
  void theClockOfTheOldPrimarySaysNothingAboutTheNewOne() {
    reportAll();
    cluster
        .begin()
        .choosePromotion("b", "1:100", "c", 1)
        .sees("b", aPrimary().at("2:120").lineage("1:100 2").build());
    on(new ControllerInput.Committed(cluster.state()));
    report("b");

    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("2:120"));
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
  }

  @Test
  void reportsThatArriveTogetherMayBeOfAnyAgeToo() {
    reportMadeEarlier(250_000_000L);
    report("a");

    assertThat(controller.buildView(now).primaryWal().unseenBytes()).isEmpty();
  }

  @Test
  void theEndOfAPrimaryThatWasStoppedCleanlyIsExact() {
    reportAll();
    now = new MonoTime(now.nanos() + 60_000_000_000L);
    cluster.sees("a", new ObservedServer.Down(false, Optional.of(Texts.at("1:900"))));
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:900"));
    assertThat(controller.buildView(now).primaryWal().unseenBytes()).hasValue(0);
  }

  /** It was restored from an older copy, whose server had been stopped cleanly. */
  @Test
  void aHostThatHasLostWalDoesNotHideWhatItHadWritten() {
    reportAll();
    cluster.sees("a", new ObservedServer.Down(false, Optional.of(Texts.at("1:60"))));
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).hasValue(Texts.at("1:100"));
  }

  @Test
  void aSampleOfAnotherTimelineIsNone() {
    cluster.sees("a", aPrimary().at("3:900").lineage("1:100 3").build());
    reportAll();
    assertThat(controller.buildView(now).primaryWal().lastSampled()).isEmpty();
  }

  @Test
  void onlyTheWalOfTheLastSecondIsInFlight() {
    for (int step = 1; step <= 5; step++) {
      now = new MonoTime(now.nanos() + 500_000_000L);
      cluster.sees("a", aPrimary().at("1:" + step * 100).build());
      reportMadeEarlier((5 - step) * 500_000_000L);
    }
    assertThat(controller.buildView(now).primaryWal().inFlightBytes()).isEqualTo(300);
  }

  @Test
  void walIsInFlightAfterAShortStallOrARestartOfTheAgentToo() {
    assertThat(inFlightAfter(0, 1, "1:100")).isZero();
    assertThat(inFlightAfter(3, 1, "1:300")).isEqualTo(200);
    assertThat(inFlightAfter(10, 2, "1:600")).isEqualTo(300);
    assertThat(inFlightAfter(11, 2, "1:900")).isZero();
  }

  private long inFlightAfter(long seconds, long agent, String end) {
    now = new MonoTime(now.nanos() + seconds * 1_000_000_000L);
    AgentReport r = cluster.sees("a", aPrimary().at(end).build()).observationsByNode().report("a");
    on(
        new ControllerInput.Reported(
            new AgentReport(
                r.node(), r.settings(), new Incarnation(agent, 1), r.memory(), r.facts(), now)));
    return controller.buildView(now).primaryWal().inFlightBytes();
  }

  private void crash() {
    cluster.sees("a", new ObservedServer.Down(false));
  }

  /** The primary's agent reports twice, so that the manager can tell the age of its reports. */
  private void reportAll() {
    reportMadeEarlier(1);
    List.of("a", "b", "c").forEach(this::report);
  }

  private void reportMadeEarlier(long nanos) {
    AgentReport r = cluster.observationsByNode().report("a");
    MonoTime earlier = new MonoTime(r.asked().nanos() - nanos);
    on(
        new ControllerInput.Reported(
            new AgentReport(
                r.node(), r.settings(), r.incarnation(), r.memory(), r.facts(), earlier)));
  }

  private void report(String name) {
    on(new ControllerInput.Reported(cluster.observationsByNode().report(name)));
  }

  private void on(ControllerInput input) {
    controller.handle(input, now);
  }
}
