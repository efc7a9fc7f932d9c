package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.control.ControllerOutput.Ask;
import dev.primacy.core.control.ControllerOutput.ProbeNow;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.ClientProbeResult.State;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a client probe that does not reach its port needs witnesses on other hosts. */
final class PortWitnessesTest {

  private static final String ALL_FAIL = "m1:MUTE m2:MUTE m3:MUTE b:MUTE";

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final Controller controller = new Controller(cluster.state(), 3, new TreeMap<>());
  private MonoTime now = new MonoTime(5_000_000_000L);

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          all others get in          | PORT_FAULT | m1:ANSWERED m2:ANSWERED b:ANSWERED   | HEALTHY
          nobody else has a result   | PORT_FAULT | ''                                   | HEALTHY
          nobody gets in             | PORT_FAULT | m1:MUTE m2:REFUSED b:TIMED_OUT       | REFUSES_CLIENTS
          the standbys say nothing   | PORT_FAULT | m1:RESET m2:RESET                    | REFUSES_CLIENTS
          one manager is no majority | PORT_FAULT | m1:MUTE b:MUTE                       | HEALTHY
          one manager gets an answer | PORT_FAULT | m3:REJECTED m1:MUTE m2:MUTE          | HEALTHY
          one standby gets in        | PORT_FAULT | b:ANSWERED m1:MUTE m2:MUTE m3:MUTE   | HEALTHY
          the others alone           | SUCCEEDED  | m1:MUTE m2:MUTE m3:MUTE b:MUTE       | HEALTHY
          too many clients           | FAILED     | m1:REJECTED m2:REJECTED b:REJECTED   | HEALTHY
          the server cannot fork     | HOST_FAULT | m1:REJECTED m2:REJECTED b:REJECTED   | REFUSES_CLIENTS
          """)
  void theVerdictNeedsTwoWitnesses(String why, State own, String others, Verdict verdict) {
    setClientProbe("a", own);
    probeFor(3_000, "a", others);
    assertThat(view().judgement().verdict()).as(why).isEqualTo(verdict);
  }

  @Test
  void theEvidenceNamesAllWitnesses() {
    setClientProbe("a", State.PORT_FAULT);
    probeFor(3_000, "a", ALL_FAIL);
    assertThat(view().judgement().evidence())
        .map(Observation::observer)
        .containsExactly("agent a", "m1", "m2", "m3", "standby b");
  }

  @Test
  void theFaultLastsOnlyAsLongAsBothWitnessesSeeIt() {
    setClientProbe("a", State.PORT_FAULT);
    probeFor(20_000, "a", "m1:ANSWERED");
    probeFor(1_000, "a", ALL_FAIL);
    assertThat(view().judgement().verdict()).isEqualTo(Verdict.HEALTHY);

    probeFor(2_000, "a", ALL_FAIL);
    assertThat(view().fitness().clientProbeOf(node("a")).lasting())
        .isEqualTo(Duration.ofMillis(2_750));
  }

  @Test
  void theVerdictOutlastsLateResultsAndEndsWithOneAnswer() {
    setClientProbe("a", State.PORT_FAULT);
    probeFor(3_000, "a", ALL_FAIL);
    probeFor(3_000, "a", "");
    assertThat(view().judgement().verdict()).isEqualTo(Verdict.REFUSES_CLIENTS);

    probeFor(250, "a", "b:ANSWERED");
    assertThat(view().judgement().verdict()).isEqualTo(Verdict.HEALTHY);
  }

  @Test
  void aStandbyIsProbedTwiceASecondAndIsUnfitOnlyIfNobodyGetsIn() {
    assertThat(probeFor(1_000, "c", "")).doesNotContain(new ProbeNow(node("c")));
    setClientProbe("c", State.PORT_FAULT);
    List<ControllerOutput> outputs = probeFor(3_000, "c", "m1:ANSWERED");
    assertThat(outputs).filteredOn(new ProbeNow(node("c"))::equals).hasSize(6);
    assertThat(outputs).contains(new Ask(node("a"), node("c")), new Ask(node("b"), node("c")));
    assertThat(view().fitness().listDefects(node("c"))).isEmpty();

    probeFor(3_000, "c", ALL_FAIL);
    assertThat(view().fitness().listDefects(node("c")))
        .containsExactly(Defect.of(Defect.Kind.REFUSES_CLIENTS));
  }

  private void setClientProbe(String name, State state) {
    var probe = new ClientProbeResult(state, "no answer", Duration.ofMinutes(1));
    cluster.facts(name, f -> f.condition(HostCondition.UNKNOWN.withClientProbe(probe)));
  }

  /** Four times a second, all agents report, and these results arrive. */
  private List<ControllerOutput> probeFor(long millis, String target, String results) {
    List<ControllerOutput> outputs = new ArrayList<>();
    for (long passed = 0; passed < millis; passed += 250) {
      now = now.plus(Duration.ofMillis(250));
      for (String name : List.of("a", "b", "c")) {
        controller.acceptInput(
            new ControllerInput.Reported(cluster.observationsByNode().report(name)), now);
      }
      for (String result : results.split(" ", -1)) {
        if (!result.isEmpty()) {
          controller.acceptInput(parseResult(target, result.split(":", -1)), now);
        }
      }
      outputs.addAll(controller.computeOutputs(now));
    }
    return outputs;
  }

  private ControllerInput parseResult(String target, String[] parts) {
    Answer answer = Answer.valueOf(parts[1]);
    return parts[0].startsWith("m")
        ? new ControllerInput.Probed(
            node(target), new ProbeResult(new ManagerId(parts[0]), answer, now))
        : new ControllerInput.Asked(node(target), node(parts[0]), answer);
  }

  private ClusterView view() {
    return controller.buildView(now);
  }
}
