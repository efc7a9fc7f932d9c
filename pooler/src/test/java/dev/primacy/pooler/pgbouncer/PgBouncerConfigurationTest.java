package dev.primacy.pooler.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In the texts, {@code |} ends a line, and {@code DIR} is the directory of the files. */
final class PgBouncerConfigurationTest {

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "[databases]|shop = host=old|  %include DIR/./orders.ini ",
        "[databases]|%include DIR/orders.ini|;shop = host=old|[users]|shop = pool_mode=session"
      })
  void acceptsAFileThatHasTheLastWord(String text) {
    assertThatCode(() -> check(text)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({
    "[databases]|* = host=old|;%include DIR/orders.ini,  lacks this line",
    "[databases]|[users]|%include DIR/orders.ini,        lacks this line",
    "[databases]|%include DIR/ordres.ini,                does not exist",
    "[databases]|shop = password=secret,                 pgbouncer.ini:2",
    "[databases]|%include DIR/orders.ini|\"shop\"=port=1, pgbouncer.ini:3"
  })
  void saysWhatToChange(String text, String said) {
    assertThatThrownBy(() -> check(text))
        .hasMessageContainingAll(said, "%include " + directory.resolve("orders.ini"))
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pom.xml", "DIR/pgbouncer.ini", "DIR/\0.ini"})
  void doesNotJudgeWhatItCannotFollow(String included) throws IOException {
    assertThat(read("[databases]|%include " + included)).isEmpty();
  }

  private void check(String text) throws IOException {
    Path file = Files.writeString(directory.resolve("orders.ini"), "shop = dbname=shop\n");
    read(text).orElseThrow().requireFrom(file, List.of("shop"));
  }

  private Optional<PgBouncerConfiguration> read(String text) throws IOException {
    String lines = text.replace('|', '\n').replace("DIR", directory.toString());
    Path main = Files.writeString(directory.resolve("pgbouncer.ini"), lines);
    return PgBouncerConfiguration.read(main.toString());
  }
}
