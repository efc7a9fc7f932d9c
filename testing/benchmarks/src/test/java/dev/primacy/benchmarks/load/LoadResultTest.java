package dev.primacy.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoadResultTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a failover ends the loss                | SLOW_DISK      | true  | 12 | 12.0
          a failover just before the repair       | SLOW_DISK      | true  | 19 | 19.0
          only the repair ends the loss           | SLOW_DISK      | false | 21 | until repaired
          a failover after the repair is too late | SLOW_DISK      | true  | 22 | until repaired
          the loss ends long before the repair    | SLOW_DISK      | false | 4  | 4.0
          no failover can help                    | ALL_DISKS_SLOW | false | 20 | until repaired
          no option decides the length of a stall | STALL          | false | 20 | 20.0
          the last 5 s are served                 | POWER_LOST     | true  | 24 | 24.0
          the loss reaches into the last 5 s      | STALL          | true  | 26 | over 26.0
          the loss outlasts the window            | POWER_LOST     | true  | 50 | over 30.0
          the switchover has not happened yet     | SWITCHOVER     | false | 0  | over 0.0
          """)
  void givesAPlainNumberOnlyForALossThatHasEndedByItself(
      String why, LoadScenario scenario, boolean moves, int seconds, String description) {
    LoadResult result =
        moves
            ? Outages.endedByMove("", scenario, 1, seconds)
            : Outages.withoutMove("", scenario, 1, seconds);

    assertThat(result.describeLoss()).as(why).isEqualTo(description);
  }

  @Test
  void theWindowDoesNotDependOnWhenTheClusterIsRedundant() {
    RequestLog log = Outages.buildLog(-2, 37);

    LoadResult early = Outages.toResult("", LoadScenario.STALL, 1, log, 21);
    LoadResult late = Outages.toResult("", LoadScenario.STALL, 1, log, 60);

    assertThat(early.computeLostSeconds()).isEqualTo(late.computeLostSeconds()).isEqualTo(30);
    assertThat(late.course().sumLostBefore(0)).isEqualTo(2);
    assertThat(late.course().lostAfterWindow()).isEqualTo(7);
  }
}
