package dev.primacy.benchmarks;

import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/**
 * Measures how long PostgreSQL itself takes for a failover on this machine. No manager can be
 * faster.
 *
 * <p>The benchmark kills the postmaster, detaches both standbys at once, promotes the one with more
 * WAL, and lets the other follow it. It uses sessions that are already open. It needs no time to
 * detect the failure, to reach agreement, or to record a decision.
 */
final class PlainPostgresFailover implements AutoCloseable {

  private static final int SERVERS = 3;
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(1);
  private static final int ROWS_BEFORE = 200;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final List<BareServer> servers;
  private final ChaosWriter writer;
  private BareServer primary;

  private PlainPostgresFailover(List<BareServer> servers, String password) throws SQLException {
    this.servers = servers;
    this.primary = servers.getFirst();
    primary.found();
    repair();
    this.writer =
        ChaosWriter.start(
            new ConnectionString(
                servers.stream().map(BareServer::address).toList(),
                BareServer.SUPERUSER,
                "postgres",
                password),
            WRITE_INTERVAL);
  }

  /** Returns the write gaps that one client observes. */
  static List<Duration> measure(LocalClusterLayout.Spec spec, int trials, PrintStream out)
      throws IOException, SQLException {
    Path directory = Files.createDirectories(spec.directory().resolve("floor"));
    String password = UUID.randomUUID().toString();
    Files.writeString(directory.resolve("password"), password);
    Files.writeString(directory.resolve("passfile"), "*:*:*:*:" + password + "\n");
    SetupCommand.require(List.of("chmod", "600", directory + "/passfile"), "");
    SetupCommand.require(
        List.of("chown", "-R", spec.user().name(), spec.directory().toString()), "");
    List<BareServer> servers =
        IntStream.range(0, SERVERS)
            .mapToObj(i -> new BareServer(spec, directory, "bare" + i))
            .toList();
    Runtime.getRuntime()
        .addShutdownHook(Thread.ofPlatform().unstarted(() -> servers.forEach(BareServer::close)));
    List<Duration> gaps = new ArrayList<>();
    try (PlainPostgresFailover floor = new PlainPostgresFailover(servers, password)) {
      for (int i = 0; i < trials; i++) {
        gaps.add(floor.trial(i));
        out.printf("physical floor %2d: %d ms%n", i + 1, gaps.getLast().toMillis());
      }
      if (!floor.writer.compare().lost().isEmpty()) {
        throw new CommandFailure(
            Exit.FAILED, "acknowledged rows are missing after a failover without Primacy");
      }
    } finally {
      servers.forEach(BareServer::close);
    }
    SetupCommand.require(
        List.of("rm", "-rf", directory.toString()), ""); // after a failure it is needed
    return gaps;
  }

  private Duration trial(int number) throws SQLException {
    IdleMachineWait.await(); // as before each fault that is compared with it
    require(writer.awaitMore(ROWS_BEFORE, LIMIT), "does not write");
    List<BareServer> candidates = servers.stream().filter(s -> s != primary).toList();
    primary.kill();
    detachAll(candidates);
    BareServer best =
        candidates.stream().max(Comparator.comparing(BareServer::detachedAt)).orElseThrow();
    for (BareServer other : candidates) {
      if (other != best) {
        other.follow(best);
      }
    }
    best.promote();
    primary = best;
    boolean goesOn = writer.awaitGap(number, LIMIT).isPresent();
    require(goesOn, "does not continue after the failover");
    repair();
    return writer.gaps().get(number).length();
  }

  private static void require(boolean writes, String what) {
    if (!writes) {
      throw new CommandFailure(Exit.FAILED, "the writer of the physical floor " + what);
    }
  }

  private static void detachAll(List<BareServer> candidates) throws SQLException {
    try (ExecutorService together = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Void>> results = new ArrayList<>();
      for (BareServer candidate : candidates) {
        results.add(
            together.submit(() -> {
              candidate.detach();
              return null;
            }));
      }
      for (Future<Void> result : results) {
        result.get();
      }
    } catch (ExecutionException e) {
      throw new SQLException("a standby was not detached", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(Exit.FAILED, "interrupted");
    }
  }

  /**
   * Creates stopped servers again as standbys, and restores the setting for synchronous commits.
   */
  private void repair() throws SQLException {
    for (BareServer server : servers) {
      if (!server.isAlive()) {
        server.copyFrom(primary);
      }
      server.warmUp();
    }
    require(primary.awaitStreaming(SERVERS - 1, LIMIT), "has too few standbys");
    for (BareServer server : servers) {
      server.waitForAnyOf(servers.stream().filter(s -> s != server).toList());
    }
  }

  @Override
  public void close() {
    writer.close();
  }
}
