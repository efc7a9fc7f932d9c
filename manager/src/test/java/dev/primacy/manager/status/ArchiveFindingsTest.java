package dev.primacy.manager.status;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_FAILS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ArchiveFindingsTest {
  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  private final Map<NodeId, ServerDetails> details = new TreeMap<>();

  @Test
  void aNodeThatDoesNotArchiveIsAProblemOnlyIfAnotherOneDoes() {
    reports("a", "off");
    reports("b", "off");
    assertThat(shown("a") + shown("b")).isEmpty();
    reports("b", "always");
    assertThat(shown("a")).isEmpty();
    reports("b", "on");
    assertThat(shown("a")).contains("unlike on b, so nothing is archived now");
    reports("a", "on");
    reports("b", "off");
    assertThat(shown("b")).contains("archiving would stop after a failover");
  }

  @Test
  void anArchiveThatIsDownGetsOneLine() {
    reports("a", "on");
    reports("b", "on", SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE);
    assertThat(shown("b")).contains("NOT_READABLE");
    reports("a", "on", SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE);
    assertThat(shown("a") + shown("b")).containsOnlyOnce("NOT_READABLE");
    reports(
        "a", "on", SERVER_FINDING_KIND_ARCHIVE_NOT_READABLE, SERVER_FINDING_KIND_ARCHIVER_FAILS);
    assertThat(shown("a") + shown("b")).contains("FAILS").doesNotContain("NOT_READABLE");
  }

  @Test
  void aKnownCauseReplacesTheLineAboutTheFailingFile() {
    ServerDetails.Builder found = ServerDetails.newBuilder();
    found.getArchiverBuilder().setFailingFile("00000002.history");
    found
        .addFindingsBuilder()
        .setKind(SERVER_FINDING_KIND_ARCHIVER_FAILS)
        .setName("00000002.history");
    found.addFindingsBuilder().setName("00000002.history").setCause("another content");
    details.put(new NodeId("a"), found.build());

    assertThat(shown("a")).contains("another content").doesNotContain("FAILS");
  }

  @Test
  void theArchiverOfALostFormerPrimaryIsForgotten() {
    reports("b", "on", SERVER_FINDING_KIND_ARCHIVER_FAILS);
    cluster.silent("b", 60_000);
    assertThat(shown("b")).isEmpty();
  }

  private void reports(String node, String mode, ServerFindingKind... kinds) {
    ServerDetails.Builder found = ServerDetails.newBuilder();
    found.getArchiverBuilder().setMode(mode).setCommandSet(true).setActive(mode.equals("always"));
    List.of(kinds).forEach(kind -> found.addFindingsBuilder().setKind(kind));
    details.put(new NodeId(node), found.build());
  }

  private String shown(String node) {
    NodeStatus status =
        NodeStatusMapper.write(cluster.view(), new NodeId(node), Optional.empty(), details);
    return String.join(
        "",
        status.getDetails().getFindingsList().stream()
            .map(f -> f.getKind() + f.getCause() + "; " + f.getRemedy())
            .toList());
  }
}
