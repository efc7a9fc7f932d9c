package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.report.ObservedServer;
import dev.primacy.postgres.session.SuperuserSession;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the facts that observations report about a busy server. */
@ExtendWith(OrdinaryUser.class)
class LocalFactsCollectorIT {

  private static final int OBSERVATIONS = 2000;
  private static final Duration DEADLINE = Duration.ofMinutes(1);
  private static final ExecutorService THREADS = Executors.newVirtualThreadPerTaskExecutor();

  @Test
  void aFollowerNeverShowsMoreThanThePrimaryHasWhileSomebodyWrites() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, 11);
      String name = b.grant(11).applicationName();
      AtomicBoolean writing = new AtomicBoolean(true);
      Future<Long> written = THREADS.submit(() -> write(a, writing));
      int observations = 0;
      int ahead = 0;
      long end = System.nanoTime() + DEADLINE.toNanos();
      while (observations < OBSERVATIONS && System.nanoTime() < end) {
        // On a busy machine, the server may answer too late for an observation.
        if (a.facts().server() instanceof ObservedServer.Primary seen) {
          observations++;
          ahead += seen.findWalsender(name).orElseThrow().flushed().isAfter(seen.flushed()) ? 1 : 0;
        }
      }
      writing.set(false);
      System.out.printf(
          "  %d commits, ahead in %d looks of %d%n", written.get(), ahead, observations);
      assertThat(observations).isEqualTo(OBSERVATIONS);
      assertThat(ahead).isZero();
    }
  }

  private static long write(TestServer server, AtomicBoolean writing) throws Exception {
    long commits = 0;
    try (SuperuserSession session = server.session()) {
      for (; writing.get(); commits++) {
        session.execute("select pg_logical_emit_message(true, 'test', 'some words to be flushed')");
      }
    }
    return commits;
  }
}
