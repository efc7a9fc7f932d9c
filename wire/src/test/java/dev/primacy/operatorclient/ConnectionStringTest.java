package dev.primacy.operatorclient;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.ConnectionString.Driver;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConnectionStringTest {

  private static final List<Address> TWO =
      List.of(new Address("::1", 5432), new Address("pg2.example", 5433));

  @Test
  void namesEveryNodeAndAsksForTheOneThatWrites() {
    assertThat(new ConnectionString(TWO, "", "", ""))
        .hasToString(
            "host=::1,pg2.example port=5432,5433 target_session_attrs=primary"
                + " connect_timeout=2"
                + " keepalives_idle=3 keepalives_interval=2 keepalives_count=3"
                + " tcp_user_timeout=9000");
  }

  @Test
  void quotesWhatLibpqWouldMisread() {
    assertThat(new ConnectionString(TWO, "ann", "my db", "it's \\ secret").toString())
        .contains("dbname='my db' user=ann password='it\\'s \\\\ secret' ");
  }

  @Test
  void givesKeepalivesOnlyToDriversThatKnowThem() {
    ConnectionString dsn = new ConnectionString(TWO, "", "", "");

    assertThat(List.of(dsn.toUri(), dsn.format(Driver.SQLALCHEMY, "")))
        .allMatch(s -> s.contains("&keepalives_idle="));
    assertThat(dsn.format(Driver.GO, ""))
        .startsWith("host=::1,pg2.example port=5432,5433 ")
        .doesNotContain("keepalives", "tcp_user_timeout");
  }
}
