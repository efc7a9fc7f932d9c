package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.TestPorts;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.Manager;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.peers.PeerManagers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills the disk under a real manager's data directory. Needs root. */
class ManagerDiskIT {

  @Test
  void anotherManagerNamesTheDiskAlsoAfterItsOwnerHasEnded(@TempDir Path disk, @TempDir Path other)
      throws Exception {
    ManagerSettings.Peer full = reservePeer("m1");
    ManagerSettings.Peer asking = reservePeer("m2");
    var settings = new ManagerSettings(asking.id(), other, List.of(full, asking), Optional.empty());
    String named = "m1: the data disk (%s) is full".formatted(disk);
    run("mount", "-t", "tmpfs", "-o", "size=100m", "none", disk.toString());
    try (PeerManagers peers = new PeerManagers(settings)) {
      try (var _ =
          Manager.start(
              new ManagerSettings(full.id(), disk, List.of(full), Optional.empty()), () -> {})) {
        assertThat(describeProblems(settings, peers)).doesNotContain("disk");
        run("fallocate", "-l", "80M", disk + "/logs");
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> describeProblems(settings, peers).contains(named));
      }
      assertThat(describeProblems(settings, peers)).contains(named, "m1 does not answer");
    } finally {
      run("umount", "--lazy", disk.toString());
    }
  }

  private static String describeProblems(ManagerSettings settings, PeerManagers peers) {
    StatusResponse status =
        StatusResponse.newBuilder()
            .addAllManagers(ManagerStatusMapper.buildStatusWithoutGroup(settings, "new", peers))
            .build();
    return Diagnostics.addTo(status, 0).getDiagnosticsList().stream()
        .filter(Diagnostics::isProblem)
        .map(Diagnostics::describe)
        .collect(Collectors.joining("\n"));
  }

  private static ManagerSettings.Peer reservePeer(String name) throws IOException {
    return new ManagerSettings.Peer(new ManagerId(name), reserve(), reserve(), reserve());
  }

  private static Address reserve() throws IOException {
    return new Address("127.0.0.1", TestPorts.reserve());
  }

  private static void run(String... command) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
  }
}
