package dev.primacy.postgres;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.LosslessText;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.DataDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LosslessTextTest {

  private static final int FILES = 2000;
  private static final int LONGEST = 40;

  @TempDir private Path directory;

  @Test
  void textInUtf8IsOrdinaryText() {
    String text = "# größer, 大きい, 🐘\nport = 5432\n";
    assertThat(LosslessText.decode(text.getBytes(UTF_8))).isEqualTo(text);
    assertThat(LosslessText.encode(text)).isEqualTo(text.getBytes(UTF_8));
  }

  @Test
  void noByteIsLost() {
    Random random = new Random(1);
    for (int i = 0; i < FILES; i++) {
      byte[] content = new byte[random.nextInt(LONGEST)];
      random.nextBytes(content);
      assertThat(LosslessText.encode(LosslessText.decode(content))).isEqualTo(content);
    }
  }

  /** {@code ALTER SYSTEM} writes values in the encoding of the session's database. */
  @Test
  void aSettingIsChangedBesideOneInLatin1() throws Exception {
    Path file = directory.resolve("postgresql.auto.conf");
    byte[] latin = "app.greeting = 'Grüße'\nport = '1'\n".getBytes(ISO_8859_1);
    Files.write(file, latin);
    AutoConf changed = new DataDirectory(directory).readAutoConf().with(Map.of("port", "2"));
    DurableFiles.write(file, changed.format());
    assertThat(new String(Files.readAllBytes(file), ISO_8859_1))
        .isEqualTo("app.greeting = 'Grüße'\nport = '2'\n");
  }
}
