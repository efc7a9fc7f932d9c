package dev.primacy.benchmarks;

import dev.primacy.harness.StartupCacheTraining;
import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Creates the start-up caches that shorten the tests. */
@Command(
    name = "rehearse",
    mixinStandardHelpOptions = true,
    description = "Makes start-up caches for test clusters, which use them with PRIMACY_CACHE=on.")
final class RehearseCommand implements Callable<Integer> {
  private static final int NODES = 3;

  @Mixin private ClusterOptions options = new ClusterOptions();

  @Override
  public Integer call() throws IOException, SQLException {
    StartupCacheTraining.run(options.buildSpec(NODES, false), System.out::println);
    return 0;
  }
}
