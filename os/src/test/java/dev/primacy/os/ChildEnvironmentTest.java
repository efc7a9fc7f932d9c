package dev.primacy.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ChildEnvironmentTest {

  @ParameterizedTest
  @CsvSource({
    "AWS_PROFILE, true, true",
    "PGBACKREST_STANZA, true, true",
    "PGPASSFILE, true, false",
    "PGSERVICEFILE, true, false",
    "PGHOST, true, false",
    "PGSSLMODE, true, false",
    "PGARCHIVE, true, false",
    "PG_OOM_ADJUST_FILE, true, false",
    "PGHOSTADDR, false, false",
    "PGPASSWORD, false, false",
    "PGSERVICE, false, false",
    "PGOPTIONS, false, false",
    "PGSSLMAXPROTOCOLVERSION, false, false",
    "NOTIFY_SOCKET, false, false",
    "PRIMACY_AGENT_POSTGRES_HBA, false, true"
  })
  void eachChildGetsItsVariables(String name, boolean isForServer, boolean isForProgram) {
    Map<String, String> server = new HashMap<>(Map.of(name, "x"));
    Map<String, String> program = new HashMap<>(server);
    ChildEnvironment.prepareForData(server, Path.of("/data"));
    ChildEnvironment.prepareForProgram(program);
    assertThat(server.containsKey(name)).isEqualTo(isForServer);
    assertThat(program.containsKey(name)).isEqualTo(isForProgram);
  }

  @Test
  void aServerGetsItsOwnDataAndWhatTheLauncherHasSaved() {
    Map<String, String> variables =
        new HashMap<>(
            Map.of(
                "PGDATA",
                "/live",
                "LANGUAGE",
                "C",
                "PRIMACY_HOST_LANGUAGE",
                "",
                "PRIMACY_HOST_JAVA_TOOL_OPTIONS",
                "-Da=b"));
    ChildEnvironment.prepareForData(variables, Path.of("/scratch"));
    assertThat(variables).isEqualTo(Map.of("PGDATA", "/scratch", "JAVA_TOOL_OPTIONS", "-Da=b"));
  }
}
