package dev.primacy.agent.archive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.report.ObservedSource.Archive;
import org.junit.jupiter.api.Test;

final class NewerWalWatchTest {

  @Test
  void onlyASecondFailureEndsAReplay() {
    var outage = new NewerWalWatch.Outage();
    outage.record(Archive.NEWER_WAL);

    outage.record(Archive.NO_ANSWER);
    assertThat(outage.found).isEqualTo(Archive.NEWER_WAL);
    outage.record(Archive.NO_ANSWER);
    assertThat(outage.found).isEqualTo(Archive.NO_ANSWER);
  }
}
