package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.github.dockerjava.api.model.ExposedPort;
import dev.primacy.core.id.Address;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.containers.ComposeContainer;
import org.testcontainers.containers.ContainerState;
import org.testcontainers.containers.wait.strategy.Wait;

/** Builds the container image from the archive alone, and runs its Compose file. */
@Tag("nightly") // DebianPackageIT runs the archive, and ApplicationsIT fails over behind HAProxy
@Tag("alone") // for the same reason as OnFreshHosts
class ComposeIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int PRIMARY = 5000;
  private static final int STANDBYS = 5001;
  private static final int SOME_ROWS = 50;
  private static final String DATABASE = "Shop";
  private static final String USER = "shop-owner";
  private static final String PASSWORD = "it's a \\ $ecret";

  private final Map<String, String> environment =
      new HashMap<>(
          Map.of(
              "BASE_IMAGE",
              DebianHosts.IMAGE,
              "IMAGE",
              "primacy-compose-test",
              "POSTGRES_DB",
              DATABASE,
              "POSTGRES_USER",
              USER,
              "POSTGRES_PASSWORD",
              PASSWORD,
              "PRIMARY_PORT",
              "0",
              "STANDBY_PORT",
              "0",
              "PAGE_PORT",
              "0"));

  @TempDir private Path directory;

  @BeforeEach
  void buildImage() throws Exception {
    assertThat(DebianHosts.obstacle()).isEmpty();
    shell(
        "tar --strip-components=1 -xf '%s'"
            .formatted(Path.of("../../packages/target/primacy.tar.gz").toRealPath()));
    shell("docker compose build");
  }

  @AfterEach
  void removeImage() throws Exception {
    shell("docker image rm --force $IMAGE");
  }

  @Test
  void keepsEveryRowThroughAFailoverAndNewContainers() throws Exception {
    try (ComposeContainer cluster =
        new ComposeContainer(directory.resolve("container/compose.yaml").toFile())
            .withEnv(environment)
            .withPull(false)
            .waitingFor("haproxy", Wait.forHealthcheck().withStartupTimeout(TIMEOUT))) {
      try {
        cluster.start();
        ContainerState haproxy = cluster.getContainerByServiceName("haproxy").orElseThrow();
        environment.put(
            "COMPOSE_PROJECT_NAME",
            haproxy.getContainerInfo().getName().replaceAll("^/|-haproxy-1$", ""));
        assertNoRootAndOnlyLoopback();
        failOverUnderWrites(cluster, findPrimaryPort(haproxy));
        String count = "select count(*) from acknowledged_writes";
        String rows = query(PRIMARY, count);
        stopCleanly();
        recreateWithOtherAddresses();
        assertThat(query(PRIMARY, count)).isEqualTo(rows);
        await()
            .atMost(TIMEOUT)
            .until(() -> query(STANDBYS, count + " where pg_is_in_recovery()").equals(rows));
      } finally {
        System.out.println(
            shell("docker ps --all --quiet --filter ancestor=$IMAGE | xargs -r -n 1 docker logs"));
      }
    }
  }

  /**
   * {@code getMappedPort} knows only the ports of Testcontainers' own proxy, which is another
   * image.
   */
  private static int findPrimaryPort(ContainerState haproxy) {
    var ports = haproxy.getContainerInfo().getNetworkSettings().getPorts().getBindings();
    return Integer.parseInt(
        Objects.requireNonNull(ports.get(ExposedPort.tcp(PRIMARY)))[0].getHostPortSpec());
  }

  private void assertNoRootAndOnlyLoopback() throws Exception {
    // Docker's own program is root for a moment, whenever it starts a health check.
    assertThat(shell("docker compose ps --quiet | xargs -I ID docker top ID -o uid,pid,comm"))
        .contains("postgres", "java", "haproxy")
        .doesNotContainPattern("(?m)^ *0 .* (postgres|java|haproxy|sh|docker-init) *$");
    assertThat(shell("docker compose ps --quiet | xargs -n 1 docker port").lines())
        .hasSize(3)
        .allMatch(line -> line.contains("-> 127.0.0.1:"));
  }

  private void failOverUnderWrites(ComposeContainer cluster, int port) throws Exception {
    var target =
        new ConnectionString(List.of(new Address("127.0.0.1", port)), USER, DATABASE, PASSWORD);
    try (ChaosWriter writer = ChaosWriter.start(target, Duration.ofMillis(25), TIMEOUT)) {
      assertThat(writer.awaitMore(SOME_ROWS, TIMEOUT)).isTrue();
      String name = query(PRIMARY, "show cluster_name");
      ContainerState primary = cluster.getContainerByServiceName(name).orElseThrow();
      primary.getDockerClient().killContainerCmd(primary.getContainerId()).exec();

      System.out.println(
          "writes stopped for " + writer.awaitGap(0, TIMEOUT).orElseThrow().length());
      assertThat(writer.awaitMore(SOME_ROWS, TIMEOUT)).isTrue();
      // A check that began before the kill may still be running, or the successor may miss one.
      String lastChange =
          "docker compose logs haproxy | grep 'Server primary/%s is' | tail -n 1".formatted(name);
      await().atMost(TIMEOUT).until(() -> shell(lastChange).contains("DOWN"));
      assertThat(query(PRIMARY, "show cluster_name")).isNotEqualTo(name);
      shell("docker compose start " + name);
      shell("docker compose exec -T pg1 primacy check --wait " + TIMEOUT.toSeconds());
      assertThat(writer.compare().lost()).isEmpty();
    }
  }

  private void stopCleanly() throws Exception {
    shell("docker compose stop");
    assertThat(shell("docker compose ps --all --format '{{.ExitCode}}'").lines())
        .containsExactly("0", "0", "0", "0");
    for (String node : DebianHosts.NAMES) {
      assertThat(
              shell(
                  "docker compose run --rm -T %s pg_controldata /var/lib/primacy/data"
                      .formatted(node)))
          .containsPattern("cluster state: +shut down");
    }
  }

  private void recreateWithOtherAddresses() throws Exception {
    shell("docker compose down");
    // An aborted test leaves its network behind, so the next one takes another subnet.
    String subnet = "10.93.%d.".formatted(ProcessHandle.current().pid() % 256);
    shell(
        "echo 'networks: {default: {ipam: {config: [{subnet: %s0/24}]}}}' >subnet.yaml"
            .formatted(subnet));
    shell("docker compose -f $COMPOSE_FILE -f subnet.yaml up --wait");
    assertThat(query(PRIMARY, "select inet_server_addr()")).startsWith(subnet);
    assertThat(shell("docker compose logs haproxy"))
        .contains("commits work")
        .doesNotContain("in spite of");
  }

  private String query(int port, String sql)
      throws IOException, InterruptedException, SQLException {
    String url =
        "jdbc:postgresql://%s/%s"
            .formatted(shell("docker compose port haproxy " + port).strip(), DATABASE);
    try (Connection connection = DriverManager.getConnection(url, USER, PASSWORD);
        ResultSet row = connection.createStatement().executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  private String shell(String command) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("timeout", "400", "sh", "-c", command)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    builder.environment().putAll(environment);
    builder.environment().put("COMPOSE_FILE", "container/compose.yaml");
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", command, output).isZero();
    return output;
  }
}
