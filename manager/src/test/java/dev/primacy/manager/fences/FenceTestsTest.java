package dev.primacy.manager.fences;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.FenceTest;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.FenceCommand;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.tls.CertificateLimits;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class FenceTestsTest {

  private static final ManagerId SELF = new ManagerId("m1");
  private static final Address UNUSED = new Address("127.0.0.1", 1);

  @Test
  void anOwnerRunsOnlyTheCommandsOfItsClusters() {
    var owner = new CertificateLimits(List.of("orders", "shop"), true);
    assertThat(tested("", owner)).containsExactly("orders", "shop");
    assertThat(tested("shop", owner)).containsExactly("shop");
    assertThat(tested("", CertificateLimits.NONE)).containsExactly("orders", "shop", "wages");
  }

  private static List<String> tested(String cluster, CertificateLimits limits) {
    var command =
        new FenceCommand(
            Path.of("/bin/true"), new TreeMap<>(), Optional.empty(), FenceCommand.DEFAULT_TIMEOUT);
    var settings =
        new ManagerSettings(
            SELF,
            Path.of("unused"),
            List.of(new ManagerSettings.Peer(SELF, UNUSED, UNUSED, UNUSED)),
            Optional.empty(),
            ManagerSettings.DEFAULT_ELECTION_TIMEOUT,
            "",
            Stream.of("orders", "shop", "wages")
                .map(name ->
                    new ManagerSettings.Fence(new ClusterId(name), new NodeId("a"), command))
                .toList());
    try (PeerManagers peers = new PeerManagers(settings)) {
      return new FenceTests(settings, peers)
          .runOnAllManagers(cluster, limits).values().stream()
              .flatMap(List::stream)
              .map(FenceTest::getCluster)
              .toList();
    }
  }
}
