package dev.primacy.agent.replication.source;

import static dev.primacy.core.config.ConfigurationKeys.PREWARM_MAX_RATE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SettingsByRole;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.ExtendWith;

/** Real servers at two sites, whose agents observe while a test waits. */
@ExtendWith(OrdinaryUser.class)
abstract class TwoSites {
  static final String SLOTS =
      "select string_agg(slot_name || case when active then '*' else '' end, ' ' order by slot_name) from pg_replication_slots where slot_name !~ 'clone'";
  static final String ROWS = "select count(*) from public.t";

  final Set<TestServer> observed = new LinkedHashSet<>();
  final SortedMap<String, String> parameters = new TreeMap<>();
  List<String> hba = List.of();
  Optional<String> restoreCommand = Optional.empty();
  Optional<String> cloneCommand = Optional.empty();
  boolean fromArchive;
  TestCluster cluster;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  ClusterConfiguration buildConfiguration(TestServer... source) {
    return new ClusterConfiguration(
        cluster.number(),
        Policy.QUORUM,
        new PostgresConfiguration(
            parameters,
            hba,
            List.of(),
            new TreeMap<>(),
            new BackupSettings(
                restoreCommand, Duration.ofMinutes(5), Optional.empty(), Optional.empty()),
            new CloneSettings(cloneCommand, CloneSettings.From.PRIMARY, Optional.empty()),
            new SourceSettings(
                Stream.of(source).map(TestServer::address).toList(), fromArchive, "site"),
            PREWARM_MAX_RATE.defaultValue(),
            SettingsByRole.NONE));
  }

  /** Starts the agents of one site again. At both sites, the nodes are n1, n2 and so on. */
  void formSite(List<TestServer> nodes, TestServer... source) {
    Map<String, String> addresses = new TreeMap<>();
    for (TestServer node : nodes) {
      LocalServerSettings c = node.config;
      node.restartAgent(
          TestServer.changed(
              c, c.binDir(), c.walDir(), c.alsoListen(), buildConfiguration(source), c.times()));
      node.local.setOwnNode(new NodeId("n" + (addresses.size() + 1)));
      addresses.put("n" + (addresses.size() + 1), node.address());
    }
    nodes.forEach(node -> node.local.setNodes(addresses));
    observed.addAll(nodes);
  }

  void cloneFrom(TestServer node, String source) {
    node.does(new Clone(source, cluster.number()));
    node.does(new StartDetached());
  }

  void lead(TestServer node, TestServer source) {
    eventually(() ->
        assertThat(findSourcePrimary(node).map(ObservedSource.Server::address))
            .hasValue(source.address()));
    Lineage lineage = findSourcePrimary(node).orElseThrow().lineage();
    node.local.setGoal(new Goal.FollowSource(List.of(source.address()), fromArchive));
    attach(node, Upstream.forSource(source.address()), lineage.withIdsOf(node.standby().lineage()));
  }

  void follow(TestServer node, String name, TestServer leader) {
    node.local.setGoal(new Goal.FollowStandbyLeader(leader.address(), leader.standby().lineage()));
    attach(
        node,
        Upstream.forStandbyLeader(leader.address(), new NodeId(name)),
        leader.standby().lineage());
  }

  void attach(TestServer node, Upstream upstream, Lineage lineage) {
    detach(node);
    node.does(new Attach(upstream, node.facts().token().orElseThrow(), lineage));
    eventually(() -> assertThat(node.standby().upstream()).hasValue(upstream));
  }

  void detach(TestServer node) {
    node.does(new Detach());
    eventually(() -> assertThat(node.standby().settled()).isTrue());
  }

  void promote(TestServer node, int timeline) {
    node.manage();
    detach(node);
    node.does(
        new Promote(
            new Timeline(timeline, cluster.number()),
            cluster.number(),
            DurabilityRule.NONE_REQUIRED));
  }

  static Optional<ObservedSource.Server> findSourcePrimary(TestServer node) {
    return node.facts().source().flatMap(ObservedSource::findOnlyPrimary);
  }

  void awaitRefusal(TestServer node, String words) {
    eventually(() ->
        assertThat(node.facts().source().stream().flatMap(source -> source.refusals().stream()))
            .anyMatch(refusal -> refusal.reason().contains(words)));
  }

  void awaitResult(TestServer node, String query, String result) {
    eventually(() -> assertThat(node.sql(query)).as("%s: %s", node.node, query).isEqualTo(result));
  }

  void awaitQuiet() {
    eventually(() -> {
      assertThat(TaskSupervisor.current().listStatuses(System.nanoTime()))
          .filteredOn(task -> task.failures() > 2)
          .isEmpty();
      assertThat(observed)
          .flatMap(node -> node.details().getFindingsList())
          .filteredOn(finding -> !finding.getRemedy().isEmpty())
          .isEmpty();
      assertThat(observed)
          .flatMap(node -> node.facts().describeTrouble().stream().toList())
          .isEmpty();
    });
  }

  void eventually(ThrowingRunnable assertion) {
    TestCluster.await()
        .pollInterval(Duration.ofMillis(100))
        .ignoreException(ClassCastException.class)
        .untilAsserted(() -> {
          observed.forEach(TestServer::facts);
          assertion.run();
        });
  }
}
