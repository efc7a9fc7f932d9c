package dev.primacy.pooler.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.id.Address;
import dev.primacy.pooler.pgbouncer.PgBouncerDatabasesFile.Guard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PgBouncerDatabasesFileTest {

  private static final String GUARD =
      "connect_query='set exit_on_error=on; set transaction read write; reset exit_on_error;";

  @TempDir private Path directory;

  private PgBouncerDatabasesFile with(String text) throws IOException {
    return new PgBouncerDatabasesFile(Files.writeString(directory.resolve("orders.ini"), text));
  }

  @Test
  void changesNothingButTheAddressAndTheGuard() throws IOException {
    PgBouncerDatabasesFile databases =
        with("; host=x\nshop = port = 1 password='a'' host=b' host=old\n\nmy-app =\n");
    databases.pointTo(new Address("pg2", 5432));
    assertThat(databases.readDatabaseNames()).containsExactly("shop", "my-app");
    assertThat(databases.file())
        .hasContent(
            """
            ; host=x
            shop = host=pg2 port=5432 password='a'' host=b' %1$s

            my-app = host=pg2 port=5432 %1$s
            """
                .formatted(GUARD + "'"));
  }

  @Test
  void keepsTheOperatorsQueryBehindTheGuard() throws IOException {
    String own = "set search_path = ''$user''";
    PgBouncerDatabasesFile databases = with("a = connect_query='" + own + "' pool_size=3\nb =\n");
    Address primary = new Address("pg2", 5432);

    assertThat(databases.pointTo(primary)).isTrue();
    assertThat(databases.pointTo(primary)).as("a second time").isFalse();
    assertThat(databases.file()).content().contains(GUARD + " " + own + "' pool_size=3");

    assertThat(databases.admitStandby()).isTrue();
    assertThat(databases.pointsTo(primary)).isTrue();
    assertThat(databases.file())
        .hasContent(
            "a = host=pg2 port=5432 connect_query='%s' pool_size=3\nb = host=pg2 port=5432"
                .formatted(own));
  }

  @Test
  void aLineHasOnlyItsLastGuard() throws IOException {
    PgBouncerDatabasesFile databases = with("a_ro = connect_query='select 1'\n");
    Address server = new Address("pg2", 5432);

    assertThat(databases.pointTo(server, Guard.STANDBY_READER)).isTrue();
    assertThat(databases.pointTo(server, Guard.STANDBY_READER)).as("a second time").isFalse();
    assertThat(databases.pointTo(server, Guard.READER)).isTrue();

    assertThat(databases.file())
        .content()
        .endsWith("='begin; set default_transaction_read_only=on; commit; select 1'\n");
  }

  @Test
  void changesTheFileBehindALink() throws IOException {
    Path included = with("shop =\n").file();
    Path link = Files.createSymbolicLink(directory.resolve("link.ini"), included);
    new PgBouncerDatabasesFile(link).pointTo(new Address("pg2", 5432));
    assertThat(included).hasContent("shop = host=pg2 port=5432 " + GUARD + "'");
  }

  @Test
  void refusesABrokenLineWithoutShowingItsPassword() throws IOException {
    assertThatThrownBy(with("a =\nb = password='secret\n")::readDatabaseNames)
        .hasMessageContaining("orders.ini:2")
        .hasMessageNotContaining("secret");
  }
}
