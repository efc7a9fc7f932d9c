package dev.primacy.agent.adoption;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.HandMadeServers;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.AdoptionObstacle;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.TakeOver;
import dev.primacy.core.order.Goal;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/** Leads servers through an adoption as the managers would. The first server is the primary. */
final class AdoptedServers {
  static final long TOKEN = 1L << 60;
  private final List<TestServer> all;

  AdoptedServers(TestServer... servers) {
    all = List.of(servers);
    all.forEach(this::introduce);
  }

  private void introduce(TestServer server) {
    server.local.setNodes(
        all.stream().collect(Collectors.toMap(s -> s.node.name(), TestServer::address)));
    server.local.setGoal(new Goal.Observe(false, true));
  }

  void restartAgent(TestServer server, LocalServerSettings config) {
    server.restartAgent(config);
    introduce(server);
  }

  NodeAdoptionPlan plan(TestServer server) {
    return server.local.planAdoption(
        PlanAdoption.newBuilder()
            .setPrimary(all.getFirst().node.name())
            .setPrimaryAddress(all.getFirst().address())
            .build());
  }

  TakeOver effect(TestServer server) {
    return new TakeOver(
        TOKEN,
        Optional.of(all.getFirst())
            .filter(primary -> !primary.equals(server))
            .map(TestServer::address));
  }

  void takeOver(TestServer... servers) {
    for (TestServer server : servers) {
      introduce(server);
      server.does(effect(server));
      server.manage();
    }
  }

  void attach(TestServer standby, long grant) {
    standby.does(new Detach());
    await().until(() -> standby.standby().settled());
    TestCluster.attach(standby, all.getFirst(), grant);
  }

  /** Lets the agents do their ordinary work meanwhile. */
  void until(Callable<Boolean> condition) {
    await()
        .pollInterval(Duration.ofMillis(50))
        .until(() -> {
          all.forEach(TestServer::facts);
          return condition.call();
        });
  }

  /** Expects exactly these obstacles, and that the real run changes nothing either. */
  void refuses(TestServer server, String... problems) throws IOException {
    Map<Path, String> before = files(server);
    List<String> found =
        plan(server).getObstaclesList().stream().map(AdoptionObstacle::getProblem).toList();
    assertThat(found).hasSameSizeAs(problems);
    assertThat(String.join("\n", found)).contains(problems);
    server.refuses(effect(server));
    assertThat(files(server)).isEqualTo(before);
  }

  static Map<Path, String> files(TestServer server) throws IOException {
    Map<Path, String> files = new TreeMap<>();
    for (Path directory :
        List.of(server.config.dataDir(), DurableFiles.parentOf(server.config.configFile()))) {
      for (String name : DurableFiles.listNames(directory)) {
        Path file = directory.resolve(name);
        if (Files.isRegularFile(file)) {
          files.put(file, DurableFiles.read(file).orElseThrow());
        }
      }
    }
    return files;
  }

  static void reload(TestServer server) throws SQLException {
    String before = server.sql("select pg_conf_load_time()");
    server.execute("select pg_reload_conf()");
    await().until(() -> !server.sql("select pg_conf_load_time()").equals(before));
  }

  static void restart(TestServer server, String... options) throws IOException, SQLException {
    server.stopCleanly();
    HandMadeServers.start(server, options);
  }
}
