package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.output.Answers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CommandFactoryTest {

  @TempDir private Path home;
  private FakeOperators manager;
  private final Map<String, String> environment = new TreeMap<>();
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @BeforeEach
  void startManager() throws IOException {
    manager = FakeOperators.start();
    environment.put("PRIMACY_MANAGERS", manager.address());
    environment.put("PRIMACY_CLIENT_FILE", "none");
    environment.put("PRIMACY_PLAYGROUNDS", home.toString());
  }

  @AfterEach
  void stopManager() {
    manager.close();
  }

  private int run(String... arguments) {
    CommandContext shell = shell(out);
    shell.progress().hideWaits(); // otherwise the output would depend on the load of the machine
    return Main.run(arguments, shell);
  }

  private CommandContext shell(OutputStream to) {
    return CommandContext.of(
        new PrintStream(to, false, StandardCharsets.US_ASCII),
        new PrintStream(err, true, StandardCharsets.UTF_8),
        environment,
        false);
  }

  private String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  private String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  @Test
  void statusIsAskedOfTheLeaderWhereAnotherManagerTellsOfYesterday() throws IOException {
    try (FakeOperators restarted = FakeOperators.start()) {
      StatusResponse.Builder yesterday = Answers.status().toBuilder().setAnsweredBy("m1");
      yesterday.getClustersBuilder(0).setEpoch(1);
      yesterday.getManagersBuilder(1).setAddress(manager.address());
      restarted.reportStatus(yesterday.build());
      assertThat(run("status", "--managers", restarted.address())).isZero();
      assertThat(out()).startsWith("orders  writes work  epoch 2  needs attention");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"resume", "resume orders", "dsn", "topology orders"})
  void aCommandFindsAClusterThatTheFirstManagerDoesNotKnowYet(String command) throws IOException {
    try (FakeOperators behind = FakeOperators.start()) {
      behind.forgetCluster();
      String others = "127.0.0.1:" + freePort() + "," + manager.address();
      environment.put("PRIMACY_MANAGERS", behind.address() + "," + others);
      assertThat(run(command.split(" "))).as(this::err).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"resume, there is no cluster yet", "resume orders, no cluster is named 'orders'"})
  void aClusterThatNoManagerKnowsIsReportedAsMissing(String command, String message)
      throws IOException {
    manager.forgetCluster();
    environment.put("PRIMACY_MANAGERS", manager.address() + ",127.0.0.1:" + freePort());
    assertThat(run(command.split(" "))).isEqualTo(1);
    assertThat(err()).contains(message).hasLineCount(1);
  }

  @Test
  void statusIsWhatAnyManagerKnowsWhereTheLeaderDoesNotAnswer() {
    StatusResponse.Builder reported = Answers.status().toBuilder().setAnsweredBy("m1");
    reported.getManagersBuilder(1).setAddress("127.0.0.1:1");
    manager.reportStatus(reported.build());
    assertThat(run("status")).isZero();
    assertThat(out()).startsWith("orders  writes work  epoch 2  needs attention");
  }

  @Test
  void statusPrintsDataOnStandardOutputAndNothingElse() {
    assertThat(run("status")).isZero();
    assertThat(out())
        .startsWith("orders  writes work  epoch 2  needs attention  primary n2\n")
        .isASCII();
    assertThat(err()).isEmpty();
  }

  @Test
  void checkGivesScriptsTheCodesAndTheSameExitCode() {
    assertThat(run("check", "--quiet", "--wait", "0", "--output", "json")).isOne();
    assertThat(out())
        .contains("\"passed\": false", "\"code\": \"node_error\"", "\"nodes\": [\"n3\"]")
        .doesNotContain("SEVERITY_OK");
  }

  @Test
  void statusInspectsOnlyBeforeItSaysSteady() {
    assertThat(run("status")).isZero();
    assertThat(manager.lastRequest()).doesNotContain("inspect");
    manager.reportStatus(Answers.withManager(Answers.cluster().toBuilder().removeNodes(2).build()));
    assertThat(run("status")).isZero();
    assertThat(out()).contains("steady");
    assertThat(manager.lastRequest()).contains("inspect: true");
  }

  @Test
  void jsonIsTheStandardMappingWithTheFieldNamesOfTheContract() {
    assertThat(run("status", "orders", "--output", "json")).isZero();
    assertThat(out())
        .contains("\"name\": \"orders\"", "\"epoch\": \"2\"", "\"role\": \"ROLE_PRIMARY\"")
        .contains(
            "\"state\": \"NODE_STATE_RUNNING\"", "\"lag_bytes\": \"2097152\"", "\"required\": 1")
        .contains("\"role\": \"MANAGER_ROLE_LEADER\"", "\"sync_standby\": false")
        .doesNotContain("copied_bytes");
    assertThat(manager.lastRequest()).isEqualTo("cluster: \"orders\"");
  }

  @Test
  void yamlKeepsSmallNumbersWhole() {
    assertThat(run("status", "orders", "-o", "yaml")).isZero();
    assertThat(out()).contains(" required: 1\n");
  }

  @Test
  void yamlIsTheSameTree() {
    assertThat(run("topology", "-o", "YAML")).isZero();
    assertThat(out())
        .startsWith("---\nclusters:\n- cluster: orders\n  epoch: '2'\n")
        .contains("  primary:\n    node: n2\n");
  }

  @Test
  void explainAndHistoryFindTheOnlyClusterThemselves() {
    assertThat(run("explain", "2")).isZero();
    assertThat(out()).startsWith("orders, epoch 2: n2 became primary");
    assertThat(manager.lastRequest()).isEqualTo("cluster: \"orders\" operation: 2");
    assertThat(run("history")).isZero();
    assertThat(out()).contains("n1 crashed");
  }

  @Test
  void anOperationThatNobodyRemembersIsSaidToBeUnknown() {
    assertThat(run("explain", Long.toString(FakeOperators.NO_LONGER_RECORDED))).isEqualTo(1);
    assertThat(out()).isEmpty();
    assertThat(err())
        .isEqualTo(
            "primacy: the managers have no operation 1 of orders; to list all: primacy history"
                + " orders\n");
  }

  @Test
  void dsnReachesThePrimaryWhoeverItIs() {
    assertThat(run("dsn")).isZero();
    assertThat(out())
        .isEqualTo(
            "host=n2.example,n1.example,n3.example port=5432,5432,5432"
                + " target_session_attrs=primary connect_timeout=2"
                + " keepalives_idle=3 keepalives_interval=2 keepalives_count=3"
                + " tcp_user_timeout=9000\n");
  }

  @Test
  void resumeSaysHowManyFailoversWereCountedAndMayBeRepeated() {
    assertThat(run("resume", "orders")).isZero();
    assertThat(manager.lastRequest()).isEqualTo("cluster: \"orders\"");
    assertThat(run("resume", "--yes")).isZero();
    assertThat(out())
        .isEqualTo(
            """
            orders: failovers are not delayed; their count was reset from 5 to 0
            orders: not paused, and failovers are not delayed; nothing was done
            """);
  }

  @Test
  void reinitReplacesAStandbysDataAndMayBeRepeated() {
    assertThat(run("reinit", "n3", "--yes", "--wait", "0")).isZero();
    assertThat(manager.lastRequest()).isEqualTo("cluster: \"orders\" node: \"n3\"");
    assertThat(run("reinit", "orders", "n3", "--yes", "--wait", "0")).isZero();
    assertThat(out())
        .isEqualTo(
            """
            n3: its data will be replaced by a copy; to see the progress: primacy status
            n3: its data are already being replaced; to see the progress: primacy status
            """);
  }

  @Test
  void reinitWithoutConsentDoesNothing() {
    assertThat(run("reinit", "n3")).isEqualTo(2);
    assertThat(err()).contains("needs --yes");
  }

  @Test
  void anotherManagerIsAskedWhereOneDoesNotAnswer() throws IOException {
    environment.put("PRIMACY_MANAGERS", "127.0.0.1:" + freePort() + ", " + manager.address());
    assertThat(run("status")).isZero();
  }

  @Test
  void theOptionBeatsTheVariable() {
    environment.put("PRIMACY_MANAGERS", "127.0.0.1:1");
    assertThat(run("status", "--managers", manager.address())).isZero();
  }

  @Test
  void aHostNameThatCannotBeResolvedIsGivenAsTheReason() {
    String unknown = "a".repeat(64) + ":7400"; // too long for DNS, so no name server is asked
    assertThat(run("status", "--managers", unknown)).isEqualTo(3);
    assertThat(err()).contains(unknown + " (unknown host name)");
  }

  @Test
  void whereNoManagerAnswersItSaysWhichWereTried() throws IOException {
    String nobody = "127.0.0.1:" + freePort();
    assertThat(run("status", "--managers", nobody)).isEqualTo(3);
    assertThat(err())
        .startsWith("primacy: no manager answers: " + nobody)
        .contains("--managers")
        .hasLineCount(1);
    assertThat(out()).isEmpty();
  }

  @Test
  void whereNoManagerIsNamedItSaysHow() {
    environment.remove("PRIMACY_MANAGERS");
    assertThat(run("status")).isEqualTo(3);
    assertThat(err()).contains("PRIMACY_MANAGERS").contains("primacy playground");
  }

  @Test
  void aRefusalIsOneSentence() {
    manager.refuse(Refusal.Reason.UNKNOWN_CLUSTER, "no cluster 'x' here");
    assertThat(run("status", "x")).isEqualTo(1);
    assertThat(err()).isEqualTo("primacy: no cluster 'x' here\n");
  }

  @Test
  void withoutALeaderItAsksAgainUntilTheTimeIsOver() {
    manager.refuse(Refusal.Reason.NO_LEADER, "no manager leads now");
    long began = System.nanoTime();
    assertThat(run("cluster", "create", "x", "--timeout", "1")).isEqualTo(1);
    assertThat(System.nanoTime() - began).isGreaterThan(500_000_000L);
    assertThat(err()).isEqualTo("primacy: no manager leads now\n");
  }

  @Test
  void aQuestionThatIsNotAnsweredGoesToAnotherManager() throws IOException {
    manager.fallSilent();
    try (FakeOperators other = FakeOperators.start()) {
      String both = manager.address() + "," + other.address();
      assertThat(run("status", "--managers", both)).isZero();
    }
  }

  @Test
  void aRequestThatMayHaveBeenHeardIsNotGivenTwice() throws IOException {
    manager.fallSilent();
    try (FakeOperators other = FakeOperators.start()) {
      String both = manager.address() + "," + other.address();
      assertThat(run("cluster", "create", "x", "--managers", both, "--timeout", "1")).isEqualTo(4);
      assertThat(other.lastRequest()).isEmpty();
      assertThat(err()).contains("did not answer in time").hasLineCount(1);
    }
  }

  @Test
  void aRequestThatNobodyHeardGoesToAnotherManager() throws IOException {
    environment.put("PRIMACY_MANAGERS", "127.0.0.1:" + freePort() + "," + manager.address());
    assertThat(run("cluster", "create", "x")).isZero();
  }

  @Test
  void anOutcomeThatNobodyKnowsIsNoFailure() {
    manager.refuse(Refusal.Reason.OUTCOME_UNKNOWN, "it may be created, or not");
    assertThat(run("cluster", "create", "x")).isEqualTo(4);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          sttus                         | did you mean 'status'?
          status --outptu json          | '--output'
          status --output xml           | xml
          status --managers nowhere     | 'nowhere' is not an address; write HOST:PORT
          status --timeout 0            | --timeout must be 1 or more seconds
          cluster create Orders         | 'Orders' is not a valid cluster name
          cluster                       | primacy cluster create NAME
          explain orders two            | 'two'
          playground --nodes 0          | --nodes takes a number from 1 to 9
          """)
  void aMisuseIsUsageAndSaysWhatWasMeant(String line, String said) {
    assertThat(run(line.split(" ", -1))).isEqualTo(2);
    assertThat(err()).startsWith("primacy: ").contains(said).doesNotContain("\tat ");
    assertThat(out()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"manager", "agent"})
  void aBadConfigurationIsReportedWholeAndNothingStarts(String role) {
    String file = home.resolve("no.yaml").toString();
    assertThat(run(role, "--config", file)).isEqualTo(78);
    assertThat(err().lines().toList())
        .containsExactly(
            file + ": does not exist; create it, or give another one with --config",
            "primacy: the configuration has a problem (see above); nothing was started");
  }

  @Test
  void aPlaygroundWithoutPostgresqlSaysWhatIsMissing() {
    assertThat(run("playground", "--bin-dir", home.toString())).isEqualTo(78);
    assertThat(err()).contains("lacks some of PostgreSQL's binaries");
  }

  @Test
  void versionAndHelpAndCompletion() {
    assertThat(run("version")).isZero();
    assertThat(out()).matches("primacy \\d[^ $]* \\(Java .*\\)\n");
    assertThat(run("--help")).isZero();
    assertThat(out()).contains("playground", "Exit codes:", "78");
    assertThat(run("completion")).isZero();
    assertThat(out()).contains("complete -F", "playground");
  }

  @Test
  void aFullDiskIsNoSuccess() {
    OutputStream full =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw new IOException("no space left");
          }
        };
    assertThat(Main.run(new String[] {"version"}, shell(full))).isEqualTo(1);
  }

  @Test
  void coloursAreForTerminalsThatWantThem() {
    List<Map<String, String>> without =
        Arrays.asList(Map.of("TERM", "dumb"), Map.of(), Map.of("TERM", "xterm", "NO_COLOR", "1"));
    PrintStream stream = new PrintStream(out, true, StandardCharsets.UTF_8);
    assertThat(without).noneMatch(e -> CommandContext.of(stream, stream, e, true).hasColours());
    Map<String, String> xterm = Map.of("TERM", "xterm");
    assertThat(CommandContext.of(stream, stream, xterm, true).hasColours()).isTrue();
    assertThat(CommandContext.of(stream, stream, xterm, false).hasColours()).isFalse();
    assertThat(CommandContext.of(stream, stream, xterm, true).hasUnicode()).isTrue();
    assertThat(shell(out).hasUnicode()).isFalse();
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  @Test
  void aSlowManagerIsWaitedForAndNotCalledStopped() {
    manager.answerAfterMillis(2100);

    assertThat(run("cluster", "create", "x")).as("an order").isZero();
    assertThat(run("history", "orders")).as("a question").isZero();
    assertThat(run("history", "orders", "--timeout", "1")).isEqualTo(3);
    assertThat(err()).contains("--timeout 4").doesNotContain("start the managers");
  }
}
