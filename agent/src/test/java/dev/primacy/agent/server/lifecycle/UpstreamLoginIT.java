package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.server.settings.CatalogReconcilerIT;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that a standby which could not connect again says so, even while it still streams. */
@ExtendWith(OrdinaryUser.class)
class UpstreamLoginIT {

  @Test
  void aStandbyWithAWrongPasswordSaysSoUntilItHasTheRightOne() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer primary = cluster.primary("a");
      TestServer standby = cluster.standby("b", primary, 11);
      assertThat(standby.facts().describeTrouble()).isEmpty();
      LocalServerSettings wrong = CatalogReconcilerIT.withPasswordFile(standby, "mistyped");
      standby.restartAgent(wrong);
      String file = wrong.replication().passwordFile().toString();
      TestCluster.await()
          .until(() -> standby.facts().describeTrouble().filter(t -> t.contains(file)).isPresent());
      assertThat(((ObservedServer.Standby) standby.facts().server()).receiving()).isTrue();
      DurableFiles.write(wrong.replication().passwordFile(), "pass:replication");
      TestCluster.await().until(() -> standby.facts().describeTrouble().isEmpty());
    }
  }
}
