package dev.primacy.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ScramSecretTest {

  // The example of RFC 7677, whose password is "pencil".
  private static final String STORED =
      "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=";

  @ParameterizedTest
  @CsvSource({
    "pencil, true",
    "\uFEFFpencil, true",
    "pen\u00ADcil, true",
    "Pencil, false",
    "'', false",
    "\u00AD, false"
  })
  void ignoresTheCharactersThatALoginIgnores(String password, boolean matches) {
    assertThat(ScramSecret.matches(STORED, password)).isEqualTo(matches);
  }
}
