package dev.primacy.core.observation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LagTrendTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                  | the lag every 15 s  | falls
          it falls after a rise   | 1 5 9 9 8 7 6 5 4   | true
          it falls with setbacks  | 9 8 9 7 8 6 7 4 5   | true
          it is too early to tell | 9 8 7               | false
          it stays                | 5 5 5 5 5 5 5 5 5   | false
          it swings               | 9 5 9 5 9 5 9 9 5   | false
          it grows with dips      | 2 1 4 3 6 5 8 9 7   | false
          """)
  void comparesTheLagWithThatOfAMinuteAgo(String name, String lags, boolean falls) {
    LagTrend trend = new LagTrend();
    MonoTime now = new MonoTime(0);
    boolean last = false;
    for (String lag : lags.split(" ", -1)) {
      last = trend.record(Long.parseLong(lag), now);
      now = now.plus(Duration.ofSeconds(15));
    }

    assertThat(last).as(name).isEqualTo(falls);
  }
}
