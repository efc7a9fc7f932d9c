package dev.primacy.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestLogTest {
  private final RequestLog log = new RequestLog(4);

  @Test
  void aRequestIsLostUnlessItIsAnsweredSoonAfterItWasDue() {
    log.addAnswer(0, 0.09);
    log.addAnswer(1, 0.70);
    log.addAnswer(2, 0.71); // quick, but it has waited behind the one before
    log.addAnswer(3, 0.76);

    assertThat(log.computeLostSeconds(0, 1)).isEqualTo(0.5);
    assertThat(log.computeServedPercent(0)).isEqualTo(10);
    assertThat(log.computeLostSeconds(1, 3)).as("never sent").isEqualTo(2);
  }

  @Test
  void aWriteGapLastsASecondOrMoreAndNoReadEndsIt() {
    log.addCommit(0, 0.5, 1);
    log.addAnswer(1, 1);
    log.addCommit(2, 3, 1);

    assertThat(log.sumWriteGaps(0, 3.5)).isEqualTo(2.5);
    assertThat(log.sumWriteGaps(0, 5)).as("with one that has not ended").isEqualTo(4.5);
  }

  @Test
  void aLateAnswerOfTheOldPrimaryIsNoMove() {
    log.addCommit(0, 0, 1);
    log.addCommit(4, 2, 2);
    log.addCommit(2, 3, 1);
    log.addCommit(6, 4, 2);

    assertThat(log.listMoves()).containsExactly(2.0);
    assertThat(log.copyAcknowledged().stream()).containsExactly(0, 2, 4, 6);
  }
}
