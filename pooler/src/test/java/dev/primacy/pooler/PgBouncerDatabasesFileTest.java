package dev.primacy.pooler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.id.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PgBouncerDatabasesFileTest {

  @TempDir private Path directory;

  private PgBouncerDatabasesFile with(String text) throws IOException {
    return new PgBouncerDatabasesFile(Files.writeString(directory.resolve("orders.ini"), text));
  }

  @Test
  void changesNothingButHostAndPort() throws IOException {
    PgBouncerDatabasesFile databases =
        with("; host=x\nshop = port = 1 password='a'' host=b' host=old\n\nmy-app =\n");
    databases.pointTo(new Address("pg2", 5432));
    assertThat(databases.readDatabaseNames()).containsExactly("shop", "my-app");
    assertThat(databases.file())
        .hasContent(
            """
            ; host=x
            shop = host=pg2 port=5432 password='a'' host=b'

            my-app = host=pg2 port=5432
            """);
  }

  @Test
  void changesTheFileBehindALink() throws IOException {
    Path included = with("shop =\n").file();
    Path link = Files.createSymbolicLink(directory.resolve("link.ini"), included);
    new PgBouncerDatabasesFile(link).pointTo(new Address("pg2", 5432));
    assertThat(included).hasContent("shop = host=pg2 port=5432");
  }

  @Test
  void refusesABrokenLineWithoutShowingItsPassword() throws IOException {
    assertThatThrownBy(with("a =\nb = password='secret\n")::readDatabaseNames)
        .hasMessageContaining("orders.ini:2")
        .hasMessageNotContaining("secret");
  }
}
