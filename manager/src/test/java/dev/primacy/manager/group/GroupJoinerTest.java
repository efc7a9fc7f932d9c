package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.TestPorts;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.rpc.ApiServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupJoinerTest {
  private static final ManagerId SELF = new ManagerId("m1");
  private static final int CLUSTERS = 300;

  @Test
  void aManagerServesOnlyAfterItHasReplayedItsLog(@TempDir Path directory) throws IOException {
    Address api = new Address("127.0.0.1", TestPorts.reserve());
    Address raft = new Address("127.0.0.1", TestPorts.reserve());
    var settings =
        new ManagerSettings(
            SELF,
            directory,
            List.of(new ManagerSettings.Peer(SELF, api, raft, api)),
            Optional.empty());
    long written;
    try (var log = GroupJoiner.bootstrapGroup(settings, List.of(1L)).log()) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> log.status().role() == LogStatus.Role.LEADER);
      for (int i = 0; i < CLUSTERS; i++) {
        var create = new Entry.Change.CreateCluster(new ClusterId("c" + i), Policy.QUORUM);
        var _ = log.submit(new Entry(create, 0)).toCompletableFuture().join();
      }
      written = log.published().index();
    }

    try (PeerManagers peers = new PeerManagers(settings);
        ApiServer server = new ApiServer(settings);
        var log =
            GroupJoiner.awaitMembership(
                    settings, peers, server, () -> fail("a manager is not ready before it listens"))
                .log()) {
      // Only a later entry records that an entry is committed.
      assertThat(log.published().index()).isGreaterThan(written - 10);
    }
  }
}
