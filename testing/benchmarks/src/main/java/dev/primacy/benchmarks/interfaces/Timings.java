package dev.primacy.benchmarks.interfaces;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.Locale;

/** The table of results. It prints each row at once, and remembers whether one has failed. */
public final class Timings {

  /** One call of an interface. It throws if the call fails. */
  @FunctionalInterface
  interface Call {
    void run() throws IOException;
  }

  private final PrintStream out;
  private boolean hasFailed;

  public Timings(PrintStream out) {
    this.out = out;
    out.println("| what | seconds | remarks |");
    out.println("| --- | --- | --- |");
  }

  /** Adds the median time of several calls, with their range. */
  void time(String what, int runs, Call call) {
    double[] seconds = new double[runs];
    for (int i = 0; i < runs; i++) {
      long began = System.nanoTime();
      try {
        call.run();
      } catch (IOException e) {
        fail(what, String.valueOf(e.getMessage()));
        return;
      }
      seconds[i] = (System.nanoTime() - began) / 1e9;
    }
    Arrays.sort(seconds);
    add(
        what,
        seconds[runs / 2],
        runs == 1 ? "" : format(seconds[0]) + " to " + format(seconds[runs - 1]));
  }

  void add(String what, double seconds, String remarks) {
    out.printf("| %s | %s | %s |%n", what, format(seconds), remarks);
  }

  void fail(String what, String why) {
    hasFailed = true;
    out.printf("| %s | FAILED | %s |%n", what, why.strip().replace('\n', ' '));
  }

  public boolean hasPassed() {
    return !hasFailed;
  }

  static String format(double seconds) {
    return String.format(Locale.ROOT, Math.abs(seconds) < 0.1 ? "%.3f" : "%.2f", seconds);
  }
}
