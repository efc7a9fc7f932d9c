package dev.primacy.core.units;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class UnitsTest {
  @ParameterizedTest
  @CsvSource({
    "1.2s,1200ms",
    "120 s,2min",
    "30m,30min",
    "48h,2d",
    "0,0",
    "10,",
    "-1s,",
    "0.5ms,",
    "9999999999999999999d,",
    "4000d,"
  })
  void readsAndWritesTimes(String written, @Nullable String shown) {
    assertThat(Units.parseTime(written).map(Units::formatTime))
        .isEqualTo(Optional.ofNullable(shown));
  }

  @ParameterizedTest
  @CsvSource({"1048576,1MB", "1.5gb,1536MB", "1000,1000B", "0,0", "1s,", "-1,", "99999999TB,"})
  void readsAndWritesSizes(String written, @Nullable String shown) {
    assertThat(Units.parseSize(written).map(Units::formatSize))
        .isEqualTo(Optional.ofNullable(shown));
  }
}
