package dev.primacy.benchmarks.applications;

import dev.primacy.harness.CodeBlocks;
import dev.primacy.os.ProgramRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The programs and sizes of a run.
 *
 * @param docs the directory of the documents in the source tree
 * @param idleConnections those of the application behind PgBouncer
 * @param window the time from a fault until the idle connections are used
 * @param timeout the limit for each step before and after a fault
 */
public record ApplicationSetup(
    Path docs,
    Path pgBouncer,
    Path haProxy,
    int idleConnections,
    Duration window,
    Duration timeout) {

  CodeBlocks openGuide() {
    return new CodeBlocks(docs.resolve("guides/applications.md"));
  }

  /** Returns such as "PgBouncer 1.24.1, HAProxy 3.0.11, libpq 17". */
  public String describeVersions() {
    return "PgBouncer %s, HAProxy %s, libpq %d"
        .formatted(
            readVersion(pgBouncer, "-V"),
            readVersion(haProxy, "-v"),
            LibpqSession.readMajorVersion());
  }

  private String readVersion(Path program, String option) {
    return ProgramRunner.run(List.of(program.toString(), option), "", timeout)
        .output()
        .replaceFirst("(?s)\\D*([\\d.]+).*", "$1");
  }
}
