package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.TestPostgres;
import dev.primacy.postgres.config.ParameterCheck;
import dev.primacy.postgres.config.ParameterCheck.Refusal;
import dev.primacy.postgres.datadir.InstalledVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** PostgreSQL's own program finds mistakes in settings before any server gets them. */
@Tag("version-dependent")
class ParameterCheckIT {

  @Test
  void saysAllThatIsWrongAtOnce() throws IOException {
    Map<String, String> parameters =
        Map.of(
            "wrok_mem", "64MB",
            "work_mem", "64Mb",
            "log_statement", "everything",
            "max_connections", "0",
            "shared_buffers", "4GB",
            "pg_stat_statements.max", "1000");
    assertThat(ParameterCheck.findRefusals(TestPostgres.selected(), parameters))
        .extracting(Refusal::parameter)
        .containsExactlyInAnyOrder("wrok_mem", "work_mem", "log_statement", "max_connections");
  }

  @Test
  void namesTheSuccessorOfARemovedParameter() throws IOException {
    Path programs = TestPostgres.selected();
    Map<String, String> hints = new TreeMap<>(Map.of("wal_keep_segments", "by wal_keep_size"));
    if (InstalledVersion.findMajor(programs).orElseThrow() >= 19) {
      hints.put("io_workers", "by io_max_workers");
      hints.put("escape_string_warning", "no longer has it");
    }
    for (var hint : hints.entrySet()) {
      assertThat(ParameterCheck.findRefusals(programs, Map.of(hint.getKey(), "1")))
          .singleElement()
          .satisfies(refusal -> assertThat(refusal.hint()).contains(hint.getValue()));
    }
  }

  @Test
  void keepsReasonAndHint() throws IOException {
    assertThat(ParameterCheck.findRefusals(TestPostgres.selected(), Map.of("work_mem", "64Mb")))
        .singleElement()
        .satisfies(refusal -> {
          assertThat(refusal.reason())
              .isEqualTo("invalid value for parameter \"work_mem\": \"64Mb\"");
          assertThat(refusal.hint()).contains("\"MB\"");
        });
    assertThat(ParameterCheck.findRefusals(TestPostgres.selected(), Map.of("wrok_mem", "1")))
        .containsExactly(
            new Refusal(
                "wrok_mem",
                "unrecognized configuration parameter \"wrok_mem\"",
                "did you mean work_mem?"));
  }
}
