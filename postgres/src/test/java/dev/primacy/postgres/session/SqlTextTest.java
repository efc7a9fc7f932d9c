package dev.primacy.postgres.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SqlTextTest {

  @Test
  void aBackslashIsOneCharacterInTheLiteralToo() {
    assertThat(SqlText.quoteLiteral("plain")).isEqualTo("'plain'");
    assertThat(SqlText.quoteLiteral("it's")).isEqualTo("'it''s'");
    assertThat(SqlText.quoteLiteral("a\\b")).isEqualTo("E'a\\\\b'");
  }

  @Test
  void quotesInNamesAreDoubled() {
    assertThat(SqlText.quoteIdentifier("a\"b")).isEqualTo("\"a\"\"b\"");
  }
}
