package dev.primacy.cli.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.output.Answers;
import org.junit.jupiter.api.Test;

/** What the command advises when its time is over. */
final class AdoptCommandTest extends CommandFixture {

  @Test
  void offersToAbortTheAdoptionOfACluster() {
    timeOutIn(Phase.PHASE_ADOPTING);
    assertThat(err()).contains("to abort: primacy release orders");
  }

  @Test
  void doesNotOfferToReleaseAManagedClusterBecauseOfOneNode() {
    timeOutIn(Phase.PHASE_STEADY);
    assertThat(err()).contains("primacy reinit orders NODE").doesNotContain("release");
  }

  private void timeOutIn(Phase phase) {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status
        .getClustersBuilder(0)
        .setPhase(phase)
        .getAdoptionBuilder()
        .addWaitsFor("n3: its agent prepares the server");
    manager.reportStatus(status.build());
    assertThat(run("adopt", "orders", "--yes", "--wait", "0")).isEqualTo(4);
  }
}
