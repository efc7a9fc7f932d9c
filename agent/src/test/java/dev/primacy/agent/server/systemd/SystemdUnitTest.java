package dev.primacy.agent.server.systemd;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SystemdUnitTest {

  /** A stopped server has no process that would show its unit. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | /usr/pgsql-15/bin/postmaster -D ${PGDATA} | PGDATA=HERE/ PG_OOM_ADJUST_VALUE=0
          true  | /usr/local/pgsql/bin/postgres -DHERE      | LANG=C
          true  | /usr/bin/pg_ctl --pgdata=HERE -w start    | LANG=C
          false | /usr/bin/postgres -D HERE2                | LANG=C
          false | /usr/bin/pg_ctl -D HERE reload            | LANG=C
          false | /usr/bin/postgres_exporter                | PGDATA=HERE
          """)
  void recognizesAUnitThatStartsTheseData(
      boolean expected, String command, String environment, @TempDir Path root) throws IOException {
    Path data = Files.createDirectory(root.resolve("data"));
    Files.createDirectory(root.resolve("data2"));
    SystemdUnit unit =
        new SystemdUnit(
            "ExecStart={ argv[]=%s ; start_time=[n/a] }\nEnvironment=%s"
                .formatted(command, environment)
                .replace("HERE", data.toString()));
    assertThat(unit.startsPostgres() && unit.mentionsPath(data)).isEqualTo(expected);
  }
}
