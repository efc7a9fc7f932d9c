package dev.primacy.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.os.linux.EffectiveUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that no command lends its privileges to a program that another user can replace. Run by an
 * ordinary user, it shows that the commands still run that program.
 */
final class PlantedProgramTest extends CommandFixture {

  @TempDir private Path home;

  @BeforeEach
  void plantPrograms() throws IOException {
    for (String directory : new String[] {"safe", "open", "open/below", "writable"}) {
      Path program = Files.createDirectory(home.resolve(directory)).resolve("postgres");
      Files.writeString(program, "#!/bin/sh\n: >%s/ran\n".formatted(home));
      setPermissions(program, "rwxr-xr-x");
    }
    setPermissions(home.resolve("open"), "rwxrwxrwx");
    setPermissions(home.resolve("writable/postgres"), "rwxrwxrwx");
    Files.createSymbolicLink(home.resolve("open/back"), home.resolve("safe"));
    Files.createSymbolicLink(home.resolve("detour"), Path.of("open/back"));
    Files.createSymbolicLink(home.resolve("direct"), Path.of("safe"));
  }

  @ParameterizedTest
  @CsvSource({
    "check-config, open, open",
    "check-config, open/below, open",
    "check-config, writable, writable/postgres",
    "check-config, detour, open",
    "agent, open, open"
  })
  void rootRefusesWhatAnotherUserCanChange(String command, String binDir, String part)
      throws IOException {
    var _ = run(command, "--config=" + writeHostFile(binDir));

    assertThat(hasRun()).isEqualTo(!EffectiveUser.isRoot());
    assertThat(err().contains("another user can change " + home.resolve(part)))
        .as(this::err)
        .isEqualTo(EffectiveUser.isRoot());
  }

  @Test
  void rootFollowsItsOwnLinks() throws IOException {
    var _ = run("check-config", "--config=" + writeHostFile("direct"));

    assertThat(hasRun()).as(this::err).isTrue();
  }

  @Test
  @SuppressWarnings("InlineFormatString") // the file reads better on its own
  void rootImportsPatronisFileWithoutRunningItsProgram() throws IOException {
    String text =
        """
        scope: orders
        name: pg1
        restapi: {listen: "10.0.0.1:8008"}
        etcd3: {hosts: "10.0.0.1:2379"}
        postgresql:
          listen: "10.0.0.1:5432"
          data_dir: %1$s/data
          bin_dir: %1$s/open
          parameters: {work_mem: 1MB}
          authentication: {replication: {username: copier}}
        """;
    Path file = Files.writeString(home.resolve("patroni.yml"), text.formatted(home));

    assertThat(run("import", "patroni", file.toString(), "--to=" + home)).as(this::err).isZero();
    assertThat(hasRun()).isEqualTo(!EffectiveUser.isRoot());
  }

  @Test
  void theHolderOfTheVirtualIpAddressRunsNoProgramOfPostgresql() throws IOException {
    Path file = writeHostFile("safe");

    var _ = HostConfiguration.readAgentSettingsWithoutPrograms(file, Map.of());
    assertThat(hasRun()).isFalse();
    var _ = HostConfiguration.readAgentSettings(file, Map.of());
    assertThat(hasRun()).isTrue();
  }

  private boolean hasRun() {
    return Files.exists(home.resolve("ran"));
  }

  /** The file lacks its password, so no agent starts. */
  @SuppressWarnings("InlineFormatString") // the file reads better on its own
  private Path writeHostFile(String binDir) throws IOException {
    String text =
        """
        insecure_network: accepted
        agent:
          cluster: orders
          node: pg1
          managers: ["127.0.0.1:1"]
          state_dir: %1$s/state
          http: "127.0.0.1:2"
          postgres:
            bin_dir: %1$s/%2$s
            data_dir: %1$s/data
            listen: "127.0.0.1:3"
            replication: {password_file: %1$s/missing}
            parameters: {work_mem: 1MB}
        """;
    return Files.writeString(home.resolve("primacy.yaml"), text.formatted(home, binDir));
  }

  private static void setPermissions(Path path, String permissions) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
  }
}
