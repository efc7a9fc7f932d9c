package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPostgres;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.StagedProgram;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the playground as a new user starts it. It must stop everything that it started, at any
 * time.
 */
class PlaygroundIT {

  private static final Duration READY = Duration.ofMinutes(2);
  private static final int CONFIGURATION = 78;
  private static final int TERMINATED = 128 + 15;

  @TempDir private Path home;

  @BeforeEach
  void openToTheUserThatItsProcessesRunAs() throws IOException {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"pg", "pg/program/primacy", "pg/m3/log"})
  @Tag("nightly")
  void stoppedWhileItBeginsItLeavesNothing(String assoon) {
    try (Run.Started playground = Run.start(home, "playground", "--dir", home + "/pg")) {
      await()
          .atMost(READY)
          .pollInterval(Duration.ofMillis(10))
          .until(() -> Files.exists(home.resolve(assoon)) || playground.hasEnded());
      playground.terminate();
      assertThat(playground.end().exit()).isEqualTo(TERMINATED);
    }
    assertThat(home.resolve("pg")).doesNotExist();
    assertThat(processes()).isEmpty();
  }

  @Test
  void isFoundByOtherTerminalsAndLeavesWhatItIsToldToKeep() throws IOException {
    Path collections = Files.createDirectory(home.resolve("collections"));
    Files.setPosixFilePermissions(collections, PosixFilePermissions.fromString("rwxrwxrwx"));
    Map<String, String> logged =
        Map.of("PRIMACY_JAVA_OPTS", "-Xlog:gc:file=" + collections + "/%p");
    try (Run.Started playground =
        Run.start(
            home,
            logged,
            "playground",
            "--nodes",
            "1",
            "--keep",
            "--bin-dir=" + TestPostgres.selected(),
            "--dir",
            home + "/pg")) {
      await()
          .atMost(READY)
          .until(() -> playground.said().stream().anyMatch(line -> line.startsWith("ready")));
      assertThat(playground.said())
          .map(line -> line.split("[ :]", 2)[0])
          .containsSequence("data", "starting", "starting", "status", "connect", "try", "ready");
      assertThat(daemons("manager")).hasSize(3);
      assertThat(daemons("agent")).hasSize(1);
      assertNewCodeStoppedNoDaemon(collections);
      try (Run.Started dsn = Run.start(home, "dsn")) {
        Run run = dsn.end();
        assertThat(run.exit()).isZero();
        assertThat(run.out())
            .singleElement()
            .asString()
            .startsWith("host=127.0.0.1 port=")
            .contains("password=");
      }
      assertManagersAskForACertificate();
      assertStatusPageNeedsNone(playground);
      playground.terminate();
      Run run = playground.end();
      assertThat(run.exit()).isEqualTo(TERMINATED);
      assertThat(run.out()).endsWith("stopped; data and logs are in " + home + "/pg");
    }
    assertThat(home.resolve("pg/n1/data/PG_VERSION")).exists();
    assertThat(processes()).isEmpty();
  }

  /** Every local user reaches the managers' addresses, but cannot read the playground's files. */
  private void assertManagersAskForACertificate() throws IOException {
    String manager =
        Files.readString(home.resolve("pg/m1/primacy.yaml"))
            .replaceFirst("(?s).*?api: \"(.*?)\".*", "$1");
    assertThat(succeed("status", "--managers", manager)).contains("n1");
    Map<String, String> stranger = Map.of("PRIMACY_PLAYGROUNDS", home + "/none");
    try (Run.Started pause =
        Run.start(home, stranger, "pause", "demo", "--managers", manager, "--timeout", "2")) {
      Run run = pause.end();
      assertThat(run.exit()).as("%s", run).isNotZero();
    }
  }

  private static void assertStatusPageNeedsNone(Run.Started playground) throws IOException {
    String page = playground.said().toString().replaceFirst(".*status page: ([^,]+),.*", "$1");
    try (InputStream content = URI.create(page + "state").toURL().openStream()) {
      assertThat(content).asString(StandardCharsets.UTF_8).contains("demo", "n1");
    }
  }

  /** A package upgrade replaces Java, and removes the jars, whose names contain their versions. */
  @Test
  void runningProcessesStayWholeWhenTheirInstallationIsReplaced() throws Exception {
    shell("cp -a '%s/.' runtime".formatted(System.getProperty("java.home")));
    Map<String, String> own = Map.of("PRIMACY_JAVA_HOME", home + "/runtime");
    try (Run.Started playground =
        Run.start(
            home,
            own,
            "playground",
            "--bin-dir=" + TestPostgres.selected(),
            "--dir",
            home + "/pg")) {
      await()
          .atMost(READY)
          .until(() -> playground.said().stream().anyMatch(line -> line.startsWith("ready")));
      assertThat(succeed("check", "--wait", "60")).doesNotContain("not restarted");

      shell(
          """
          sed -i 's/%s/%s/' runtime/lib/jspawnhelper
          rm -r pg/program/lib
          kill -9 $(head -qn 1 pg/n?/data/postmaster.pid)
          """
              .formatted(Runtime.version(), "9" + Runtime.version().toString().substring(1)));

      await()
          .atMost(READY)
          .until(() -> playground.said().stream().anyMatch(line -> line.contains("write gap")));
      assertThat(succeed("check", "--wait", "60"))
          .contains(
              "Primacy was installed, but the agent was not restarted",
              "Primacy was installed, but manager m1 was not restarted",
              "manager m2 was not");
      String standby = succeed("status").replaceFirst("(?s).*(n\\d) +\\S+ +standby.*", "$1");
      // The examples share this playground, and start while the standby is rebuilt.
      try (Run.Started java = Run.startExample(home, "java");
          Run.Started python = Run.startExample(home, "python")) {
        var _ = succeed("reinit", standby, "--yes");
        assertExamplesFollowAFailover(java, python);
      }
      for (String process : List.of("m1", "m2", "m3", "n1", "n2", "n3")) {
        assertThat(home.resolve("pg/" + process + "/log"))
            .content()
            .doesNotContain("NoClassDefFound", "ServiceConfigurationError", "files are missing");
      }
    }
  }

  private void assertExamplesFollowAFailover(Run.Started java, Run.Started python)
      throws Exception {
    awaitLine(java, "stored on");
    awaitLine(python, "the primary is");
    var _ = succeed("check", "--wait", "60");
    // This test has no pool that would repeat a slow login, or one that trusted a host's old role.
    String url =
        succeed("dsn", "--for", "jdbc")
            .replaceAll("Timeout=\\d+", "Timeout=60")
            .replace("hostRecheckSeconds=1", "hostRecheckSeconds=0");
    String old = query(url, "select inet_server_port()");
    awaitLine(java, "stored on 127.0.0.1:" + old);
    awaitLine(python, "the primary is 127.0.0.1:" + old);

    killPrimaryDuringAnOrder(url, old);

    awaitLine(java, "the commit got no answer");
    String next = query(url, "select inet_server_port()");
    assertThat(next).isNotEqualTo(old);
    awaitLine(java, "stored on 127.0.0.1:" + next);
    awaitLine(python, "the primary is 127.0.0.1:" + next);
    assertThat(query(url, "select count(*) - count(distinct number) from orders"))
        .as("orders stored twice")
        .isEqualTo("0");
    assertThat(query(url, "select max(number) - count(distinct number) from orders"))
        .as("lost orders")
        .isEqualTo("0");
  }

  /** While the WAL receivers are stopped, a commit waits for its answer. */
  private void killPrimaryDuringAnOrder(String url, String port) throws IOException {
    List<ProcessHandle> receivers = new ArrayList<>();
    ProcessHandle primary = null;
    for (String node : List.of("n1", "n2", "n3")) {
      List<String> lines = Files.readAllLines(home.resolve("pg/" + node + "/data/postmaster.pid"));
      ProcessHandle server = ProcessHandle.of(Long.parseLong(lines.getFirst())).orElseThrow();
      server
          .children()
          .filter(child -> readProcFile(child, "cmdline").contains("walreceiver"))
          .forEach(receivers::add);
      if (lines.get(3).equals(port)) {
        primary = server;
      }
    }
    String waiting =
        "select count(*) from pg_stat_activity where application_name = 'PlaceOrders' and wait_event = 'SyncRep'";
    try (FrozenProcesses _ = FrozenProcesses.of(receivers)) {
      await().atMost(READY).until(() -> query(url, waiting).equals("1"));
      Objects.requireNonNull(primary).destroyForcibly();
    }
  }

  private static void awaitLine(Run.Started example, String text) {
    await()
        .atMost(READY)
        .until(() -> example.hasEnded() || example.said().toString().contains(text));
    assertThat(example.said())
        .as("%s", example.saidOnError())
        .anyMatch(line -> line.contains(text));
  }

  private static String query(String url, String sql) throws SQLException {
    try (Connection client = DriverManager.getConnection(url);
        Statement statement = client.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getString(1);
    }
  }

  private void shell(String script) {
    var ended = ProgramRunner.run(List.of("sh", "-e"), "cd " + home + "\n" + script, READY);
    assertThat(ended.failure()).isEmpty();
  }

  private String succeed(String... arguments) {
    try (Run.Started command = Run.start(home, arguments)) {
      Run run = command.end(READY);
      assertThat(run.exit()).as("%s", run).isZero();
      return String.join("\n", run.out());
    }
  }

  /** The JVM silently ignores a cache that does not fit, and all tests would take longer. */
  @Test
  void daemonsAcceptTheCachesOfTheTests() throws IOException {
    RealCluster.rehearseOnce();
    List<Path> caches = StartupCacheTraining.listCacheFiles(StagedProgram.findJarDirectory());
    assertThat(usesCacheOrFails("manager", caches.getFirst())).isEqualTo(CONFIGURATION);
    assertThat(usesCacheOrFails("agent", caches.getLast())).isEqualTo(CONFIGURATION);
  }

  private void assertNewCodeStoppedNoDaemon(Path collections) {
    Stream.concat(daemons("manager"), daemons("agent"))
        .forEach(daemon ->
            assertThat(collections.resolve(Long.toString(daemon.pid())))
                .content()
                .contains("Using Serial")
                .doesNotContain("CodeCache"));
  }

  /** The program of this tree, whose jars lie where they were built. */
  private int usesCacheOrFails(String role, Path cache) {
    Map<String, String> strictly =
        Map.of("PRIMACY_JAVA_OPTS", "-XX:AOTMode=on -XX:AOTCache=" + cache);
    try (Run.Started daemon = Run.start(home, strictly, role, "--config", home + "/none")) {
      Run run = daemon.end();
      System.out.printf("%s: %s%n", role, run.err());
      return run.exit();
    }
  }

  private Stream<ProcessHandle> daemons(String role) {
    return ProcessHandle.allProcesses()
        .filter(process -> {
          String command = readProcFile(process, "cmdline");
          return command.contains(home + "/pg/")
              && command.contains("dev.primacy.cli.Main\0" + role + "\0");
        });
  }

  private static String readProcFile(ProcessHandle process, String file) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), file));
    } catch (IOException e) {
      return ""; // it has ended
    }
  }

  /** What still runs out of its directory. */
  private List<String> processes() {
    return ProcessHandle.allProcesses()
        .map(process -> process.info().commandLine().orElse(""))
        .filter(command -> command.contains(home + "/pg/"))
        .toList();
  }
}
