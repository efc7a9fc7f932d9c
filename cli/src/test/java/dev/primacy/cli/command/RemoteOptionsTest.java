package dev.primacy.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.certificates.PrivateCa;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Checks how a command finds its managers and its certificate. */
final class RemoteOptionsTest {
  @TempDir private Path home;
  private final Map<String, String> environment = new TreeMap<>();

  @BeforeEach
  void writeClientFile() throws IOException {
    environment.put("HOME", home.toString());
    environment.put("PRIMACY_PLAYGROUNDS", home.toString());
    write(".config/primacy/client.yaml", "managers: [real.invalid:7400]\ncertificates: ~/tls");
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(home.resolve(name).resolveSibling(""));
    Files.writeString(home.resolve(name), text);
  }

  private void issue(String directory, CertificateRole role, String name) throws IOException {
    if (!Files.exists(home.resolve(directory))) {
      PrivateCa.create(home.resolve(directory));
    }
    PrivateCa.open(home.resolve(directory)).issue(new CertificateHolder(role, name), List.of(), 1);
  }

  private RemoteOptions options(String... arguments) {
    RemoteCommand command =
        new RemoteCommand(CommandContext.of(System.out, System.err, environment, false)) {
          @Override
          public void run(ManagerClient managers) {}
        };
    new CommandLine(command)
        .addMixin("cluster", new RemoteOptions.ClusterParameter())
        .parseArgs(arguments);
    return command.remote;
  }

  private String holder(String... arguments) {
    return options(arguments).openCertificate().orElseThrow().holder().toString();
  }

  @Test
  void theClientFileIsUsedOnlyForItsOwnManagers() throws IOException {
    issue("tls", CertificateRole.OPERATOR, "ada");
    assertThat(options().managerAddresses()).hasToString("[real.invalid:7400]");
    assertThat(holder()).isEqualTo("operator ada");
    assertThat(holder("--managers", "real.invalid:7400")).isEqualTo("operator ada");
    assertThat(options("--managers", "other.invalid:7400").openCertificate()).isEmpty();
  }

  @Test
  void aHostUsesItsBestCertificateDespiteMistakesInOtherKeys() throws IOException {
    write(
        "primacy.yaml",
        "tls: %s/tls\nagent: {cluster: orders, managers: [a:7400], typo: 1}".formatted(home));
    environment.put("PRIMACY_CLIENT_FILE", home + "/primacy.yaml");
    assertThatThrownBy(this::holder).hasMessageContainingAll("can read none", "sudo");
    issue("tls", CertificateRole.AGENT, "orders/n1");
    issue("tls", CertificateRole.AGENT, "wages/n1");
    assertThat(holder()).isEqualTo("agent orders/n1");
    assertThat(holder("wages")).isEqualTo("agent wages/n1");
    issue("tls", CertificateRole.MANAGER, "m1");
    assertThat(holder()).isEqualTo("manager m1");
    issue("operator", CertificateRole.OPERATOR, "root");
    assertThat(holder()).isEqualTo("operator root");
  }

  @Test
  void aHostWithoutAnAgentCallsThePeersOfItsManager() throws IOException {
    write("primacy.yaml", "manager: {peers: [{api: a:7400}, {api: b:7400}]}");
    assertThat(options("-c", home + "/primacy.yaml").managerAddresses())
        .hasToString("[a:7400, b:7400]");
  }

  @Test
  void aMistakeInTheClientFileIsNotPassedOver() throws IOException {
    write(".config/primacy/client.yaml", "managers: [a:7400]\nclustr: orders");
    assertThatThrownBy(() -> options().managerAddresses())
        .hasMessageContainingAll("client.yaml:2:1", "did you mean cluster?");
  }

  @Test
  void neverGuessesBetweenAPlaygroundAndRealManagers() throws IOException {
    assertThatThrownBy(() -> options("--managers", "playground").managerAddresses())
        .hasMessageContaining("none is running");
    ProcessHandle self = ProcessHandle.current();
    write(
        "1.playground",
        "owner=%d@%d\ndirectory=/x\nbin_dir=/x\nmanagers=127.0.0.1:1"
            .formatted(self.pid(), self.info().startInstant().orElseThrow().toEpochMilli()));
    assertThatThrownBy(() -> options().managerAddresses())
        .hasMessageContaining("Say which you mean");
    assertThat(options("--managers", "playground").managerAddresses()).hasToString("[127.0.0.1:1]");
    environment.put("PRIMACY_CLIENT_FILE", home + "/.config/primacy/client.yaml");
    assertThat(options().managerAddresses()).hasToString("[real.invalid:7400]");
  }
}
