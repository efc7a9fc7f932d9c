package dev.primacy.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.AutoConf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApplyDelayTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          delay=1h          | true  | delay=0 saved=1h
          port=1            | true  | port=1 delay=0 saved=''
          delay=0 saved=1h  | true  | delay=0 saved=1h
          delay=0 saved=1h  | false | delay=1h
          delay=0 saved=''  | false | ""
          delay=2h saved=1h | false | delay=2h
          delay=1h          | false | delay=1h
          """)
  void keepsTheOperatorsDelay(String before, boolean suspended, String after) {
    assertThat(ApplyDelay.plan(parse(before), suspended).settings())
        .isEqualTo(parse(after).settings());
  }

  private static AutoConf parse(String settings) {
    return AutoConf.parse(
        settings
            .replace("delay", "recovery_min_apply_delay")
            .replace("saved", "primacy.suspended_apply_delay")
            .replace(' ', '\n'));
  }
}
