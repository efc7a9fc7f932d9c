package dev.primacy.simulation.transcript;

import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.Policies.withLoss;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.given.Texts;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Plays each story and compares the whole output, line by line. With {@code -Dapprove=true}, the
 * new output is saved as correct.
 *
 * <p>A line that begins with {@code >} is output, and one with {@code #} is a comment for the
 * reader. Each other line is one of the sentences in {@link #play}.
 */
final class ScenarioTest {

  private static final Path SCENARIOS =
      Path.of(System.getProperty("basedir", ""), "src", "test", "resources", "scenarios");

  static List<Path> scenarios() throws IOException {
    try (Stream<Path> files = Files.list(SCENARIOS)) {
      return files.sorted().toList();
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("scenarios")
  void readsAsBefore(Path file) throws IOException {
    String written = Files.readString(file);
    String played = play(written);
    if (Boolean.getBoolean("approve")) {
      Files.writeString(file, played);
    } else {
      assertThat(played).isEqualTo(written);
    }
  }

  private static String play(String story) {
    List<String> lines = new ArrayList<>();
    ScenarioCluster cluster = new ScenarioCluster(List.of(), Policy.QUORUM);
    for (String line : story.lines().toList()) {
      if (line.startsWith(">")) {
        continue;
      }
      lines.add(line);
      if (!line.isBlank() && !line.startsWith("#")) {
        cluster = play(cluster, Texts.words(line));
        cluster.diary().forEach(said -> lines.add("> " + said));
      }
    }
    return String.join("\n", lines) + "\n";
  }

  private static ScenarioCluster play(ScenarioCluster cluster, List<String> words) {
    String last = words.getLast();
    switch (words.getFirst()) {
      case "nodes" -> {
        return new ScenarioCluster(words.subList(1, words.size()), Policy.QUORUM);
      }
      case "cluster" -> {
        return founded(Policy.QUORUM, words);
      }
      case "leased" -> {
        return founded(
            withLoss(
                withLease(Policy.ASYNC, LeaseTerms.ofLength(Duration.ofSeconds(5))),
                LossPolicy.ofDataLoss(1_300_000)),
            words);
      }
      case "until" ->
          must(
              cluster.runUntil(last.equals("healthy") ? _ -> cluster.isHealthy() : reached(words)),
              words);
      case "for" -> cluster.run(Long.parseLong(last.replace("ms", "")));
      default ->
          happen(cluster, words.getFirst(), String.join(" ", words.subList(1, words.size())));
    }
    return cluster;
  }

  private static ScenarioCluster founded(Policy policy, List<String> words) {
    ScenarioCluster founded = new ScenarioCluster(words.subList(1, words.size()), policy);
    must(founded.runUntil(_ -> founded.isHealthy()), words);
    founded.run(100);
    founded.diary();
    return founded;
  }

  private static void happen(ScenarioCluster cluster, String who, String what) {
    if (what.startsWith("is forced")) {
      cluster.force(who, what);
      return;
    }
    switch (what) {
      case "leads" -> cluster.lead(who);
      case "crashes" -> cluster.node(who).crash();
      case "crashes with unsent WAL" -> cluster.node(who).crashWithUnsentWal();
      case "is wanted as primary" -> cluster.switchTo(who);
      case "never stops" -> cluster.node(who).ignoreStop();
      case "is cut off" -> cluster.node(who).cutOff();
      case "is firewalled" -> cluster.node(who).firewall();
      case "is back" -> cluster.node(who).comeBack();
      case "has a silent agent" -> cluster.node(who).fallSilent();
      case "restarts its agent" -> cluster.node(who).restartAgent(true);
      case "loses its state file" -> cluster.node(who).restartAgent(false);
      case "cannot be promoted" -> cluster.node(who).refusePromotion();
      case "cannot be rewound" -> cluster.node(who).refuseRewind();
      case "loses its data" -> cluster.node(who).loseData();
      default -> throw new IllegalArgumentException("unknown sentence: " + who + " " + what);
    }
  }

  /**
   * Parses a condition such as {@code until retiring}, {@code until begun 2}, {@code until chosen
   * 2} or {@code until confirmed 2}.
   */
  private static Predicate<ClusterState> reached(List<String> words) {
    if (words.getLast().equals("retiring")) {
      return state -> state.operation() instanceof Operation.StoppingPrimary;
    }
    long epoch = Long.parseLong(words.getLast());
    return state ->
        state.epoch().number() == epoch
            && switch (words.get(1).toLowerCase(Locale.ROOT)) {
              case "begun" -> true;
              case "chosen" -> state.primary().isPresent();
              case "confirmed" ->
                  state.history().getLast().outcome() == OperationRecord.Outcome.CONFIRMED;
              case "aborted" ->
                  state.history().getLast().outcome() == OperationRecord.Outcome.ABORTED;
              default -> throw new IllegalArgumentException("until " + words.get(1));
            };
  }

  private static void must(boolean reached, List<String> words) {
    assertThat(reached).as("never reached: " + String.join(" ", words)).isTrue();
  }
}
