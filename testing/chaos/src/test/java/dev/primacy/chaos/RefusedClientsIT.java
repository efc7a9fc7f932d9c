package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a primary whose open sessions work, while no new client gets in. */
@Tag(RealCluster.SHARING)
class RefusedClientsIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosWriter writer;
  private NodeId old;
  private int postmaster;

  @BeforeEach
  void startWriter() throws Exception {
    writer = CLUSTER.startWriter();
    old = CLUSTER.primary();
    // An earlier test may have left the primary busy, or have used the one move in ten minutes.
    CLUSTER.cluster().server(old).executeSql("checkpoint");
    CLUSTER.cluster().resumeFailovers();
    postmaster =
        Postmaster.of(CLUSTER.cluster().plan().directory().resolve(old.name()).resolve("data"))
            .orElseThrow()
            .pid();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  void aPrimaryThatCannotForkIsReplacedAlthoughItsAgentRestarts() throws IOException {
    runAsServer("prlimit --nproc=1: --pid " + postmaster);
    awaitFailedCheck("could not fork new process");
    CLUSTER.cluster().killAgent(old);
    CLUSTER.cluster().startAgent(old);

    var _ =
        CLUSTER
            .cluster()
            .await(
                "another primary",
                RealCluster.RECOVERY_TIMEOUT,
                s -> !s.getClusters(0).getPrimary().equals(old.name()));

    assertThat(String.join(" ", Run.of(CLUSTER.cluster(), "explain").out()))
        .contains("refuses clients", "could not fork");
    assertThat(CLUSTER.operation().getPlanned().hasFault()).as("a switchover").isTrue();
  }

  /** With RemoveIPC=yes, systemd does that when the user's last session ends. */
  @Test
  void aSwitchoverLetsClientsInAgainAfterSharedMemoryWasRemoved() throws IOException {
    runAsServer(
        "for p in %1$d $(pgrep -P %1$d); do grep -o '/dev/shm/PostgreSQL[.0-9]*' /proc/$p/maps; done | xargs rm -f"
            .formatted(postmaster));
    awaitFailedCheck("could not open shared memory segment");
    Path log = CLUSTER.cluster().plan().node(old).stateDir().resolve("postgresql.log");
    int logged = DurableFiles.read(log).orElseThrow().length();

    Run switchover = Run.of(CLUSTER.cluster(), "switchover", "--yes");

    NodeId primary = new NodeId(CLUSTER.awaitSteady().getPrimary());
    if (primary.equals(old)) {
      // The checkpointer may miss a segment after its shutdown checkpoint. PostgreSQL then kills
      // the WAL senders, perhaps before they have sent that record, and the old primary restarts.
      assertThat(DurableFiles.read(log).orElseThrow().substring(logged))
          .containsPattern("checkpointer process .* exited with exit code 1");
      assertThat(String.join(" ", switchover.out())).contains("did not receive all");
    } else {
      assertThat(switchover.exit()).as("%s", switchover).isZero();
    }
    assertThat(CLUSTER.cluster().server(primary).executeSql("select 1")).isEqualTo("1");
  }

  private static void awaitFailedCheck(String error) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> {
          Run check = Run.of(CLUSTER.cluster(), "check");
          assertThat(String.join(" ", check.out())).contains(error).doesNotContain("commits work");
          assertThat(check.exit()).isOne();
        });
  }

  private void runAsServer(String script) throws IOException {
    String user = Files.getOwner(Path.of("/proc/" + postmaster)).getName();
    assertThat(
            ProgramRunner.run(
                    List.of("runuser", "-u", user, "--", "sh", "-c", script), "", RealCluster.SOON)
                .failure())
        .isEmpty();
  }
}
