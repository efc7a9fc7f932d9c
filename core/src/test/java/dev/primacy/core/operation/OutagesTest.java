package dev.primacy.core.operation;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OutagesTest {

  @Test
  void whatTwoManagersHaveMeasuredIsListedOnce() {
    Outages hang = Outages.NONE.with(measure(10_000, 15_000, 0));
    assertThat(hang.with(measure(10_200, 15_300, 0))).isEqualTo(hang);

    Outages both = hang.with(measure(15_100, 15_400, 7)).with(measure(15_500, 15_800, 9));
    assertThat(both.all()).hasSize(3);
    assertThat(both.with(measure(15_200, 15_500, 7)).with(measure(15_600, 15_900, 9)))
        .isEqualTo(both);
  }

  @Test
  void anEndReplacesTheBeginning() {
    Outages begun = Outages.NONE.with(Outage.begin(10_000, "a fault"));
    assertThat(begun.with(Outage.begin(10_200, "a fault"))).isEqualTo(begun);
    assertThat(begun.with(measure(10_200, 15_000, 0)).all())
        .containsExactly(measure(10_200, 15_000, 0));
  }

  @Test
  void aManagerThatCameLateKeepsTheRecordedBeginningAndAddsNoLength() {
    Outage first = Outage.begin(10_000, "a fault");
    Outages ended =
        Outages.NONE
            .with(first)
            .with(Outage.begin(50_000, "late").withEnd(60_000, Optional.empty()));

    assertThat(ended.all()).containsExactly(first.withEnd(60_000, Optional.empty()));
    assertThat(ended.with(measure(10_100, 60_000, 0)).all())
        .containsExactly(measure(10_100, 60_000, 0));
  }

  @Test
  void aLaterOutageDoesNotTakeThePlaceOfOneWhoseEndWasMissed() {
    Outage first = Outage.begin(10_000, "a fault");
    assertThat(Outages.NONE.with(first).with(measure(50_000, 55_000, 0)).all())
        .containsExactly(first.withEnd(50_000, Optional.empty()), measure(50_000, 55_000, 0));
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 7})
  void anOutageThatIsOfferedAgainDoesNotEndTheNextOne(long operation) {
    Outage first = measure(10_000, 15_000, operation);
    Outages both = Outages.NONE.with(first).with(Outage.begin(14_999, "the next fault"));

    assertThat(both.all()).hasSize(2);
    assertThat(both.with(first)).isEqualTo(both);
    assertThat(both.with(measure(10_300, 15_300, operation))).isEqualTo(both);
  }

  @Test
  void theOldestAreForgotten() {
    Outages outages = Outages.NONE;
    for (int i = 0; i <= Outages.MAX_OUTAGES; i++) {
      outages = outages.with(measure(i * 10_000L, i * 10_000L + 3000, 0));
    }
    assertThat(outages.all()).hasSize(Outages.MAX_OUTAGES).startsWith(measure(10_000, 13_000, 0));
  }

  private static Outage measure(long began, long ended, long operation) {
    return new Outage(
        began, ended, Optional.of(Duration.ofMillis(ended - began)), "a fault", operation);
  }
}
