package dev.primacy.benchmarks.soak;

import dev.primacy.harness.LoopDisks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All choices of a soak. Any 30 seeds in a row have each combination of layout, commit mode and
 * failover delay.
 *
 * @param givenRounds if not empty, they replace the rounds of the seed
 * @param batchRows how many rows a batch job updates each second; 0 for no job
 */
public record SoakPlan(
    long seed,
    Duration length,
    List<Round> givenRounds,
    List<PlantedDefect> defects,
    UnreliableArchive.Tool tool,
    int batchRows) {
  static final long ASYNC_LOSS_BYTES = 256L << 20;

  enum Layout {
    THREE_NODES,
    THREE_ZONES,
    CASCADE,
    FOUR_NODES,
    TWO_NODES
  }

  enum CommitMode {
    SYNCHRONOUS,
    REMOTE_APPLY,
    ASYNCHRONOUS
  }

  Layout layout() {
    return choose(List.of(Layout.values()));
  }

  CommitMode commitMode() {
    return choose(List.of(CommitMode.values()));
  }

  private <T> T choose(List<T> choices) {
    return choices.get(Math.floorMod(seed - 1, choices.size()));
  }

  List<LoopDisks.Feature> listDiskFeatures() {
    return choose(List.of(true, true, false, false))
        ? List.of(LoopDisks.Feature.LIMITS, LoopDisks.Feature.WAL_VOLUME)
        : List.of(LoopDisks.Feature.LIMITS);
  }

  boolean isAsync() {
    return commitMode() == CommitMode.ASYNCHRONOUS;
  }

  public int countNodes() {
    return switch (layout()) {
      case TWO_NODES -> 2;
      case THREE_NODES, THREE_ZONES -> 3;
      case CASCADE, FOUR_NODES -> 4;
    };
  }

  int countSyncStandbys() {
    return isAsync() ? 0 : layout() == Layout.FOUR_NODES ? 2 : 1;
  }

  /** Returns the tags of the node on this host, as YAML. */
  String formatTags(int host) {
    if (layout() == Layout.THREE_ZONES) {
      return "{zone: z" + host + "}";
    }
    return findUpstream(host)
        .map(node -> "{upstream: " + node + "}")
        .orElse("{promotion: neutral}");
  }

  Optional<String> findUpstream(int host) {
    return layout() == Layout.CASCADE && host == 3 ? Optional.of("n3") : Optional.empty();
  }

  SortedMap<String, String> buildPolicy() {
    SortedMap<String, String> policy = new TreeMap<>();
    policy.put("failover.delay", choose(List.of("3s", "1200ms")));
    policy.put("synchronous.standbys", Integer.toString(countSyncStandbys()));
    if (isAsync()) {
      policy.put("failover.max_data_loss", (ASYNC_LOSS_BYTES >> 20) + "MB");
    } else if (layout() == Layout.THREE_ZONES) {
      policy.put("synchronous.other_zone", "true");
    }
    if (commitMode() == CommitMode.REMOTE_APPLY) {
      policy.put("synchronous.remote_apply", "true");
    }
    return policy;
  }

  /**
   * Draws rounds without end. Each chore, fault and complication has its turn before any is
   * repeated.
   */
  Stream<Round> drawRounds() {
    if (!givenRounds.isEmpty()) {
      return givenRounds.stream();
    }
    SplittableRandom random = new SplittableRandom(seed);
    List<Chore> chores = new ArrayList<>();
    List<Fault> faults = new ArrayList<>();
    SplittableRandom other = new SplittableRandom(seed).split();
    List<Complication> complications = new ArrayList<>();
    return Stream.generate(() ->
            Round.draw(
                take(chores, Chore.values(), random), take(faults, Fault.values(), random), random))
        .map(round -> other.nextBoolean() ? complicate(round, complications, other) : round);
  }

  /** Adds one of the complications that have not had their turn, if one matters in this round. */
  private static Round complicate(Round round, List<Complication> left, SplittableRandom random) {
    if (left.isEmpty()) {
      left.addAll(List.of(Complication.values()));
    }
    List<Complication> fitting = left.stream().filter(each -> each.mattersIn(round)).toList();
    if (fitting.isEmpty()) {
      return round;
    }
    Complication chosen = fitting.get(random.nextInt(fitting.size()));
    left.remove(chosen);
    return round.withComplication(chosen);
  }

  public boolean maySlowDownReplay() {
    return givenRounds.isEmpty()
        || givenRounds.stream().anyMatch(round -> round.has(Complication.SLOW_REPLAY));
  }

  private static <T> T take(List<T> left, T[] all, SplittableRandom random) {
    if (left.isEmpty()) {
      left.addAll(List.of(all));
    }
    return left.remove(random.nextInt(left.size()));
  }

  /**
   * Returns the command that runs this soak with the given rounds, or else with those of its seed.
   */
  String formatCommand(List<Round> rounds, Path binDir) {
    return "testing/primacy-bench soak --seed "
        + seed
        + (rounds.isEmpty() ? " --minutes " + length.toMinutes() : " --rounds " + join(rounds))
        + (defects.isEmpty() ? "" : " --plant " + join(defects))
        + (batchRows == 0 ? "" : " --batch-rows " + batchRows)
        + " --tool "
        + join(List.of(tool))
        + " --bin-dir "
        + binDir;
  }

  private static String join(List<?> values) {
    return values.stream()
        .map(Object::toString)
        .collect(Collectors.joining(","))
        .toLowerCase(Locale.ROOT);
  }

  static String describe(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
