package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * An operator requests that a synchronous standby with a damaged page is cloned again, while
 * clients write.
 */
@Tag(RealCluster.SHARING)
class ReinitIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @Test
  void aSynchronousStandbyIsClonedAndNoCommitWaits() throws SQLException, IOException {
    ChaosCluster cluster = CLUSTER.cluster();

    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    Path data =
        cluster.plan().nodes().stream()
            .filter(node -> node.id().equals(standby))
            .findFirst()
            .orElseThrow()
            .dataDir();
    readDamagedPage(cluster, standby, data);
    awaitReportOfDamage(cluster, standby);
    cluster.killHost(standby);
    cluster.startAgent(standby);
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .ignoreExceptions()
        .until(() ->
            cluster
                .server(standby)
                .executeSql("select sum(checksum_failures) from pg_stat_database")
                .strip()
                .equals("0"));
    awaitReportOfDamage(cluster, standby);
    ChaosWriter writer = CLUSTER.startWriterWithLongTimeout();
    Path mark = Files.writeString(data.resolve("base/of-the-old-data"), "");
    assertThat(Run.of(cluster, "config", "set", "--yes", "clone.max_rate=8MB").exit()).isZero();
    Run reinit;
    try (var _ = new AlarmWatch(cluster)) {
      var running =
          Run.inBackground(
              cluster, "reinit", cluster.plan().cluster().name(), standby.name(), "--force");
      await()
          .atMost(RealCluster.SOON)
          .until(() ->
              Run.of(cluster, "status").out().stream()
                  .anyMatch(
                      line -> line.matches(" +%s .* cloning .* rejoining".formatted(standby))));
      reinit = running.join();
      var _ = CLUSTER.awaitSteady();
    }
    assertThat(Run.of(cluster, "config", "unset", "--yes", "clone.max_rate").exit()).isZero();
    assertThat(reinit.out())
        .as("%s", reinit)
        .containsExactly(standby + " has a new copy, and streams again");
    assertThat(mark).doesNotExist();
    assertThat(cluster.server(standby).executeSql("table public.damaged")).contains("intact");
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "check").out())
                .noneMatch(line -> line.contains("damaged pages")));
    var _ = cluster.server(cluster.findPrimary()).executeSql("drop table public.damaged");
    CLUSTER.requireAllRows(writer);
    assertThat(writer.gaps()).isEmpty();
  }

  /** The standby has the table's first page in its buffers, so it gets a damaged second one. */
  private static void readDamagedPage(ChaosCluster cluster, NodeId standby, Path data)
      throws IOException {
    NodeId primary = cluster.findPrimary();
    var _ =
        cluster
            .server(primary)
            .executeSql("create table public.damaged as select 'intact' as word");
    var _ = cluster.server(primary).executeSql("checkpoint");
    String file =
        await()
            .atMost(RealCluster.SOON)
            .ignoreExceptions()
            .until(
                () ->
                    cluster
                        .server(standby)
                        .executeSql("select pg_relation_filepath('public.damaged')")
                        .strip(),
                path -> path.startsWith("base/"));
    byte[] page = Files.readAllBytes(cluster.plan().node(primary).dataDir().resolve(file));
    page[page.length - 2] ^= 1;
    Files.write(data.resolve(file), page, StandardOpenOption.APPEND);
    assertThatThrownBy(() -> cluster.server(standby).executeSql("table public.damaged"))
        .hasMessageContaining("invalid page");
  }

  private static void awaitReportOfDamage(ChaosCluster cluster, NodeId standby) {
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .untilAsserted(() -> {
          assertThat(ScrapedMetrics.of(cluster).agents())
              .filteredOn(page -> page.only("primacy_agent_checksum_failures") > 0)
              .hasSize(1);
          assertThat(String.join("\n", Run.of(cluster, "check").out()))
              .contains(
                  standby + ": has damaged pages", standby + " is promoted only as a last resort");
        });
  }
}
