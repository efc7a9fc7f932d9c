package dev.primacy.acceptance;

import static dev.primacy.acceptance.OnFreshHosts.shell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;

/** Runs pgbench through the PgBouncer of pg1 during a major upgrade, and checks what it leaves. */
final class UpgradeClients {

  private static final String ROWS = "select count(*) from pgbench_history";
  private static final String LONGEST_WAITS =
      """
      select string_agg(gap::text, ', ' order by mtime)
      from (select mtime, mtime - lag(mtime) over (order by mtime) gap from pgbench_history) gaps where gap > '3 s'
      """;

  private final String password;
  private final int newVersion;

  /** Each transaction on the new version fails without the statistics that pg_upgrade loses. */
  UpgradeClients(String password, int newVersion) throws IOException, InterruptedException {
    this.password = password;
    this.newVersion = newVersion;
    String _ =
        run(
            """
            pgbench --initialize --quiet
            psql -c "create table fresh with (autovacuum_enabled = off) as select 1 i, 2 j; create statistics pair on i, j from fresh; analyze fresh;
              create unlogged table cache (i serial primary key); insert into cache default values; select lo_from_bytea(77, 'large')"
            pgbench --show-script tpcb-like 2>bench.sql
            echo "select 1 / count(*) where version() not like 'PostgreSQL %d%%' or exists (select from pg_stats_ext where tablename = 'fresh');" >>bench.sql
            (pgbench --file bench.sql --client 2 --rate 5 --time 3000 --no-vacuum & echo $! >bench.pid; wait $!; echo no error) >bench.log 2>&1 </dev/null &
            """
                .formatted(newVersion));
    awaitCommits();
  }

  /**
   * PostgreSQL 17.12 gives each new column an option that 18.6 refuses. An operator installs a
   * newer minor release of 18, but the tests cannot choose theirs.
   */
  static void removeNewerColumnOptions(String primary) throws IOException, InterruptedException {
    String _ =
        shell(
            """
            ssh %s sudo -iu postgres sh -e <<'END'
            export PGHOST=/run/postgresql
            for database in $(psql -Atc 'select datname from pg_database where datallowconn'); do
              psql -c "update pg_attribute set attoptions = null where attoptions::text ~ 'pg_attver'" $database
            done
            END
            """
                .formatted(primary));
  }

  void awaitCommits() throws IOException, InterruptedException {
    String _ =
        run(
            """
            before=$(psql -Atc '%1$s')
            while [ $(psql -Atc '%1$s') = $before ]; do ! grep error bench.log || exit; sleep 0.2; done
            """
                .formatted(ROWS));
  }

  /** Ends pgbench, which must have seen no error. Each node must have all its rows, undamaged. */
  void stopAndVerify(String primary) throws IOException, InterruptedException {
    awaitCommits();
    assertThat(run("psql -c '\\echo :SERVER_VERSION_NUM'"))
        .as("what PgBouncer announces")
        .startsWith(String.valueOf(newVersion));
    String said =
        run(
            "kill -ALRM $(cat bench.pid); until grep -q error bench.log; do sleep 0.1; done; cat bench.log");
    System.out.println(said);
    System.out.println("the clients' longest waits: " + query(primary, LONGEST_WAITS));
    String rows = query(primary, ROWS);
    assertThat(said)
        .contains("no error", "failed transactions: 0 ", "actually processed: " + rows + "\n");
    assertThat(query(primary, "create extension amcheck; select count(*) from cache"))
        .isEqualTo("1");
    String content =
        "select (%s), sum(hashtext(a::text)), lo_get(77) from pgbench_accounts a".formatted(ROWS);
    String expected = query(primary, content);
    for (String host : DebianHosts.NAMES) {
      awaitRow(host, "select 1 from pg_extension where extname = 'amcheck'");
      assertThat(query(host, content)).as(host).isEqualTo(expected);
      String _ =
          shell(
              "ssh %s sudo -iu postgres /usr/lib/postgresql/%d/bin/pg_amcheck -h /run/postgresql --heapallindexed shop"
                  .formatted(host, newVersion));
    }
  }

  /** Whether the host's table is still the file of the old version. */
  static boolean isLinked(String host) throws IOException, InterruptedException {
    String file =
        query(
            host,
            "select current_setting('data_directory') || '/' || pg_relation_filepath('pgbench_accounts')");
    return shell("ssh %s stat -c %%h %s".formatted(host, file)).equals("2\n");
  }

  static String query(String host, String sql) throws IOException, InterruptedException {
    return shell(
            "ssh %s sudo -iu postgres psql -qAt -v ON_ERROR_STOP=1 -h /run/postgresql -p 5432 shop <<'END'\n%s\nEND"
                .formatted(host, sql))
        .strip();
  }

  static void awaitRow(String host, String sql) {
    await()
        .atMost(OnFreshHosts.TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(query(host, sql)).isNotEmpty());
  }

  private String run(String commands) throws IOException, InterruptedException {
    return shell(
        """
        ssh pg1 timeout 120 bash -e <<'END'
        export PGHOST=localhost PGPORT=6432 PGUSER=app PGDATABASE=shop PGPASSWORD=%s PATH=/usr/lib/postgresql/%d/bin:$PATH
        %s
        END
        """
            .formatted(password, DebianHosts.POSTGRESQL, commands));
  }
}
