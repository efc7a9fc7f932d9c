package dev.primacy.benchmarks;

import dev.primacy.harness.OwnNetwork;
import dev.primacy.operatorclient.CommandFailure;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The main command of the benchmark program. Its subcommands run the measurements. */
@Command(
    name = "primacy-bench",
    mixinStandardHelpOptions = true,
    description =
        "Measures failovers in a test cluster on this host, and checks every acknowledged write.",
    subcommands = {
      FailoverBench.class,
      LostSecondsBench.class,
      ApplicationsBench.class,
      InterfacesBench.class,
      SoakBench.class,
      IdleBench.class,
      FleetBench.class,
      SaturationBench.class,
      SlowHostsBench.class,
      RehearseCommand.class
    })
public final class Bench {

  private Bench() {}

  public static void main(String[] args) {
    var _ = OwnNetwork.enter();
    System.exit(
        new CommandLine(new Bench())
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setExecutionExceptionHandler((e, line, _) -> report(e, line))
            .execute(args));
  }

  private static int report(Exception e, CommandLine line) throws Exception {
    if (e instanceof CommandFailure failure) {
      line.getErr().println("primacy-bench: " + failure.getMessage());
      return failure.exit().code();
    }
    throw e;
  }
}
