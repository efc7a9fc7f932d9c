package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Operators change the configuration of a running cluster, also at the same time. */
@Tag(RealCluster.SHARING)
class ConfigCommandsIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @TempDir private Path directory;
  private String original = "";

  @BeforeEach
  void noteConfiguration() {
    original = config("show");
  }

  @AfterEach
  void restoreConfiguration() throws IOException {
    config("apply", "--yes", "-f", file(original.replaceFirst("version: \\d+", "")));
  }

  @Test
  void aChangeIsShownAndRecordedWithoutItsPasswords() throws IOException {
    String name = CLUSTER.cluster().plan().cluster().name();
    assertThat(
            config(
                "set",
                name,
                "failover.delay=10s",
                "parameters.work_mem=64MB",
                "parameters.app.key=hunter2"))
        .contains("- failover.delay: 1200ms", "+ failover.delay: 10s", "is now version");
    assertThat(config("apply", "-o", "json", "-f", file(config("show"))))
        .contains("\"changed\": false");
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(String.join("\n", Run.of(CLUSTER.cluster(), "history").out()))
                .containsIgnoringWhitespaces("+ parameters.work_mem: 64MB", "app.key")
                .doesNotContain("hunter2"));
    assertThat(config("unset", "failover.delay")).contains("+ failover.delay: 5s");
  }

  @Test
  void whatIsWrongOrUnconfirmedChangesNothing() throws IOException {
    assertThat(refusal("apply", "-f", file("failover:\n  delay: 5s\n  max_in_row: 3")))
        .contains("f.yaml:3", "did you mean failover.max_in_a_row?");
    assertThat(refusal("apply", "-f", file("parameters:\n  jit: off\n  work_mem: much")))
        .contains("f.yaml:3", "parameters.work_mem");
    assertThat(refusal("set", "initdb.locale=C")).contains("the database exists");
    assertThat(refusal("set", "synchronous.standbys=0")).contains("weakens durability", "--yes");
    assertThat(config("set", "failover.delay=5s", "--dry-run")).contains("dry run");
    assertThat(config("show")).isEqualTo(original);
  }

  @Test
  void concurrentChangesOfDifferentKeysAllLand() {
    List<CompletableFuture<Run>> runs =
        Stream.of("a", "b", "c", "d")
            .map(key -> start(Map.of(), "set", "parameters.app." + key + "=1"))
            .toList();
    assertThat(runs.stream().map(CompletableFuture::join)).allMatch(run -> run.exit() == 0);
    assertThat(config("show")).contains("app.a: 1", "app.b: 1", "app.c: 1", "app.d: 1");
  }

  @Test
  void ofTwoEditorsTheSlowerIsRefusedAndKeepsItsText() throws IOException {
    Path open = directory.resolve("open");
    String slowEditor =
        "touch %s; while [ -e %1$s ]; do sleep 0.1; done; sed -i 's/1200ms/7s/'".formatted(open);
    CompletableFuture<Run> slow = start(Map.of("EDITOR", slowEditor), "edit");
    await().atMost(RealCluster.SOON).until(() -> Files.exists(open));
    assertThat(start(Map.of("EDITOR", "sed -i s/1200ms/3s/"), "edit").join().exit()).isZero();
    Files.delete(open);

    assertThat(slow.join().sentence()).contains("is based on version");
    Path kept = Path.of(slow.join().err().getLast().replaceFirst(".* --file ", ""));
    assertThat(kept).content().contains("delay: 7s");
    assertThat(refusal("apply", "-f", kept.toString())).contains("is based on version");
    Files.delete(kept);
    assertThat(config("show")).contains("delay: 3s");
  }

  private String file(String text) throws IOException {
    return Files.writeString(directory.resolve("f.yaml"), text).toString();
  }

  private static CompletableFuture<Run> start(Map<String, String> variables, String... arguments) {
    return Run.inBackground(
        CLUSTER.cluster(),
        variables,
        Stream.concat(Stream.of("config"), Stream.of(arguments)).toArray(String[]::new));
  }

  private static String config(String... arguments) {
    Run run = start(Map.of(), arguments).join();
    assertThat(run.exit()).as("%s", run).isZero();
    return String.join("\n", run.out());
  }

  private static String refusal(String... arguments) {
    Run run = start(Map.of(), arguments).join();
    assertThat(run.exit()).as("%s", run).isNotZero();
    return String.join("\n", run.err());
  }
}
