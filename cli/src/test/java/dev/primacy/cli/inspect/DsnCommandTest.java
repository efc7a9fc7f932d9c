package dev.primacy.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.output.Answers;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DsnCommandTest extends CommandFixture {

  private static final String LIMITS =
      " connect_timeout=2 keepalives_idle=3 keepalives_interval=2 keepalives_count=3"
          + " tcp_user_timeout=9000\n";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --through pgbouncer         | host=pg1,pg2 port=6432,6432
          --through haproxy           | host=pg2,pg3 port=5000,5000 target_session_attrs=primary
          --through haproxy --readers | host=pg2,pg3 port=5001,5001 target_session_attrs=prefer-standby
          """)
  void namesAllPoolersOfAKindWithTheLimitsOfTheNodes(String options, String expected) {
    report(pgBouncer("pg1"), pgBouncer("pg2"), haProxy("pg2"), haProxy("pg3"));

    assertThat(run(("dsn " + options).split(" "))).isZero();
    assertThat(out()).isEqualTo(expected + LIMITS);
    assertThat(err()).isEmpty();
  }

  @Test
  void readersGetPgBouncersReadOnlyDatabaseAndDoNotAskForAStandby() {
    report(pgBouncer("pg1").setReaderAddress("pg1:6432"), pgBouncer("pg2"));

    assertThat(run("dsn", "--through", "pgbouncer", "--readers", "--database", "shop")).isZero();
    assertThat(out()).isEqualTo("host=pg1 port=6432 dbname=shop_ro" + LIMITS);
    assertThat(err()).contains("lacks PgBouncer on pg2");
  }

  @Test
  void namesTheNodesByDefaultAndMentionsThePoolers() {
    report(pgBouncer("pg1"), haProxy("pg2"));

    assertThat(run("dsn")).isZero();
    assertThat(out()).startsWith("host=n2.example,n1.example,n3.example ").hasLineCount(1);
    assertThat(err()).contains("add --through pgbouncer or --through haproxy");
  }

  @Test
  void saysNothingOfPoolersThatDoNotExist() {
    report();

    assertThat(run("dsn")).isZero();
    assertThat(err()).isEmpty();
  }

  @Test
  void readersGetTheStandbysThatServeReadsAndThenThePrimary() {
    report(pgBouncer("pg1"), haProxy("pg2"));

    assertThat(run("dsn", "--readers")).isZero();
    assertThat(out())
        .isEqualTo(
            "host=n1.example,n2.example port=5432,5432 target_session_attrs=prefer-standby"
                + LIMITS);
    assertThat(err()).contains("lacks n3", "add --through haproxy").doesNotContain("pgbouncer");
  }

  @Test
  void warnsOfEachPoolerThatIsMissingAndOfASingleHost() {
    report(
        pgBouncer("pg1").setGone(true),
        pgBouncer("pg2"),
        pgBouncer("pg2").setAddress("pg2:6433"),
        pgBouncer("pg3").clearAddress().clearProgram(),
        haProxy("pg4").setGone(true));

    assertThat(run("dsn", "--through", "pgbouncer")).isZero();
    assertThat(out()).startsWith("host=pg2,pg2 port=6432,6433 ");
    assertThat(err())
        .contains(
            "lacks PgBouncer on pg1, whose adapter is gone",
            "lacks PgBouncer on pg3, whose adapter reports no address",
            "its clients fail while pg2 is down")
        .doesNotContain("pg4");
  }

  @Test
  void aPoolerWithAProblemComesLast() {
    report(pgBouncer("pg1").setProblem("it is paused"), pgBouncer("pg2"));

    assertThat(run("dsn", "--through", "pgbouncer")).isZero();
    assertThat(out()).startsWith("host=pg2,pg1 ");
    assertThat(err()).contains("PgBouncer on pg1, which has a problem");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --through haproxy           | 1 | no haproxy of orders reports an address; use --through pgbouncer
          --through haproxy --readers | 1 | leave out --through
          --through pgbouncer --readers | 2 | --database shop
          --through pgbouncer --readers --database shop | 1 | reports an address for readers
          --through pgpool            | 2 | HAPROXY
          """)
  void printsNoStringThatLeadsNowhere(String options, int exit, String advice) {
    report(pgBouncer("pg1"));

    assertThat(run(("dsn " + options).split(" "))).isEqualTo(exit);
    assertThat(out()).isEmpty();
    assertThat(err()).contains(advice);
  }

  private void report(PoolerStatus.Builder... poolers) {
    StatusResponse.Builder status = Answers.status().toBuilder();
    status.getClustersBuilder(0).clearPoolers();
    Stream.of(poolers).forEach(status.getClustersBuilder(0)::addPoolers);
    manager.reportStatus(status.build());
  }

  private static PoolerStatus.Builder pgBouncer(String host) {
    return PoolerStatus.newBuilder()
        .setName("PgBouncer on " + host)
        .setProgram("pgbouncer")
        .setAddress(host + ":6432");
  }

  private static PoolerStatus.Builder haProxy(String host) {
    return PoolerStatus.newBuilder()
        .setName("HAProxy on " + host)
        .setProgram("haproxy")
        .setAddress(host + ":5000")
        .setReaderAddress(host + ":5001");
  }
}
