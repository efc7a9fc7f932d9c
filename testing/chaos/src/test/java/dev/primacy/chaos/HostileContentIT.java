package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Nothing in a database may silence an agent, fill its heap, or prevent a failover. */
@Tag(RealCluster.SHARING)
class HostileContentIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private static final String FILL =
      """
      do $$ begin
        create schema hostile;
        for i in 1..1500 loop
          execute format('create role tenant_%s; alter role tenant_%1$s set synchronous_commit = off', i);
        end loop;
        for i in 1..60 loop
          execute format('create collation hostile.c%s (LOCALE, version = %L)', i, repeat('x', 1000000));
          execute format('create unlogged table hostile.%I (t varchar(1) collate hostile.c%s)', i || e'\\n\\033[2J%s?"', i);
        end loop;
        create function hostile.f() returns int language sql return 1;
        update pg_proc set probin = repeat('a.', 30000000), prosqlbody = null,
            prolang = (select oid from pg_language where lanname = 'c')
          where oid = 'hostile.f'::regproc;
        raise log 'PANIC:  %', repeat('a.', 2000000);
      end $$
      """;
  private static final String CLEAN =
      """
      do $$ begin
        drop schema hostile cascade;
        for i in 1..1500 loop execute 'drop role tenant_' || i; end loop;
      end $$
      """;

  @Test
  void aClusterWithHostileContentReportsItAndFailsOver() throws SQLException, IOException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    NodeId old = cluster.findPrimary();
    List<Long> agents = cluster.agentPids();
    String locale = TestPostgres.hasIcu() ? "provider = icu, locale = \"de\"" : "locale = \"C\"";
    var _ = cluster.server(old).executeSql(FILL.replace("LOCALE", locale));
    List<Path> unreadable = createUnreadableFiles(cluster);

    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(check(cluster))
                .contains("tenant_1 ", "1480 more", "hostile.c1 ", "and 50 more", "leaves out")
                .doesNotContain("\033", "x".repeat(500)));
    assertThat(cluster.agentPids()).isEqualTo(agents);
    cluster.killHost(old);
    cluster.await(
        "a new primary",
        RealCluster.SOON,
        status -> !List.of("", old.name()).contains(status.getClusters(0).getPrimary()));
    assertThat(writer.awaitMore(10, RealCluster.SOON)).isTrue();

    for (Path file : unreadable) {
      Files.delete(file); // they would prevent the rewind
    }
    cluster.startAgent(old);
    CLUSTER.requireAllRows(writer);
    assertThat(CLUSTER.operation().getSerializedSize()).isLessThan(10_000);
    var _ = cluster.server(cluster.findPrimary()).executeSql(CLEAN);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(
            () -> assertThat(check(cluster)).doesNotContain("hostile", "tenant_", "a.a.a."));
  }

  /** Each one is a finding. */
  private static List<Path> createUnreadableFiles(ChaosCluster cluster) throws IOException {
    List<Path> files = new ArrayList<>();
    for (var node : cluster.plan().nodes()) {
      for (int i = 0; i < 500; i++) {
        Path file = node.dataDir().resolve("hostile".repeat(30) + i);
        files.add(Files.createFile(file, PosixFilePermissions.asFileAttribute(Set.of())));
      }
    }
    return files;
  }

  private static String check(ChaosCluster cluster) {
    return String.join(" ", Run.of(cluster, "check").out()).replaceAll("\\s+", " ");
  }
}
