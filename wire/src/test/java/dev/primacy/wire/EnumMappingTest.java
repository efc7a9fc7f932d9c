package dev.primacy.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class EnumMappingTest {

  private enum Weather {
    SUNNY,
    PARTLY_CLOUDY
  }

  private enum WeatherKind {
    WEATHER_KIND_UNSPECIFIED,
    WEATHER_KIND_PARTLY_CLOUDY,
    WEATHER_KIND_SUNNY,
    UNRECOGNIZED
  }

  private enum Sunny {
    SUNNY_UNSPECIFIED,
    SUNNY_SUNNY,
    UNRECOGNIZED
  }

  private enum Stormy {
    STORMY_UNSPECIFIED,
    STORMY_SUNNY,
    STORMY_PARTLY_CLOUDY,
    STORMY_GALE,
    UNRECOGNIZED
  }

  private final EnumMapping<Weather, WeatherKind> mapping =
      EnumMapping.of(Weather.class, WeatherKind.class);

  @Test
  void pairsConstantsOfTheSameName() {
    assertThat(mapping.write(Weather.PARTLY_CLOUDY))
        .isEqualTo(WeatherKind.WEATHER_KIND_PARTLY_CLOUDY);
    assertThat(mapping.read(WeatherKind.WEATHER_KIND_SUNNY)).isEqualTo(Weather.SUNNY);
  }

  @Test
  void doesNotGuessAnAbsentOrUnknownValue() {
    assertThat(mapping.find(WeatherKind.WEATHER_KIND_UNSPECIFIED)).isEmpty();
    assertThatThrownBy(() -> mapping.read(WeatherKind.UNRECOGNIZED))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("WeatherKind has a value that this build does not know");
  }

  @Test
  void refusesEnumsWithDifferentConstants() {
    assertThatThrownBy(() -> EnumMapping.of(Weather.class, Sunny.class))
        .hasMessageContaining("SUNNY_PARTLY_CLOUDY");
    assertThatThrownBy(() -> EnumMapping.of(Weather.class, Stormy.class))
        .hasMessageContaining("constants that");
  }
}
