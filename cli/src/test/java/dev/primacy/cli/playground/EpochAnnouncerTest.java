package dev.primacy.cli.playground;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.output.Answers;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EpochAnnouncerTest {

  @Test
  void eachEpochIsReportedOnce() {
    EpochAnnouncer epochs = new EpochAnnouncer();
    assertThat(epochs.describeNewEpochs(List.of(Answers.failover())))
        .containsExactly("epoch 2: n2 became primary after 310 ms (n1 failed)");
    assertThat(epochs.describeNewEpochs(List.of(Answers.failover()))).isEmpty();
  }
}
