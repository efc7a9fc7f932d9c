package dev.primacy.localcluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The user of root's playground gains nothing from root, and other users gain nothing from either.
 *
 * <p>This test is in {@code cli}, because it starts an agent through the launcher.
 */
final class RootPlaygroundIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir private static Path home;
  private static LocalCluster cluster;

  @BeforeAll
  static void writeFiles() throws IOException {
    assertThat(OsUser.isRoot()).as("this test needs root").isTrue();
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    cluster =
        LocalCluster.prepare(
            new LocalClusterLayout.Spec(
                home.resolve("pg"),
                TestPostgres.selected(),
                OsUser.forPlayground(),
                3,
                false,
                1,
                true,
                3),
            PrivateCa::createAndIssue);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void itsUserOwnsNoRealDatabase() {
    assertThat(runAsItsUser("id -un").output().strip()).isEqualTo("nobody");
  }

  @Test
  void rootNeitherWritesNorShowsALogThroughALink() throws IOException {
    Path secret = writeSecret("behind-log");
    assertThat(runAsItsUser("ln -s " + secret + " n1/log").failure()).isEmpty();

    RestartableProcess agent = cluster.processes().agent(new NodeId("n1"));
    agent.start();
    await().atMost(TIMEOUT).until(() -> !agent.isAlive() || Files.size(secret) > "secret".length());

    assertThat(secret).hasContent("secret");
    assertThat(agent.readLastLogLine()).doesNotContain("secret");
  }

  @Test
  void rootSendsNoOtherFileAsThePassword() throws IOException {
    Path secret = writeSecret("behind-password");
    var _ = runAsItsUser("mv secrets old && mkdir secrets; ln -sf " + secret + " secrets/app");
    assertThat(cluster.connectionString().password()).isNotEqualTo("secret");
  }

  @Test
  void itsUserCannotChangeTheCertificatesThatRootUses() {
    assertThat(runAsItsUser("find tls -writable -printf '%f\\n'").output().lines())
        .contains("manager-m1.pem", "agent-demo.n1.pem")
        .doesNotContain("tls", "roots.pem", "ca.pem", "issued.txt", "operator-local.pem");
  }

  @Test
  void anotherUserCanOpenNothingButTheTrustedRoots() throws IOException {
    Path directory = cluster.plan().directory();
    List<String> command =
        new ArrayList<>(List.of("setpriv", "--reuid=1", "--regid=1", "--clear-groups", "sh", "-c"));
    command.add("for f; do if [ -r $f ] || [ -w $f ]; then echo $f; fi; done");
    try (Stream<Path> files = Files.walk(directory)) {
      command.add("sh");
      files.map(Path::toString).forEach(command::add);
    }
    assertThat(run(command).output().lines())
        .containsExactly(directory + "/tls", directory + "/tls/roots.pem");
  }

  @Test
  void rootKillsNoServerOfAnotherUser() throws IOException {
    Path data = Files.createDirectory(home.resolve("real"));
    Process server = new ProcessBuilder("cat").directory(data.toFile()).start();
    try {
      Files.writeString(data.resolve("postmaster.pid"), server.pid() + "\n");
      assertThat(runAsItsUser("ln -s " + data + " n2/data").failure()).isEmpty();

      cluster.server(new NodeId("n2")).stop();

      server.getOutputStream().close();
      assertThat(server.onExit().join().exitValue()).isZero();
    } finally {
      server.destroyForcibly();
    }
  }

  @Test
  void rootRemovesNoSharedMemoryOfAnotherUser() {
    String id = run(List.of("sh", "-c", "ipcmk -M 64 -p 600 | tr -dc 0-9")).lastLine();
    try {
      String plant =
          "mkdir n3/data && { seq 6; awk '$2 == %s {print $1, $2}' /proc/sysvipc/shm; } >n3/data/postmaster.pid"
              .formatted(id);
      assertThat(runAsItsUser(plant).failure()).isEmpty();

      cluster.server(new NodeId("n3")).stop();

      assertThat(run(List.of("ipcs", "-m", "-i", id)).output()).contains("shmid=" + id);
    } finally {
      var _ = run(List.of("ipcrm", "-m", id));
    }
  }

  private static Path writeSecret(String name) throws IOException {
    Path file = Files.writeString(home.resolve(name), "secret");
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }

  private static ProgramRunner.Ended runAsItsUser(String script) {
    LocalClusterLayout plan = cluster.plan();
    return run(
        plan.user()
            .wrapCommand(List.of("sh", "-c", "cd " + plan.directory() + " || exit; " + script)));
  }

  private static ProgramRunner.Ended run(List<String> command) {
    return ProgramRunner.run(command, "", TIMEOUT);
  }
}
