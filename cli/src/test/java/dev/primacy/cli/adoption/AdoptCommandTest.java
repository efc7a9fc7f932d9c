package dev.primacy.cli.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.AdoptionOutcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.output.Answers;
import org.junit.jupiter.api.Test;

/** What the command waits for, and what it advises when its time is over. */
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

  @Test
  void aDryRunWaitsForAnAgentThatHasJustStarted() {
    AdoptResponse.Builder answer = AdoptResponse.newBuilder().setCluster("orders");
    manager.answerAdoptionsWith(
        answer
            .clone()
            .setOutcome(AdoptionOutcome.ADOPTION_OUTCOME_REFUSED)
            .addSilentNodes("n3")
            .build(),
        answer.setOutcome(AdoptionOutcome.ADOPTION_OUTCOME_POSSIBLE).setPrimary("n1").build());
    assertThat(run("adopt", "orders", "--dry-run")).isZero();
    assertThat(err()).contains("no answer yet from n3");
    assertThat(out()).contains("No obstacle was found");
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
