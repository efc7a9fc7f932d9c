package dev.primacy.simulation.transcript;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.Policy;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.units.Amounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads the logs of played faults. With {@code -Dapprove=true}, the guide gets the new transcript.
 */
final class LogTranscriptTest {

  private static final Path GUIDE = Path.of("../../docs/guides/logs.md");
  private static final String BEGIN = "LogTranscriptTest -->\n```text\n";

  private final ScenarioCluster cluster =
      new ScenarioCluster(List.of("pg1", "pg2", "pg3"), Policy.QUORUM);

  @BeforeEach
  void startCluster() {
    assertThat(cluster.runUntil(_ -> cluster.isHealthy())).isTrue();
    cluster.run(100);
    assertThat(cluster.journal()).isNotEmpty().noneMatch(logged -> logged.line().isWarning());
  }

  @Test
  void theGuideShowsTheLogOfAFailover() throws IOException {
    cluster.node("pg1").cutOff();
    cluster.run(20_000);
    cluster.node("pg1").comeBack();
    cluster.run(20_000);
    String played =
        cluster.journal().stream()
            .filter(logged -> logged.by().endsWith("2"))
            .map(logged ->
                String.format(
                    Locale.ROOT,
                    "03:00:%06.3f %-7s %s orders: %s\n",
                    logged.at().nanos() / 1e9,
                    logged.by().equals("m2") ? "manager" : "agent",
                    logged.line().isWarning() ? "WARN" : "INFO",
                    logged.line().text()))
            .collect(Collectors.joining());
    String guide = Files.readString(GUIDE);
    int begin = guide.indexOf(BEGIN) + BEGIN.length();
    int end = guide.indexOf("```", begin);
    if (Boolean.getBoolean("approve")) {
      Files.writeString(GUIDE, guide.substring(0, begin) + played + guide.substring(end));
    } else {
      assertThat(played).isEqualTo(guide.substring(begin, end));
    }
  }

  @Test
  void aSwitchoverIsNoWarning() {
    cluster.switchTo("pg2");
    cluster.run(10_000);
    assertThat(cluster.journal())
        .extracting(ScenarioCluster.Logged::line)
        .noneMatch(LogLine::isWarning)
        .anyMatch(line -> line.text().startsWith("pg2 is now primary (epoch 2); writes stopped"));
  }

  @Test
  void theTimeInWhichOnlyTheAgentWasSilentIsNoPartOfTheGap() {
    cluster.node("pg1").fallSilent();
    cluster.run(30_000);
    assertThat(warnings()).singleElement().asString().endsWith("but its PostgreSQL answers");
    cluster.node("pg1").crash();
    cluster.run(10_000);
    assertThat(warnings())
        .anyMatch(line -> line.matches(".*writes stopped for (\\d+ ms|\\d\\.\\d s)"));
  }

  @Test
  void aLongOutageIsToldOnceAndCountedInFull() {
    cluster.node("pg3").cutOff();
    cluster.node("pg1").cutOff();
    cluster.run(30_000);
    assertThat(warnings()).filteredOn(line -> line.contains("no working primary")).hasSize(1);
    cluster.node("pg3").comeBack();
    cluster.run(10_000);
    assertThat(warnings()).anyMatch(line -> line.matches(".*writes stopped for 3\\d\\.\\d s"));
  }

  @Test
  void commitsThatHungForLackOfStandbysAreMeasured() {
    cluster.run(3_000);
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).cutOff());
    cluster.run(20_000);
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).comeBack());
    cluster.run(10_000);
    assertThat(warnings())
        .filteredOn(line -> line.contains("writes stopped"))
        .singleElement()
        .asString()
        .matches(
            "writes stopped for 2[0-2]\\.\\d s, and work again: too few standbys acknowledged commits");
  }

  @Test
  void theHistoryHasTheLengthThatTheLogStates() {
    cluster.node("pg1").cutOff();
    cluster.run(20_000);

    Outage outage = findOnlyOutage();
    assertThat(outage.cause()).isEqualTo("failover to pg2 (pg1 unreachable)");
    assertThat(warnings())
        .contains(
            "pg2 is now primary (epoch 2); writes stopped for "
                + Amounts.formatMillis(outage.length().orElseThrow().toMillis()));
  }

  @Test
  void aSwitchoverIsAPeriodWithoutWrites() {
    cluster.switchTo("pg2");
    cluster.run(10_000);
    assertThat(findOnlyOutage().cause()).isEqualTo("switchover to pg2 by an operator");
  }

  @Test
  void aPrimaryThatIsAwayDuringAPauseIsAnOutageWhileItLasts() {
    cluster.pause();
    cluster.run(3_000);
    cluster.node("pg1").cutOff();
    cluster.run(10_000);
    assertThat(findOnlyOutage().isOngoing()).isTrue();

    cluster.node("pg1").comeBack();
    cluster.run(5_000);
    assertThat(findOnlyOutage().cause()).isEqualTo("pg1 unreachable during a pause");
    assertThat(findOnlyOutage().length().orElseThrow().toMillis()).isBetween(10_000L, 11_500L);
  }

  @Test
  void aManagerThatStartsDuringAnOutageDoesNotGuessItsLength() {
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).cutOff());
    cluster.run(20_000);
    cluster.forgetEvents("m2");
    cluster.run(20_000);
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).comeBack());
    cluster.run(10_000);

    assertThat(findOnlyOutage().isOngoing()).isFalse();
    assertThat(findOnlyOutage().length()).isEmpty();
  }

  @Test
  void aManagerThatCannotDateAnOutageSaysSo() {
    cluster.pause();
    cluster.node("pg1").cutOff();
    cluster.run(20_000);
    cluster.forgetEvents("m2");
    cluster.run(5_000);

    assertThat(findOnlyOutage().cause()).endsWith("(it may have begun earlier)");
  }

  @Test
  void aSilentAgentIsNoOutage() {
    cluster.node("pg1").fallSilent();
    cluster.run(30_000);
    cluster.node("pg1").comeBack();
    cluster.run(5_000);
    assertThat(cluster.listOutages("m2")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4000})
  void commitsThatHungBehindASilentAgentAreAnOutageWithABound(int agentReturnsEarlierMillis) {
    cluster.run(3_000);
    cluster.node("pg1").fallSilent();
    cluster.run(10_000);
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).host.freeze());
    cluster.run(20_000 - agentReturnsEarlierMillis);
    assertThat(findOnlyOutage().isOngoing()).isTrue();
    cluster.node("pg1").comeBack();
    cluster.run(agentReturnsEarlierMillis);
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).host.thaw());
    cluster.run(10_000);

    Outage outage = findOnlyOutage();
    assertThat(outage.cause()).isEqualTo("too few standbys streamed, and pg1 gave no report");
    assertThat(outage.length()).isEmpty();
    assertThat(outage.endedAtMillis() - outage.beganAtMillis()).isBetween(20_000L, 22_000L);
  }

  @Test
  void aSilentAgentIsNoOutageWhileEnoughStandbysMayStream() {
    cluster.node("pg1").fallSilent();
    cluster.node("pg2").host.freeze();
    cluster.run(10_000);
    cluster.node("pg3").fallSilent();
    cluster.run(10_000);
    assertThat(cluster.listOutages("m2")).isEmpty();
  }

  @Test
  void aCrashDuringAPauseCountsUntilTheFirstCommitAfterIt() {
    cluster.pause();
    cluster.run(3_000);
    cluster.node("pg1").crash();
    cluster.run(20_000);
    cluster.resume();
    cluster.run(10_000);

    Outage outage = findOnlyOutage();
    assertThat(outage.cause()).startsWith("pg1 crashed during a pause, then ");
    assertThat(outage.length().orElseThrow().toMillis()).isBetween(20_000L, 23_000L);
    assertThat(outage.operation()).as("the operation tells what was lost").isPositive();
  }

  @Test
  void aRebootDuringAPauseIsMeasuredAndNoFailover() {
    cluster.pause();
    cluster.run(3_000);
    cluster.node("pg1").cutOff();
    cluster.node("pg1").crash();
    cluster.run(8_000);
    cluster.node("pg1").comeBack();
    cluster.run(2_000);
    cluster.resume();
    cluster.run(5_000);

    Outage outage = findOnlyOutage();
    assertThat(outage.cause()).endsWith("and became primary again").doesNotContain("failover");
    assertThat(outage.length().orElseThrow().toMillis()).isBetween(10_000L, 13_000L);
  }

  @Test
  void aManagerThatHeardNoAgentNamesNoGap() {
    List.of("pg1", "pg2", "pg3").forEach(node -> cluster.node(node).cutOff());
    cluster.run(30_000);
    List.of("pg2", "pg3").forEach(node -> cluster.node(node).comeBack());
    cluster.run(10_000);
    assertThat(warnings()).contains("pg2 is now primary (epoch 2)");
  }

  @Test
  void aManagerThatHasStalledBlamesNoAgent() {
    cluster.stall(Duration.ofSeconds(20));
    cluster.run(10_000);
    assertThat(warnings()).singleElement().asString().startsWith("this manager did not run for");
  }

  @Test
  void whatAManagerLearnsRightAfterAStallMayBeOld() {
    cluster.stall(Duration.ofSeconds(20));
    cluster.node("pg1").crash();
    cluster.run(10_000);
    assertThat(warnings())
        .anyMatch(line -> line.matches("during or just after the stall: .* is now primary.*"));
  }

  @Test
  void aShortStallBlamesNoAgentEither() {
    cluster.stall(Duration.ofSeconds(5));
    cluster.run(10_000);
    assertThat(warnings()).isEmpty();
  }

  private Outage findOnlyOutage() {
    assertThat(cluster.listOutages("m2")).hasSize(1);
    return cluster.listOutages("m2").getFirst();
  }

  private List<String> warnings() {
    return cluster.journal().stream()
        .filter(logged -> logged.by().equals("m2") && logged.line().isWarning())
        .map(logged -> logged.line().text())
        .toList();
  }
}
