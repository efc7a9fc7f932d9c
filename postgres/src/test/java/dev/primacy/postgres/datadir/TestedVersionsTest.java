package dev.primacy.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.datadir.TestedVersions.Untested;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TestedVersionsTest {

  // The workflow installs PostgreSQL from there.
  private static final int NEWEST_OF_CONDA_FORGE = 18;

  @ParameterizedTest
  @CsvSource({
    "9.6, upgrade that database first",
    "14, upgrade that database first",
    "15, accepted",
    "19, accepted",
    "20, use a release of Primacy that is tested with it",
    "'', accepted"
  })
  void judgesDataAlsoWithoutBinaries(String version, String remedy, @TempDir Path data)
      throws IOException {
    Files.writeString(data.resolve("PG_VERSION"), version + "\n");
    assertThat(TestedVersions.checkHost(data, data).map(Untested::remedy).orElse("accepted"))
        .isEqualTo(remedy);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ansible/roles/host/vars/main.yml                     | {oldest: %d, newest: %d}
          ansible/plugins/module_utils/major_upgrade/checks.py | OLDEST_TESTED, NEWEST_TESTED = %d, %d
          packages/src/container/Dockerfile                    | oldest=%d newest=%d
          docs/reference/postgresql.md                         | accepts PostgreSQL %d to %d
          docs/guides/move-from-patroni.md                     | PostgreSQL %d to %d
          """)
  void eachCopyHasTheSameRange(String file, String text) {
    assertThat(Path.of("..", file))
        .content()
        .contains(text.formatted(TestedVersions.OLDEST, TestedVersions.NEWEST));
  }

  @Test
  void theScheduledWorkflowListsEachVersionThatItCanInstall() {
    assertThat(Path.of("../.github/workflows/ci.yml"))
        .content()
        .contains("The empty value stands for " + NEWEST_OF_CONDA_FORGE)
        .contains(
            IntStream.range(TestedVersions.OLDEST, NEWEST_OF_CONDA_FORGE)
                .mapToObj(major -> ", \"" + major + "\"")
                .collect(Collectors.joining("", "[\"\"", "]")));
  }
}
