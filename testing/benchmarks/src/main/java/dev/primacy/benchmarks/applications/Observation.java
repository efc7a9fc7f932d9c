package dev.primacy.benchmarks.applications;

import dev.primacy.benchmarks.applications.Attempt.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the clients of one application saw around one fault. Each has committed before the fault.
 *
 * @param faultTime on the clock of the attempts
 * @param writers the attempts of each writer, in their order
 * @param idle the attempts of each idle connection
 */
record Observation(long faultTime, List<List<Attempt>> writers, List<List<Attempt>> idle) {

  /**
   * Counts what the application has lost.
   *
   * @param rows the rows that the primary has in the end
   */
  Losses countLosses(Set<Long> rows) {
    return new Losses(
        writers.stream().map(this::findLongestGap).max(Duration::compareTo).orElseThrow(),
        writers.stream().allMatch(attempts -> attempts.getLast().isCommitted()),
        countOfWriters(Outcome.OPEN_TRANSACTION_FAILED),
        countOfWriters(Outcome.FIRST_STATEMENT_FAILED),
        countOfWriters(Outcome.LOGIN_FAILED),
        count(idle, attempt -> !attempt.isCommitted()),
        idle.size(),
        count(listClients(), Attempt::hasHung),
        count(listClients(), Attempt::hasReachedStandby),
        listClients().stream()
            .flatMap(List::stream)
            .filter(attempt -> attempt.isCommitted() && !rows.contains(attempt.row()))
            .count());
  }

  /** Returns how often each error has occurred, by its first line. */
  SortedMap<String, Long> countMessages() {
    return streamSinceFault(listClients())
        .flatMap(attempt -> attempt.message().lines().limit(1))
        .collect(Collectors.groupingBy(line -> line, TreeMap::new, Collectors.counting()));
  }

  private Duration findLongestGap(List<Attempt> attempts) {
    long longest = 0;
    long lastCommit = attempts.getFirst().began();
    for (Attempt attempt : attempts) {
      if (isSinceFault(attempt)) {
        longest = Math.max(longest, attempt.ended() - lastCommit);
      }
      if (attempt.isCommitted()) {
        lastCommit = attempt.ended();
      }
    }
    return Duration.ofNanos(longest);
  }

  private long countOfWriters(Outcome outcome) {
    return count(writers, attempt -> attempt.outcome() == outcome);
  }

  private long count(List<List<Attempt>> clients, Predicate<Attempt> condition) {
    return streamSinceFault(clients).filter(condition).count();
  }

  private Stream<Attempt> streamSinceFault(List<List<Attempt>> clients) {
    return clients.stream().flatMap(List::stream).filter(this::isSinceFault);
  }

  private boolean isSinceFault(Attempt attempt) {
    return attempt.ended() - faultTime >= 0;
  }

  private List<List<Attempt>> listClients() {
    return Stream.concat(writers.stream(), idle.stream()).toList();
  }
}
