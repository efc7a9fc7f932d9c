package dev.primacy.consensus.leadership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StateVerdictTest {

  /** Each letter is one member's hash. The own one is {@code a}. */
  @ParameterizedTest
  @CsvSource({
    "1, a, CONFIRMED",
    "2, ab, DISPUTED",
    "3, a, UNKNOWN",
    "3, aa, CONFIRMED",
    "3, aba, CONFIRMED",
    "3, ab, DISPUTED",
    "3, abc, DISPUTED",
    "3, abb, DIVERGED",
    "4, aabb, DISPUTED",
    "5, aa, UNKNOWN",
    "5, abb, DISPUTED",
    "5, aabbb, DIVERGED"
  })
  void onlyAMajorityOfAllMembersDecides(int members, String answers, StateVerdict expected) {
    List<Long> hashes = answers.chars().asLongStream().boxed().toList();

    assertThat(StateVerdict.of('a', hashes, members)).isEqualTo(expected);
  }
}
