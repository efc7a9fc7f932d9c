package dev.primacy.postgres.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RunningProcessesTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "nothing changed, '7 8 ', '7 8 ', true",
    "a child was added, '7 8 ', '7 8 9 ', true",
    "a child ended and hid the next, '7 9 ', '8 9 ', false"
  })
  void trustsTheListOfChildrenOnlyIfNoneHasEnded(
      String why, String first, String second, boolean isTrusted) {
    Iterator<String> readings = List.of(first, second).iterator();

    assertThat(RunningProcesses.readCompletePids(() -> Optional.of(readings.next())))
        .as(why)
        .isEqualTo(isTrusted ? Optional.of(List.of(7, 8)) : Optional.empty());
  }

  @Test
  void findsTheChildOfARealProcess() throws IOException {
    Process parent = new ProcessBuilder("sh", "-c", "sh -c 'echo $$; read line'; true").start();
    try (var _ = parent.getOutputStream()) {
      int child = Integer.parseInt(parent.inputReader().readLine());

      assertThat(RunningProcesses.listChildrenOf((int) parent.pid()))
          .map(RunningProcesses.ProcessInfo::pid)
          .containsExactly(child);
    }
  }
}
