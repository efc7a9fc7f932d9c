package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

final class FailoverBenchTest {

  static List<Callable<Integer>> benchmarks() {
    return List.of(new FailoverBench(), new IdleBench());
  }

  @ParameterizedTest
  @MethodSource("benchmarks")
  void touchesNoFolderThatHoldsAnything(Callable<Integer> bench, @TempDir Path folder)
      throws IOException {
    // A local cluster has a folder of this name, too, and removes it at its end.
    Path tls = Files.createDirectory(folder.resolve("tls"));
    Path letter = Files.writeString(tls.resolve("letter"), "dear");
    var _ = new CommandLine(bench).parseArgs("--dir", folder.toString());

    assertThatThrownBy(bench::call)
        .isInstanceOfSatisfying(
            CommandFailure.class, failure -> assertThat(failure.exit()).isEqualTo(Exit.USAGE))
        .hasMessageContaining(folder.toString());
    assertThat(letter).hasContent("dear");
  }

  @ParameterizedTest
  @CsvSource({
    "--trials=0, --trials takes a number",
    "--scenario=FREEZE --patroni, needs crash",
    "--patroni=no/patroni.py, no/patroni.py is not a file",
    "--report=no/such/page.md, create its directory"
  })
  void refusesWrongOptionsBeforeItMeasures(String options, String message) {
    FailoverBench bench = CommandLine.populateCommand(new FailoverBench(), options.split(" "));

    assertThatThrownBy(bench::call)
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining(message);
  }
}
