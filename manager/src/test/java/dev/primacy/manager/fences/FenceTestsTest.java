package dev.primacy.manager.fences;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.FenceTest;
import dev.primacy.api.v1.TestFencesRequest;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.FenceCommand;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.tls.CertificateLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

  private static ManagerSettings buildSettings(Path program) {
    var command =
        new FenceCommand(program, new TreeMap<>(), Optional.empty(), FenceCommand.DEFAULT_TIMEOUT);
    return new ManagerSettings(
        SELF,
        Path.of("unused"),
        List.of(new ManagerSettings.Peer(SELF, UNUSED, UNUSED, UNUSED)),
        Optional.empty(),
        ManagerSettings.DEFAULT_ELECTION_TIMEOUT,
        "",
        Stream.of("orders", "shop", "wages")
            .map(name -> new ManagerSettings.Fence(new ClusterId(name), new NodeId("a"), command))
            .toList());
  }

  private static List<String> tested(String cluster, CertificateLimits limits) {
    var settings = buildSettings(Path.of("/bin/true"));
    try (PeerManagers peers = new PeerManagers(settings)) {
      return new FenceTests(settings, peers, System::nanoTime)
          .runOnAllManagers(cluster, limits).values().stream()
              .flatMap(List::stream)
              .map(FenceTest::getCluster)
              .toList();
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 300", "1, 30"})
  void repeatedChecksShareOneTestOfThePowerSwitch(
      int exitCode, int seconds, @TempDir Path directory) throws IOException {
    Path program =
        Files.writeString(
            directory.resolve("fence"), "#!/bin/sh\necho >>$0.calls\nexit " + exitCode);
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
    Path calls = directory.resolve("fence.calls");
    var request = TestFencesRequest.newBuilder().addClusters("shop").build();
    AtomicLong now = new AtomicLong();
    try (PeerManagers peers = new PeerManagers(buildSettings(program))) {
      FenceTests tests = new FenceTests(buildSettings(program), peers, now::get);
      await().until(() -> tests.runLocally(request).getTests(0).hasAgeSeconds());
      long once = Files.size(calls);

      now.set(TimeUnit.SECONDS.toNanos(seconds - 1));
      assertThat(tests.runLocally(request).getTests(0).getAgeSeconds()).isEqualTo(seconds - 1);
      assertThat(calls).hasSize(once);

      now.set(TimeUnit.SECONDS.toNanos(seconds));
      await().until(() -> tests.runLocally(request).getTests(0).getAgeSeconds() == 0);
      assertThat(calls).hasSize(2 * once);
    }
  }
}
