package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which message of PostgreSQL's log is given as a cause. */
final class ServerLogExcerptTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PANIC:  53100: no space~LOG:  server process (PID 7) was terminated by signal 6 | PANIC: no space
          FATAL:  role "x" does not exist~LOG:  client backend (PID 7) was terminated by signal 9 | LOG: client backend (PID 7) was terminated by signal 9
          FATAL:  could not extend~FATAL:  the database system is starting up~LOG:  startup process (PID 7) exited with exit code 1 | FATAL: could not extend
          PANIC:  old~LOG:  starting PostgreSQL 15.8 |
          STATEMENT:  select 'PANIC:  secret' |
          LOG:  background worker "launcher" (PID 7) exited with exit code 1 |
          """)
  void findsWhatBeganACrash(String log, String cause) {
    assertThat(ServerLogExcerpt.parseCrash(toLines(log))).isEqualTo(Optional.ofNullable(cause));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          FATAL:  could not connect to the primary server: refused~LOG:  waiting for WAL | FATAL: could not connect to the primary server: refused
          FATAL:  could not start WAL streaming: no slot~FATAL:  role "x" does not exist | FATAL: could not start WAL streaming: no slot
          FATAL:  terminating walreceiver process due to administrator command |
          """)
  void findsTheErrorOfTheWalReceiver(String log, String cause) {
    assertThat(ServerLogExcerpt.parseReceiverError(toLines(log)))
        .isEqualTo(Optional.ofNullable(cause));
  }

  private static List<String> toLines(String log) {
    return Stream.of(log.split("~")).map("2026-01-01 10:00:00 UTC [7] "::concat).toList();
  }
}
