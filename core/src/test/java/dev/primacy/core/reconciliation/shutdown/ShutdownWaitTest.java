package dev.primacy.core.reconciliation.shutdown;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ShutdownWaitTest {

  @ParameterizedTest
  @CsvSource({"logger, false", "syslogger, false", "syslogger shop [local] idle, true"})
  void theLoggingCollectorOfEachVersionIsNoSession(String title, boolean isSession) {
    assertThat(new ShutdownWait.Child(7, title).isSession()).isEqualTo(isSession);
  }
}
