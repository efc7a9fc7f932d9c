package dev.primacy.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SqlTextTest {

  @Test
  void aBackslashIsOneCharacterInTheLiteralToo() {
    assertThat(SqlText.literal("plain")).isEqualTo("'plain'");
    assertThat(SqlText.literal("it's")).isEqualTo("'it''s'");
    assertThat(SqlText.literal("a\\b")).isEqualTo("E'a\\\\b'");
  }

  @Test
  void quotesInNamesAreDoubled() {
    assertThat(SqlText.identifier("a\"b")).isEqualTo("\"a\"\"b\"");
  }
}
