package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.TestPostgres;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Two diverged servers: {@code a}, a killed primary with WAL that no other node has, and {@code b},
 * the primary since then.
 */
public final class DivergedServers implements AutoCloseable {

  public static final String LOST = "5";
  public static final LocalServerSettings.Times HURRY = hurry(LocalServerSettings.Times.DEFAULT);

  public final TestCluster cluster;
  public final TestServer a;
  public final TestServer b;

  DivergedServers() throws Exception {
    this(TestPostgres.selected());
  }

  /** Runs the statements on {@code a} while {@code b} still follows it. */
  public DivergedServers(Path binDir, String... shared) throws Exception {
    cluster = new TestCluster(binDir);
    a = cluster.primary("a");
    b = cluster.standby("b", a, 11);
    a.execute(shared);
    run(a, "create table public.t as select generate_series(1, 3) as n");
    TestCluster.await().until(() -> b.sql("select to_regclass('public.t')").equals("public.t"));
    b.does(new Detach());
    TestCluster.await().until(() -> b.standby().settled());
    run(a, "insert into public.t values (" + LOST + ")");
    a.kill();
    b.does(new Promote(new Timeline(2, 4711), 12, DurabilityRule.NONE_REQUIRED));
    run(b, "insert into public.t values (4)");
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }

  public void follows() {
    a.does(new StartDetached());
    TestCluster.await().until(() -> a.standby().settled());
    assertThat(b.primary().lineage().contains(a.standby().end())).isTrue();
    TestCluster.attach(a, b, 42, b.primary().lineage());
    TestCluster.await().until(() -> rows(a).equals(rows(b)));
    TestCluster.await().until(() -> rows(a).equals("1 2 3 4"));
  }

  /**
   * Returns the configuration of {@code a} with a {@code pg_rewind} that runs {@code command},
   * except for dry runs.
   */
  public LocalServerSettings withRewind(String command) throws IOException {
    return with(replaceRewind(cluster, a.config, command), a.config.times());
  }

  /** Returns a directory of binaries with such a {@code pg_rewind}. */
  public static Path replaceRewind(TestCluster cluster, LocalServerSettings c, String command)
      throws IOException {
    return replaceProgram(
        cluster,
        c,
        "pg_rewind",
        "case \"$*\" in *--dry-run*) exec \"$REAL\" \"$@\" ;; esac\n" + command);
  }

  /** Returns the configuration of {@code a} with a script in place of one PostgreSQL program. */
  public LocalServerSettings withProgram(String program, String command) throws IOException {
    return with(replaceProgram(cluster, a.config, program, command), a.config.times());
  }

  private static Path replaceProgram(
      TestCluster cluster, LocalServerSettings c, String program, String command)
      throws IOException {
    Path programs = Files.createDirectory(cluster.root().resolve("programs"));
    for (String name : names(c.binDir())) {
      Files.createSymbolicLink(programs.resolve(name), c.binDir().resolve(name));
    }
    Path script = programs.resolve(program);
    Files.delete(script);
    Files.writeString(script, "#!/bin/sh\nREAL=%s\n%s\n".formatted(c.binaryPath(program), command));
    assertThat(script.toFile().setExecutable(true)).isTrue();
    return programs;
  }

  public LocalServerSettings with(Path programs, LocalServerSettings.Times times) {
    LocalServerSettings c = a.config;
    return TestServer.changed(c, programs, c.walDir(), c.alsoListen(), c.cluster(), times);
  }

  private static LocalServerSettings.Times hurry(LocalServerSettings.Times t) {
    return new LocalServerSettings.Times(
        t.observation(),
        t.effect(),
        t.immediate(),
        t.busyTimeout(),
        t.bootstrap(),
        TestServer.WAIT_TIMEOUT);
  }

  public Path quarantine() throws IOException {
    return ReplacementPaths.of(a.config).quarantineDirectory();
  }

  public List<String> besideData() throws IOException {
    return names(DurableFiles.parentOf(a.config.dataDir()));
  }

  public static List<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(f -> f.getFileName().toString()).sorted().toList();
    }
  }

  public static String rows(TestServer server) throws SQLException {
    return server.sql("select string_agg(n::text, ' ' order by n) from public.t");
  }

  public static void run(TestServer server, String statement) throws SQLException {
    try (SuperuserSession session = server.session()) {
      session.execute(statement);
    }
  }
}
