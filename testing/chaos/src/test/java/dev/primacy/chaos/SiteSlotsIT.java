package dev.primacy.chaos;

import static dev.primacy.chaos.RealSites.file;
import static dev.primacy.chaos.RealSites.formatHosts;
import static dev.primacy.chaos.RealSites.formatMove;
import static dev.primacy.chaos.RealSites.manager;
import static dev.primacy.chaos.RealSites.requireSuccess;
import static dev.primacy.chaos.RealSites.run;
import static dev.primacy.chaos.RealSites.startAgents;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPostgres;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Follows a logical failover slot through both ways in which the writes change the site. */
@Tag("nightly") // SecondSiteGuideIT moves the writes, and ChangeDataCaptureIT follows a slot
class SiteSlotsIT {
  private static final String SLOTS =
      "select count(*) from pg_replication_slots where slot_name = 'cdc' and not temporary";

  @RegisterExtension final RealSites sites = new RealSites();

  @Test
  void aMoveKeepsTheSlotAndAPromotionDropsItLoudly() throws IOException {
    sites.prepare(TestPostgres.withFailoverSlots(), false);
    ChaosCluster berlin = sites.first();
    ChaosCluster paris = sites.second();
    sites.start(Map.of("parameters.wal_level", "logical"));
    queryPrimary(
        berlin,
        "select pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
    Path settings =
        Files.writeString(file(paris, "demo.yaml"), requireSuccess(berlin, "config show"));
    requireSuccess(
        paris,
        "cluster create demo --file %s source.hosts=%s".formatted(settings, formatHosts(berlin)));
    startAgents(paris);
    awaitCopy(berlin, paris);

    requireSuccess(berlin, formatMove(berlin, paris));
    sites.awaitWritable(paris);
    assertThat(queryPrimary(paris, SLOTS)).as("after a move").isEqualTo("1");

    awaitCopy(paris, berlin);
    paris.killManager(manager(paris));
    paris.plan().nodes().forEach(node -> paris.killHost(node.id()));
    assertThat(requireSuccess(berlin, "site promote --force --yes"))
        .contains("may have seen lost commits: cdc");
    assertThat(queryPrimary(berlin, SLOTS)).as("after a promotion").isEqualTo("0");

    await()
        .atMost(RealCluster.SOON)
        .until(() -> run(berlin, "check --quiet").out().toString().contains("--slot 'cdc'"));
    requireSuccess(berlin, "dismiss --slot cdc");
    assertThat(run(berlin, "check").out().toString()).doesNotContain("cdc");
  }

  /** A copy lasts only once the consumer has passed the point at which it was made. */
  private void awaitCopy(ChaosCluster source, ChaosCluster follower) {
    NodeId leader = sites.awaitFollowing(follower);
    await()
        .atMost(RealCluster.SOON)
        .until(() -> {
          queryPrimary(source, "select pg_log_standby_snapshot()");
          queryPrimary(source, "select pg_replication_slot_advance('cdc', pg_current_wal_lsn())");
          return follower.server(leader).executeSql(SLOTS + " and synced").equals("1");
        });
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .until(
            () -> run(follower, "site promote --force --dry-run").out().toString().contains("cdc"));
  }

  private static String queryPrimary(ChaosCluster site, String sql) {
    return site.server(site.findPrimary()).executeSql(sql);
  }
}
