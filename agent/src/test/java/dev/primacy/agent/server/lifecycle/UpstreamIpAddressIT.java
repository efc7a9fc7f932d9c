package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.given.Policies;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.monitor.HostNames;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests a standby whose upstream has a name that only the agent can look up. */
@ExtendWith(OrdinaryUser.class)
class UpstreamIpAddressIT {
  private volatile String ip = "127.0.0.2";

  @Test
  void theReceiverLooksUpNoNameAndStillFollowsItToANewAddress() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer primary = cluster.primary("a");
      TestServer standby = cluster.detached("b");
      standby.local.close();
      standby.local =
          new LocalPostgres(
              standby.config, () -> {}, true, _ -> {}, new HostNames(_ -> Optional.of(ip)));
      standby.manage();
      ObservedServer.Upstream upstream =
          new ObservedServer.Upstream("a.invalid:" + primary.config.listen().port(), "b_11");

      standby.does(new LocalEffect.Attach(upstream, 11, Lineage.FIRST));
      assertThat(standby.sql("show primary_conninfo")).contains("hostaddr='127.0.0.2'");
      ip = "127.0.0.1";

      TestCluster.await()
          .until(() ->
              standby.standby().receiving() && primary.primary().findWalsender("b_11").isPresent());
      assertThat(standby.standby().upstream()).contains(upstream);
    }
  }

  @Test
  void aRunningStreamGetsTheTimeoutOfALongerFailoverDelay() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer primary = cluster.primary("a");
      TestServer standby = cluster.standby("b", primary, 11);
      assertThat(standby.sql("show primary_conninfo")).contains("tcp_user_timeout='10000'");

      standby.restartAgent(
          standby.config.withClusterConfiguration(
              new ClusterConfiguration(
                  2, Policies.delayed(1, 30), standby.config.cluster().postgres())));
      standby.local.setNodes(Map.of("b", standby.address()));

      String limits =
          "select count(*) from pg_stat_wal_receiver where status = 'streaming' and conninfo like '%tcp_user_timeout=60000%'";
      TestCluster.await()
          .until(() -> standby.standby().receiving() && standby.sql(limits).equals("1"));
    }
  }

  @Test
  void aStandbyFindsANewUpstreamAfterTheNameServerHasDied() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer primary = cluster.primary("a");
      TestServer standby = cluster.detached("b");
      AtomicBoolean isDead = new AtomicBoolean();
      standby.local.close();
      // The name server dies with its first answer.
      HostNames names =
          new HostNames(_ -> Optional.of("127.0.0.1").filter(_ -> !isDead.getAndSet(true)));
      standby.local = new LocalPostgres(standby.config, () -> {}, true, _ -> {}, names);
      standby.manage();
      String address = "a.invalid:" + primary.config.listen().port();
      standby.local.setNodes(Map.of("a", address));
      TestCluster.await().untilTrue(isDead);

      standby.does(
          new LocalEffect.Attach(new ObservedServer.Upstream(address, "b_11"), 11, Lineage.FIRST));
      TestCluster.await().until(() -> primary.primary().findWalsender("b_11").isPresent());
    }
  }
}
