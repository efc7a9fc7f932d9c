package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a cluster learnt in a failover is there when the next one starts. */
class RehearsalIT {

  private static final Duration LIMIT = Duration.ofMinutes(4);
  private static final int CONFIGURATION = 78;

  @TempDir private Path home;

  @Test
  void managersAndAgentsStartFromWhatItLearnt() throws IOException {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    RealCluster.rehearseOnce();
    Path collections = Files.createDirectory(home.resolve("collections"));
    Files.setPosixFilePermissions(collections, PosixFilePermissions.fromString("rwxrwxrwx"));
    runPlayground(
        Map.of("PRIMACY_CACHE", "", "PRIMACY_JAVA_OPTS", "-Xlog:gc:file=" + collections + "/%p"),
        () -> {
          assertThat(mapped("manager")).hasSize(3).allMatch(maps -> maps.contains("/manager-"));
          assertThat(mapped("agent")).hasSize(1).allMatch(maps -> maps.contains("/agent-"));
          assertNewCodeStoppedNoDaemon(collections);
        });
    Map<String, String> off =
        Map.of("PRIMACY_CACHE", "off", "PRIMACY_JAVA_OPTS", "-XX:+PrintCommandLineFlags");
    try (Run.Started daemon = Run.start(home, off, "manager", "--config", home + "/none")) {
      assertThat(daemon.end().out().toString()).contains("UseSerialGC").doesNotContain("AOTCache");
    }
    assertThat(usesCacheOrFails("manager")).isEqualTo(CONFIGURATION);
    assertThat(usesCacheOrFails("agent")).isEqualTo(CONFIGURATION);
  }

  private void assertNewCodeStoppedNoDaemon(Path collections) {
    Stream.concat(daemons("manager"), daemons("agent"))
        .forEach(daemon ->
            assertThat(collections.resolve(Long.toString(daemon.pid())))
                .content()
                .contains("Using Serial")
                .doesNotContain("CodeCache"));
  }

  private void runPlayground(Map<String, String> environment, Runnable check) {
    try (Run.Started playground =
        Run.start(home, environment, "playground", "--nodes", "1", "--dir", home + "/pg")) {
      await()
          .atMost(LIMIT)
          .until(() -> playground.said().stream().anyMatch(line -> line.startsWith("ready")));
      check.run();
      playground.terminate();
      var _ = playground.end();
    }
  }

  /** The program of this tree, whose jars lie where they were built. */
  private int usesCacheOrFails(String role) {
    Map<String, String> strictly =
        Map.of("PRIMACY_CACHE", "", "PRIMACY_JAVA_OPTS", "-XX:AOTMode=on");
    try (Run.Started daemon = Run.start(home, strictly, role, "--config", home + "/none")) {
      Run run = daemon.end();
      System.out.printf("%s: %s%n", role, run.err());
      return run.exit();
    }
  }

  /** The files that each process of this kind has mapped into its memory. */
  private List<String> mapped(String role) {
    return daemons(role).map(process -> told(process, "maps")).toList();
  }

  private Stream<ProcessHandle> daemons(String role) {
    return ProcessHandle.allProcesses()
        .filter(process -> {
          String command = told(process, "cmdline");
          return command.contains(home + "/pg/")
              && command.contains("dev.primacy.cli.Main\0" + role + "\0");
        });
  }

  private static String told(ProcessHandle process, String file) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(process.pid()), file));
    } catch (IOException e) {
      return ""; // it has ended
    }
  }
}
