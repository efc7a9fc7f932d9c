package dev.primacy.benchmarks;

import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.OsUser;
import dev.primacy.localcluster.PostgresBinaries;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say where a benchmark's cluster lies, and which PostgreSQL it runs. */
final class ClusterOptions {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "A new or empty directory for all files. Default: a temporary one.")
  private @Nullable Path dir;

  @Option(
      names = "--bin-dir",
      paramLabel = "DIR",
      description = "The directory of PostgreSQL's binaries. Default: the newest tested one.")
  private @Nullable Path binDir;

  /** Returns such as "PostgreSQL 18.6". */
  static String readVersion(LocalClusterLayout.Spec spec) {
    return ProgramRunner.run(
            List.of(spec.binDir().resolve("postgres").toString(), "-V"), "", FailoverBench.START)
        .lastLine()
        .replaceFirst("postgres \\(PostgreSQL\\) (\\S+).*", "PostgreSQL $1");
  }

  /** Checks the options, and creates the directory. */
  LocalClusterLayout.Spec buildSpec(int nodes, boolean hasTls) throws IOException {
    Path directory =
        dir == null ? Files.createTempDirectory("primacy-bench-") : dir.toAbsolutePath();
    FailoverBench.requireNew(directory);
    Path programs =
        binDir != null
            ? PostgresBinaries.requireIn(binDir.toAbsolutePath())
            : PostgresBinaries.find().orElseThrow(FailoverBench::noPostgres);
    return new LocalClusterLayout.Spec(
        directory,
        programs,
        OsUser.forTests(),
        nodes,
        false,
        LocalClusterLayout.Spec.ANY_NUMBER,
        hasTls,
        LocalClusterLayout.MANAGERS);
  }
}
