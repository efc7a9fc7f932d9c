package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A follower's page, on a phone, says no more than the managers know. */
@Tag(RealCluster.SHARING)
class StatusPageIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private static final String TEXT = "document.body.innerText";
  private static final String CARD = "document.querySelector('.answer').innerText";
  private static final String RESTART_AGENT = "systemctl restart primacy-agent";
  private static final String GREEN_PARTS =
      """
      [...document.querySelectorAll('main *')].filter(each =>
        [getComputedStyle(each).color, getComputedStyle(each, '::before').backgroundColor].includes('rgb(20, 113, 60)')).length
      """;

  private static OtherProgram driver;
  private static Browser browser;

  private final ChaosCluster cluster = CLUSTER.cluster();
  private PlannedManager follower;
  private NodeId primary;

  @BeforeAll
  static void startBrowser() throws IOException, InterruptedException {
    driver = OtherProgram.start(CLUSTER.cluster(), "chromedriver");
    browser = Browser.on(driver);
  }

  @AfterAll
  static void stopBrowser() {
    driver.close();
  }

  @BeforeEach
  void openThePageOfAFollower() throws IOException, InterruptedException {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
    primary = cluster.findPrimary();
    StatusResponse status = cluster.await("a status", RealCluster.SOON, _ -> true);
    List<String> followers =
        status.getManagersList().stream()
            .filter(manager -> manager.getRole() == ManagerRole.MANAGER_ROLE_FOLLOWER)
            .map(ManagerStatus::getId)
            .toList();
    follower =
        cluster.plan().managers().stream()
            .filter(manager -> followers.contains(manager.id().name()))
            .findFirst()
            .orElseThrow();
    browser.open("http://" + follower.http());
    browser.awaitText("Writes work");
  }

  @Test
  void writesAreUnknownWhileNobodyTestsThem() throws Exception {
    List<NodeId> standbys =
        cluster.plan().nodes().stream()
            .map(PlannedNode::id)
            .filter(n -> !n.equals(primary))
            .toList();
    try (FrozenProcesses _ = cluster.freezeAgent(primary);
        FrozenProcesses _ = cluster.freezeServer(standbys.getFirst());
        FrozenProcesses _ = cluster.freezeServer(standbys.getLast())) {
      browser.awaitText("Writes unknown", "its agent last reported");
      assertThat(browser.evaluate("document.title")).contains("writes unknown");
      assertThat(String.join("\n", Run.of(cluster, "status").out()))
          .contains("writes unknown", "its agent last reported")
          .doesNotContain("writes work", "commits work");
    }
  }

  @Test
  void theLeadersProblemIsShownAndItsCommandCanBeCopied() throws Exception {
    try (FrozenProcesses _ = cluster.freezeAgent(primary)) {
      browser.awaitText("managers_wait", "Needs attention", RESTART_AGENT);

      // The age in the card changes with each poll. A slow machine can also change its remedy.
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() -> {
            var _ =
                browser.evaluate(
                    "getSelection().selectAllChildren(document.querySelector('.answer code'))");
            String before = browser.evaluate(CARD);
            await().atMost(RealCluster.SOON).until(() -> !browser.evaluate(CARD).equals(before));
            assertThat(browser.evaluate("getSelection().toString().trim()"))
                .isEqualTo('"' + RESTART_AGENT + '"');
          });
    }
  }

  @Test
  void nothingStaysGreenWithoutAnAnswerEvenInAHiddenTab() throws Exception {
    var _ = browser.evaluate("void Object.defineProperty(document, 'hidden', {value: true})");
    assertThat(browser.evaluate("(" + GREEN_PARTS + ")")).isNotEqualTo("0");

    try (FrozenProcesses _ = cluster.freezeManager(follower.id())) {
      browser.awaitText("has had no answer since", "Writes unknown");

      assertThat(browser.evaluate("document.title")).startsWith("\"Unknown");
      assertThat(browser.evaluate(TEXT)).doesNotContain("Writes work", "Ready for a failover");
      assertThat(browser.evaluate("(" + GREEN_PARTS + ")")).isEqualTo("0");
      var _ = browser.evaluate("scrollTo(0, document.body.scrollHeight)");
      assertOnFirstScreen("#silence");
    }
    browser.awaitText("Writes work");
  }

  @Test
  void aPrimaryThatDiesInAPauseIsRedAndItsOutageHasItsWholeLength() throws Exception {
    assertThat(Run.of(cluster, "pause").exit()).isZero();
    try {
      var _ = cluster.server(primary).kill();
      browser.awaitText("Writes fail", "during a pause");
      assertThat(
              browser.evaluate(
                  "document.querySelector('li[data-key=%s] > .card').className".formatted(primary)))
          .contains("bad");
    } finally {
      await().atMost(RealCluster.SOON).until(() -> Run.of(cluster, "resume").exit() == 0);
    }

    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(browser.evaluate("document.getElementById('latest').innerText"))
                .contains("during a pause", "writes stopped for", "no acknowledged commit lost"));
    assertOnFirstScreen("#latest");
    browser.awaitText("Writes stopped for");
  }

  @Test
  void aRestartIsNoFailover() throws Exception {
    assertThat(Run.of(cluster, "restart", "--in-place", "--node", primary.name(), "--yes").exit())
        .isZero();

    browser.awaitText("Epoch %d: restart, confirmed".formatted(CLUSTER.awaitSteady().getEpoch()));
  }

  @Test
  void anUnknownClusterInTheAddressGetsANotice() throws Exception {
    browser.open("http://" + follower.http() + "/?wages");

    browser.awaitText("no cluster is named 'wages'", "demo: ");
  }

  private static void assertOnFirstScreen(String selector)
      throws IOException, InterruptedException {
    String box = "document.querySelector('%s').getBoundingClientRect()".formatted(selector);
    assertThat(browser.evaluate("%1$s.top >= 0 && %1$s.bottom < 560".formatted(box)))
        .isEqualTo("true");
  }
}
