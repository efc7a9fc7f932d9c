package dev.primacy.cli.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.given.DamagedInput;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A mistake in a file of the host is told in words, and never by an exception. */
class DamagedInputTest {

  private static final CertificateHolder MANAGER =
      new CertificateHolder(CertificateRole.MANAGER, "m1");

  @TempDir private Path directory;

  @Test
  void configurationFiles() {
    Path file = directory.resolve("primacy.yaml");
    DamagedInput.feed(
        input -> {
          Files.write(file, input);
          var _ = HostConfiguration.readManagerSettings(file, Map.of());
          var _ = HostConfiguration.readAgentSettings(file, Map.of());
        },
        """
        manager:
          id: m1
          data_dir: /var/lib/primacy/manager
          peers:
            - {id: m1, api: "127.0.0.1:7400", raft: "127.0.0.1:7401", http: "127.0.0.1:7402"}
        agent:
          cluster: orders
          node: pg1
          managers: ["127.0.0.1:7400"]
          state_dir: /var/lib/primacy/agent
          postgres:
            bin_dir: /nowhere/bin
            data_dir: /var/lib/postgresql/15/main
            listen: "[::1]:5432"
            replication: {password_file: /etc/primacy/replication.password}
            parameters: {shared_buffers: 4GB, work_mem: '8MB'}
            hba: ["host all all samenet scram-sha-256"]
          tags: {zone: a, promotion: prefer}
        """
            .getBytes(UTF_8));
  }

  @Test
  void certificates() throws IOException {
    Path file = PrivateCa.create(directory).issue(MANAGER, List.of("localhost"), 1);
    DamagedInput.feed(
        input -> {
          Files.write(file, input);
          var _ = TlsFiles.open(directory, MANAGER, _ -> {});
        },
        Files.readAllBytes(file));
  }
}
