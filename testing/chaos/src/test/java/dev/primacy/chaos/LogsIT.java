package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Reads what real managers and agents log, and lets their on_role_change hang. */
@Tag(RealCluster.SHARING)
class LogsIT {

  // A record, a map, an enum constant, a class name or a stack trace.
  private static final Pattern JAVA =
      Pattern.compile(
          "[A-Z]\\w+\\[|\\{\\w+=|\\b(?!PRIMACY_|PG_)[A-Z]+_[A-Z_]+\\b|Exception|\\b(java|dev|org|io)\\.[a-z]+\\.|^\\s+at ");

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Map<String, Integer> earlierLines = new TreeMap<>();

  @AfterEach
  void noLineLooksLikeJava() throws IOException {
    for (String process : earlierLines.keySet()) {
      newLines(process).forEach(line -> System.out.println(process + " " + line));
      assertThat(lines(process)).filteredOn(JAVA.asPredicate()).isEmpty();
    }
  }

  @Test
  void everyLogTellsOfAFailoverThatAHangingCommandDoesNotHoldUp() throws IOException, SQLException {
    ChaosWriter writer = CLUSTER.startWriter();
    forgetEarlierLines();
    NodeId old = cluster.findPrimary();
    try {
      onRoleChange("{command: 'echo \"$@\"; sleep 3600; true', timeout: 1h}");
      for (PlannedNode node : cluster.plan().nodes()) {
        awaitLine(
            node.id().name(),
            "says: on_role_change " + (node.id().equals(old) ? "primary" : "replica") + " demo");
      }
      var _ = CLUSTER.testbed().crash(old);
      for (PlannedManager manager : cluster.plan().managers()) {
        awaitLine(manager.id().name(), "WARN  demo: a failover begins .* on " + old);
        awaitLine(
            manager.id().name(),
            "WARN  demo: n. is now primary \\(epoch \\d+\\); writes stopped for");
      }
      requireLoggedGapInStatus(old);
      for (PlannedNode node : cluster.plan().nodes()) {
        awaitLine(node.id().name(), "WARN  demo: the managers confirm n. as primary");
      }
      CLUSTER.requireAllRows(writer);

      onRoleChange("{command: 'sleep 3599; true', timeout: 100ms}");
      endHangingCommands();
      String finding =
          cluster.findPrimary() + ": on_role_change for the role primary did not end in 100 ms";
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(Run.of(cluster, "status").out()).anyMatch(line -> line.contains(finding)));
      assertThat(
              ScrapedMetrics.of(cluster)
                  .agents()
                  .get(cluster.host(cluster.findPrimary()))
                  .value(
                      "primacy_agent_on_role_change_failed",
                      "cluster=\"demo\",node=\"%s\"".formatted(cluster.findPrimary())))
          .isEqualTo(1);
    } finally {
      onRoleChange("");
      endHangingCommands();
    }
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "status").out())
                .noneMatch(line -> line.contains("on_role_change")));
  }

  @Test
  @Tag("nightly")
  void aLostManagerIsOneWarningAndOneLineAtItsReturn() throws IOException {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    PlannedManager lost = cluster.plan().managers().getFirst();
    String name = "manager (%s|at %s)".formatted(lost.id(), lost.api());
    Predicate<String> aboutIt =
        Pattern.compile(name + " (does not answer|answers again)").asPredicate();
    List<String> others = processes().stream().filter(p -> !p.equals(lost.id().name())).toList();
    // An earlier test may just have started it. A process that was killed after its warning never
    // takes it back, so a later start line ends the warning too.
    Predicate<String> start = line -> line.contains(" (version ");
    for (String process : others) {
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(lines(process))
                  .as(process)
                  .filteredOn(aboutIt.or(start))
                  .last()
                  .asString()
                  .doesNotContain("WARN"));
    }
    forgetEarlierLines();
    cluster.killManager(lost.id());
    others.forEach(process -> awaitLine(process, "WARN .*" + name + " does not answer"));
    cluster.startManager(lost.id());
    for (String process : others) {
      awaitLine(process, "INFO .*" + name + " answers again");
      assertThat(newLines(process))
          .noneMatch(line -> line.contains("Raft library"))
          .filteredOn(aboutIt)
          .hasSize(2);
    }
    awaitLine(lost.id().name(), "the last confirmed primary is");
    assertThat(newLines(lost.id().name()))
        .as("old entries are no news")
        .noneMatch(line -> line.contains("has joined"));
  }

  private void onRoleChange(String section) throws IOException {
    for (PlannedNode node : cluster.plan().nodes()) {
      String without = Files.readString(node.configFile()).replaceAll(" +on_role_change:.*\n", "");
      Files.writeString(
          node.configFile(),
          section.isEmpty()
              ? without
              : without.replace("agent:\n", "agent:\n  on_role_change: " + section + "\n"));
      long before = reloads(node);
      Libc.kill(Math.toIntExact(cluster.agent(node.id()).orElseThrow().pid()), Libc.SIGHUP);
      await().atMost(RealCluster.SOON).until(() -> reloads(node) > before);
    }
  }

  private long reloads(PlannedNode node) throws IOException {
    return lines(node.id().name()).stream().filter(line -> line.contains("file again")).count();
  }

  private void endHangingCommands() {
    cluster.plan().nodes().stream()
        .flatMap(node -> cluster.agent(node.id()).orElseThrow().descendants())
        .filter(process -> process.info().commandLine().orElse("").endsWith("sleep 3600"))
        .forEach(ProcessHandle::destroy);
  }

  private List<String> processes() {
    return Stream.concat(
            cluster.plan().managers().stream().map(m -> m.id().name()),
            cluster.plan().nodes().stream().map(n -> n.id().name()))
        .toList();
  }

  private void forgetEarlierLines() throws IOException {
    for (String process : processes()) {
      earlierLines.put(process, lines(process).size());
    }
  }

  private void requireLoggedGapInStatus(NodeId old) throws IOException {
    String status = String.join("\n", Run.of(cluster, "status").out());
    Matcher failover =
        Pattern.compile(
                "ago: failover to n. \\("
                    + old
                    + " crashed\\)(; writes stopped for [^;]+) at the database; no acknowledged commit lost")
            .matcher(status);
    assertThat(failover.find()).as(status).isTrue();
    List<String> logged = new ArrayList<>();
    for (PlannedManager manager : cluster.plan().managers()) {
      logged.addAll(newLines(manager.id().name()));
    }
    assertThat(logged).anyMatch(line -> line.endsWith(failover.group(1)));
  }

  private void awaitLine(String process, String pattern) {
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .untilAsserted(() ->
            assertThat(newLines(process))
                .as("%s: %s", process, pattern)
                .anyMatch(Pattern.compile(pattern).asPredicate()));
  }

  private List<String> newLines(String process) throws IOException {
    return lines(process).stream().skip(earlierLines.getOrDefault(process, 0)).toList();
  }

  private List<String> lines(String process) throws IOException {
    return Files.readAllLines(cluster.plan().directory().resolve(process).resolve("log"));
  }
}
