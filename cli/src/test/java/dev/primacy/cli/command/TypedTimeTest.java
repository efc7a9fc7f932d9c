package dev.primacy.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.operatorclient.CommandFailure;
import java.time.ZonedDateTime;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TypedTimeTest {

  private static final ZonedDateTime NOW =
      ZonedDateTime.parse("2027-01-31T00:10:00.5+01:00[Europe/Berlin]");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2027-01-30 14:05                 | 2027-01-30T14:05+01:00[Europe/Berlin]
          2027-01-30 14:05:30.123456+00    | 2027-01-30T14:05:30.123456Z
          2027-01-30 14:05:30 -05:00       | 2027-01-30T14:05:30-05:00
          2027-01-30T14:05:30Z             | 2027-01-30T14:05:30Z
          2027-01-30 14:05 +0530           | 2027-01-30T14:05+05:30
          2027-01-30 14:05:30.123 CET      | 2027-01-30T14:05:30.123+01:00[Europe/Berlin]
          2026-10-25 02:30 CEST            | 2026-10-25T02:30+02:00[Europe/Berlin]
          2027-01-30 9:05 America/New_York | 2027-01-30T09:05-05:00[America/New_York]
          0:05                             | 2027-01-31T00:05+01:00[Europe/Berlin]
          23:05 utc                        | 2027-01-30T23:05Z[UTC]
          Yesterday 23:50                  | 2027-01-30T23:50+01:00[Europe/Berlin]
          20 minutes ago                   | 2027-01-30T23:50+01:00[Europe/Berlin]
          2h ago                           | 2027-01-30T22:10+01:00[Europe/Berlin]
          now                              | 2027-01-31T00:10+01:00[Europe/Berlin]
          """)
  void readsWhatPeopleTypeAndLogsPrint(String typed, String meant) {
    assertThat(TypedTime.parse(typed, NOW)).hasToString(meant);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          2026-10-25 02:30     | needs an offset
          2026-03-29 02:30     | needs an offset
          2027-01-30 14:05 IST | needs an offset
          2:05pm               | write it like
          2027-02-30 14:05     | is no time
          2027-01-30           | is no time
          01/02/2027 14:05     | is no time
          14:05 Mars/Olympus   | is no time
          5 months ago         | is no time
          """)
  void refusesWhatHasNotExactlyOneMeaning(String typed, String why) {
    assertThatThrownBy(() -> TypedTime.parse(typed, NOW))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining(why);
  }
}
