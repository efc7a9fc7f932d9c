package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.safeguard.Safeguards;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests volumes that hang. The invariants look for lost commits after every event. */
final class HungVolumeTest {
  private final Stage stage = new Stage(Safeguards.ALL, 4, 1);
  private final NodeId old = stage.primary();
  private final Epoch epoch = stage.state().epoch();
  private final long progressTimeout = stage.state().policy().times().progressTimeout().toMillis();

  /** The agent's state lies on the volume too. */
  private void hang(NodeId node, boolean on) {
    stage.agent(node).hangVolume(on);
    stage.agent(node).stateDisk().hang(on);
  }

  private void awaitOtherPrimary() {
    stage.until(
        "another primary serves",
        () ->
            !stage.primary().equals(old) && stage.state().operation() instanceof Operation.Steady);
    stage.commits(5);
  }

  @Test
  void aPrimaryIsReplacedAlthoughItsAgentSendsNoReport() {
    stage.agent(old).freeze();
    hang(old, true);

    awaitOtherPrimary();

    assertThat(stage.state().history().getLast().cause().verdict()).isEqualTo(Verdict.STORAGE_HUNG);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, 10, 20, 40, 80, 160})
  void aVolumeThatWakesDuringTheFailoverLosesNothing(int millis) {
    hang(old, true);
    stage.until("a failover begins", () -> !stage.state().epoch().equals(epoch));
    stage.pass(millis);

    hang(old, false);

    stage.until("all follow", stage::isHealthy);
    stage.commits(5);
  }

  @Test
  void aHungStandbyNeitherSucceedsNorBlocksTheFailover() {
    NodeId hung = stage.standbys().getFirst();
    hang(hung, true);
    stage.pass(progressTimeout);

    stage.agent(old).power(false);

    awaitOtherPrimary();
    assertThat(stage.primary()).isNotEqualTo(hung);
  }

  @Test
  void aChosenNodeWhoseVolumeHangsTimesOutSoon() {
    stage.agent(old).power(false);
    stage.until("a node is chosen", () -> stage.state().operation() instanceof Operation.Promoting);
    NodeId chosen = stage.primary();

    hang(chosen, true);
    stage.pass(2 * progressTimeout);

    assertThat(stage.primary()).isNotEqualTo(chosen);
    stage.commits(5);
  }

  @Test
  void nothingIsFencedIfAllVolumesHangAndThePrimarysWakesLast() {
    stage.agent(old).hangVolume(true);
    stage.pass(progressTimeout / 4);
    stage.standbys().forEach(node -> stage.agent(node).hangVolume(true));
    stage.pass(2 * progressTimeout);
    stage.standbys().forEach(node -> stage.agent(node).hangVolume(false));
    stage.pass(progressTimeout * 8 / 10);
    stage.agent(old).hangVolume(false);
    stage.pass(progressTimeout);

    assertThat(stage.state().epoch()).isEqualTo(epoch);
  }

  @Test
  void thePrimaryIsReplacedIfOnlyItsStandbysRecover() {
    stage.nodes().forEach(node -> stage.agent(node).hangVolume(true));
    stage.pass(2 * progressTimeout);
    stage.standbys().forEach(node -> stage.agent(node).hangVolume(false));

    awaitOtherPrimary();
  }

  @Test
  void noRuleChangesWhileAllVolumesHang() {
    long revision = stage.state().revision();
    for (NodeId node : Stream.concat(Stream.of(old), stage.standbys().stream()).toList()) {
      stage.agent(node).hangVolume(true);
      stage.pass(progressTimeout / 10);
    }
    stage.pass(2 * progressTimeout);

    assertThat(stage.state().revision()).isEqualTo(revision);
  }

  @Test
  void aHungTablespaceCostsThePrimaryOnlyIfClientsWaitForIt() {
    stage.agent(old).hangVolume(true, VolumeSample.TABLESPACE, false);
    stage.pass(4 * progressTimeout);
    assertThat(stage.state().epoch()).isEqualTo(epoch);

    stage.agent(old).hangVolume(true, VolumeSample.TABLESPACE, true);
    awaitOtherPrimary();
  }

  @ParameterizedTest
  @ValueSource(strings = {"power", "freeze", "data"})
  void aTablespaceThatHangsEverywhereExcludesNoNode(String fault) {
    stage
        .nodes()
        .forEach(node -> stage.agent(node).hangVolume(true, VolumeSample.TABLESPACE, true));
    stage.pass(2 * progressTimeout);
    assertThat(stage.state().epoch()).isEqualTo(epoch);

    switch (fault) {
      case "power" -> stage.agent(old).power(false);
      case "freeze" -> stage.agent(old).host().freeze();
      default -> hang(old, true);
    }
    awaitOtherPrimary();
  }
}
