package dev.primacy.os.linux;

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
  void attachedProcessesAreCountedByTheKernelsTable() {
    List<String> table =
        List.of(
            "       key      shmid perms                  size  cpid  lpid nattch   uid",
            "  -1234567          3   600                    56   100   200      0   101",
            "   1234567          3   600                    56   100   200      6   101",
            "   1234567          4   600                    56   100   200      9   101");
    assertThat(new SharedMemory(1234567, 3).findAttachedCount(table)).hasValue(6);
    assertThat(new SharedMemory(1234567, 5).findAttachedCount(table)).isEmpty();
    assertThat(new SharedMemory(4293732729L, 3).findAttachedCount(table)).hasValue(0);
    assertThat(new SharedMemory(7, 3).findAttachedCount(table)).isEmpty();
  }

  @Test
  void aProcessWithABracketInItsNameIsRead() {
    String line = "4711 (a) b (c) S 17 4711 4711 0 -1 4194304 1 2 3 4 5 6 7 8 20 0 1 0 987654 1 2";
    assertThat(RunningProcesses.ProcessInfo.parse(line))
        .isEqualTo(new RunningProcesses.ProcessInfo(4711, "a) b (c", 'S', 17));
  }

  @Test
  void theOwnProcessIsSeen() throws IOException {
    int own = Math.toIntExact(ProcessHandle.current().pid());
    assertThat(RunningProcesses.find(own)).isPresent();
    assertThat(RunningProcesses.listAll())
        .extracting(RunningProcesses.ProcessInfo::pid)
        .contains(own);
    assertThat(RunningProcesses.readTitle(own)).contains("java");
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
