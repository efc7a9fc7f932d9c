package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.OsUser;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A program beside the cluster under test, such as PgBouncer. Its output goes to a file. */
record OtherProgram(Process process, Path log) implements AutoCloseable {

  /** Starts it as the cluster's user, in the cluster's directory. */
  static OtherProgram start(ChaosCluster cluster, String name, String... arguments)
      throws IOException {
    return start(
        cluster.plan().user(),
        cluster.plan().directory(),
        Map.of("PGPASSWORD", cluster.connectionString().password()),
        name,
        arguments);
  }

  static OtherProgram start(
      OsUser user,
      Path directory,
      Map<String, String> environment,
      String name,
      String... arguments)
      throws IOException {
    Optional<Path> program = ProgramRunner.find(name);
    assertThat(program).as("%s: .ci/tools names its package", name).isPresent();
    List<String> command = new ArrayList<>(List.of(program.orElseThrow().toString()));
    command.addAll(List.of(arguments));
    Path log = Files.createTempFile(directory, Path.of(name).getFileName() + "-", ".log");
    ProcessBuilder builder =
        new ProcessBuilder(user.wrapCommand(command))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("HOME", directory.toString());
    builder.environment().putAll(environment);
    return new OtherProgram(builder.start(), log);
  }

  /** Returns the first example in this language from docs/guides/applications.md. */
  static String documented(String language) throws IOException {
    return new Guide("applications").readBlocks(language).getFirst();
  }

  String output() throws IOException {
    return Files.readString(log);
  }

  void awaitOutput(String text) {
    await().atMost(RealCluster.SOON).untilAsserted(() -> assertThat(output()).contains(text));
  }

  /** Waits until it has ended successfully, and returns its output. */
  String awaitSuccess() throws IOException {
    await().atMost(RealCluster.SOON).until(() -> !process.isAlive());
    assertThat(process.exitValue()).as(output()).isZero();
    return output();
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
