package dev.primacy.manager.revocation;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Revocation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.RevokedCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RevocationTest {

  private static final String PRIMARY = "agent orders/a";

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  private static CertificateStatus running(String holder, String... serials) {
    return CertificateStatus.newBuilder().setHolder(holder).addAllSerials(List.of(serials)).build();
  }

  private Optional<String> obstacle(String holder, CertificateStatus... running) {
    return RevocationCheck.findObstacleForAgent(
        CertificateId.parse(holder + " 01"), cluster.view(), List.of(running));
  }

  @Test
  void aPrimaryKeepsItsCertificateUntilItsAgentHasStartedWithAnother() {
    assertThat(obstacle(PRIMARY, running(PRIMARY, "01"))).isPresent();
    assertThat(obstacle(PRIMARY, running(PRIMARY, "01", "02")))
        .as("renewed, but still connected")
        .isPresent();
    assertThat(obstacle(PRIMARY, running("agent orders/b", "02")))
        .as("just restarting")
        .isPresent();
    assertThat(obstacle(PRIMARY, running(PRIMARY, "01"), running(PRIMARY, "02")))
        .as("beside a thief")
        .isEmpty();
  }

  @Test
  void aStandbyOrAFailedPrimaryIsNotProtected() {
    assertThat(obstacle("agent orders/b", running("agent orders/b", "01"))).isEmpty();
    cluster.given(view -> view.judged(Verdict.UNREACHABLE));
    assertThat(obstacle(PRIMARY)).isEmpty();
  }

  @Test
  void aChangeOfPrimaryKeepsEveryAgentThatStillReports() {
    cluster.begin().silent("c", 60_000);
    assertThat(obstacle(PRIMARY, running(PRIMARY, "01"))).isPresent();
    assertThat(obstacle("agent orders/b", running("agent orders/b", "01"))).isPresent();
    assertThat(obstacle("agent orders/b", running("agent orders/b", "02"))).isEmpty();
    assertThat(obstacle("agent orders/c")).isEmpty();
  }

  @Test
  void aPauseIsTheWayOutIfAThiefHasThePrimarysHost() {
    cluster.paused();
    assertThat(obstacle(PRIMARY, running(PRIMARY, "01"))).isEmpty();
  }

  @Test
  void aMemberOfTheGroupKeepsItsCertificateUntilItHasStartedWithAnother() {
    CertificateId old = CertificateId.parse("manager m1 01");
    List<String> members = List.of("m1", "m2");
    assertThat(RevocationCheck.findObstacleForManager(old, members, List.of())).isPresent();
    assertThat(
            RevocationCheck.findObstacleForManager(
                old, members, List.of(running("manager m1", "01", "02"))))
        .isPresent();
    assertThat(
            RevocationCheck.findObstacleForManager(
                old, members, List.of(running("manager m1", "02"))))
        .isEmpty();
    assertThat(RevocationCheck.findObstacleForManager(old, List.of("m2"), List.of())).isEmpty();
  }

  @Test
  void aRestartedManagerKnowsARevocationBeforeItHasALog(@TempDir Path data) throws IOException {
    CertificateId stolen = CertificateId.parse("operator ada 01");
    Entry entry =
        new Entry(
            new Entry.Change.RevokeCertificate(new Revocation(stolen.toString(), 1, "bob")), 1);
    AllClusters state = AllClusters.NONE.apply(entry, 1).states();
    assertThat(state.apply(entry, 2).states()).isEqualTo(state);
    RevokedCertificates running = new RevokedCertificates();
    RevocationFile.load(data, running).onApplied(state, 1, 1);
    assertThat(running.all()).containsExactly(stolen);

    Path file = data.resolve("revoked-certificates");
    await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(file));
    RevokedCertificates restarted = new RevokedCertificates();
    var _ = RevocationFile.load(data, restarted);
    assertThat(restarted.all()).containsExactly(stolen);

    Files.writeString(file, "damaged");
    assertThatThrownBy(() -> RevocationFile.load(data, restarted))
        .hasMessageContaining("Delete the file");
  }
}
