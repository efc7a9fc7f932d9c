package dev.primacy.simulation.search;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * Searches for seeds whose simulated run fails. The runs are independent of each other, and use all
 * processors.
 */
public final class Search {

  /**
   * The result of a search.
   *
   * @param sum counts of all runs that passed
   * @param failed all runs that failed, lowest seed first
   */
  public record Findings(
      RunStatistics.Numbers sum, List<SimulationResult.Failed> failed, double seconds) {

    public SortedMap<String, List<Long>> seedsByInvariant() {
      return failed.stream()
          .collect(
              Collectors.groupingBy(
                  SimulationResult.Failed::invariant,
                  TreeMap::new,
                  Collectors.mapping(SimulationResult.Failed::seed, Collectors.toList())));
    }
  }

  private final LongFunction<SimulationResult> run;
  private final boolean stopAtFirst;

  /**
   * @param run runs one seed
   * @param stopAtFirst whether to stop after the first failure
   */
  public Search(LongFunction<SimulationResult> run, boolean stopAtFirst) {
    this.run = run;
    this.stopAtFirst = stopAtFirst;
  }

  public Findings over(long first, long count) throws InterruptedException {
    long begun = System.nanoTime();
    AtomicLong next = new AtomicLong(first);
    AtomicBoolean enough = new AtomicBoolean();
    List<SimulationResult.Failed> failed = new ArrayList<>();
    List<RunStatistics.Numbers> sums = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
      threads.add(
          Thread.ofPlatform()
              .start(() -> {
                RunStatistics.Numbers sum = RunStatistics.Numbers.NONE;
                long seed = next.getAndIncrement();
                while (seed < first + count && !enough.get()) {
                  switch (run.apply(seed)) {
                    case SimulationResult.Passed(var numbers) -> sum = sum.plus(numbers);
                    case SimulationResult.Failed failure -> {
                      synchronized (failed) {
                        failed.add(failure);
                      }
                      enough.set(stopAtFirst);
                    }
                  }
                  seed = next.getAndIncrement();
                }
                synchronized (sums) {
                  sums.add(sum);
                }
              }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    failed.sort(Comparator.comparingLong(SimulationResult.Failed::seed));
    RunStatistics.Numbers sum =
        sums.stream().reduce(RunStatistics.Numbers.NONE, RunStatistics.Numbers::plus);
    return new Findings(sum, List.copyOf(failed), (System.nanoTime() - begun) / 1e9);
  }
}
