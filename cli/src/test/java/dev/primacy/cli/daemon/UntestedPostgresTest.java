package dev.primacy.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.Agent;
import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.core.VersionedBinaries;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.fencing.AgentStateFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the commands refuse an untested PostgreSQL, and write nothing. */
final class UntestedPostgresTest extends CommandFixture {

  @TempDir private Path home;
  @TempDir private Path untouched;

  @ParameterizedTest
  @CsvSource({
    "agent, 14.19, 14",
    "agent, 20beta1, 20",
    "check-config, 20devel, 20",
    "check-config, 20.1 (Debian 20.1-1), 20",
    "check-config, 9.6.24, 9"
  })
  void refusesTheBinariesOfAHost(String command, String version, int major) throws IOException {
    assertRefused(major, command, "--config=" + writeHostFile(version));
  }

  /** Without its agent, a running primary would lose its lease. */
  @Test
  void doesNotRefuseTheAgentOfAMember() throws IOException {
    var read = HostConfiguration.readAgentSettings(writeHostFile("20.0"), Map.of());
    AgentSettings settings =
        ((HostConfiguration.Result.Good<List<AgentSettings>>) read).settings().getFirst();
    assertThat(Agent.findUntestedVersion(settings)).isPresent();

    try (var state =
        AgentStateFile.open(settings.postgres().stateDir(), settings.cluster(), settings.node())) {
      var _ = state.load();
      state.save(MemoryBuilder.aMemory().build());
    }
    assertThat(Agent.findUntestedVersion(settings)).isEmpty();
  }

  private Path writeHostFile(String version) throws IOException {
    Path secret = Files.writeString(home.resolve("secret"), "s3cret\n");
    Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
    String text =
        """
        insecure_network: accepted
        agent:
          cluster: orders
          node: pg1
          managers: ["127.0.0.1:1"]
          state_dir: %1$s
          http: "127.0.0.1:2"
          postgres:
            bin_dir: %2$s
            data_dir: %1$s/data
            listen: "127.0.0.1:3"
            replication: {password_file: %3$s}
        """
            .formatted(untouched, VersionedBinaries.create(home, version), secret);
    return Files.writeString(home.resolve("primacy.yaml"), text);
  }

  @ParameterizedTest
  @CsvSource({"14.19, 14", "20rc1, 20"})
  void refusesTheBinariesOfALocalCluster(String version, int major) throws IOException {
    Path programs = VersionedBinaries.create(home, version);

    assertRefused(major, "playground", "--bin-dir=" + programs, "--dir=" + untouched);
  }

  private void assertRefused(int major, String... arguments) {
    assertThat(run(arguments)).as(this::err).isEqualTo(78);
    assertThat(err())
        .containsOnlyOnce("has PostgreSQL %d, but Primacy is tested only with".formatted(major));
    assertThat(untouched).isEmptyDirectory();
  }
}
