package dev.primacy.core.document;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SpellingSuggestionTest {

  @ParameterizedTest
  @CsvSource({"hots, host", "prot, port", "data_dri, data_dir", "colour,", "x,"})
  void findsOnlyWhatIsNear(String written, String meant) {
    assertThat(
            SpellingSuggestion.findClosest(written, List.of("data_dir", "host", "port"))
                .orElse(null))
        .isEqualTo(meant);
  }
}
