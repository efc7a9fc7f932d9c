package dev.primacy.manager.fences;

import dev.primacy.api.v1.FenceTest;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.TestFencesRequest;
import dev.primacy.api.v1.TestFencesResponse;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.config.ManagerSettings.Fence;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.tls.CertificateLimits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tests fence commands without switching a host off. Every manager tests its own, because each may
 * have to lead a failover.
 */
public final class FenceTests {

  // Shorter than the time for which a command waits for a manager.
  private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(1);
  private static final int AT_ONCE = 4;

  private record Result(Optional<String> failure, long atNanos) {
    // A success is cached for long, because a power switch allows few sessions and a failover needs
    // one. A failure is cached briefly, so that a repair shows soon.
    private static final Duration SUCCESS_TTL = Duration.ofMinutes(5);
    private static final Duration FAILURE_TTL = Duration.ofSeconds(30);

    boolean isRecent(long now) {
      return now - atNanos < (failure.isEmpty() ? SUCCESS_TTL : FAILURE_TTL).toNanos();
    }
  }

  private final ManagerSettings settings;
  private final PeerManagers peers;
  private final LongSupplier nanoTime;
  private final Semaphore programs = new Semaphore(AT_ONCE);
  private final Map<Fence, CompletableFuture<?>> running = new ConcurrentHashMap<>();
  private final Map<Fence, Result> results = new ConcurrentHashMap<>();

  public FenceTests(ManagerSettings settings, PeerManagers peers, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.settings = settings;
    this.peers = peers;
  }

  /**
   * Returns the tests of each manager that answers, for one cluster or, without a name, all within
   * the limits.
   */
  public SortedMap<ManagerId, List<FenceTest>> runOnAllManagers(
      String cluster, CertificateLimits limits) {
    TestFencesRequest request =
        TestFencesRequest.newBuilder()
            .addAllClusters(cluster.isEmpty() ? limits.clusters() : List.of(cluster))
            .build();
    CompletableFuture<TestFencesResponse> own =
        CompletableFuture.supplyAsync(() -> runLocally(request), Thread::startVirtualThread);
    SortedMap<ManagerId, List<FenceTest>> all = new TreeMap<>();
    peers
        .askEach(ManagerServiceGrpc.getTestFencesMethod(), request)
        .forEach((manager, answer) -> answer.ifPresent(a -> all.put(manager, a.getTestsList())));
    all.put(settings.id(), own.join().getTestsList());
    return all;
  }

  /**
   * Tests this manager's commands. For one that was tested recently, or takes long, it answers with
   * the previous result.
   */
  public TestFencesResponse runLocally(TestFencesRequest request) {
    List<Fence> fences =
        settings.fences().stream()
            .filter(f ->
                request.getClustersCount() == 0
                    || request.getClustersList().contains(f.cluster().name()))
            .toList();
    CompletableFuture.allOf(
            fences.stream().map(this::startTest).toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, RESULT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
    TestFencesResponse.Builder response = TestFencesResponse.newBuilder();
    for (Fence fence : fences) {
      FenceTest.Builder test =
          response
              .addTestsBuilder()
              .setCluster(fence.cluster().name())
              .setNode(fence.node().name());
      Result last = results.get(fence);
      if (last != null) {
        test.setAgeSeconds(TimeUnit.NANOSECONDS.toSeconds(nanoTime.getAsLong() - last.atNanos()))
            .setFailure(last.failure().orElse(""));
      }
    }
    return response.build();
  }

  private CompletableFuture<?> startTest(Fence fence) {
    return running.compute(
        fence,
        (_, last) ->
            last != null && (!last.isDone() || hasRecentResult(fence))
                ? last
                : CompletableFuture.runAsync(() -> test(fence), Thread::startVirtualThread));
  }

  private boolean hasRecentResult(Fence fence) {
    Result last = results.get(fence);
    return last != null && last.isRecent(nanoTime.getAsLong());
  }

  private void test(Fence fence) {
    programs.acquireUninterruptibly();
    try {
      results.put(fence, new Result(fence.command().test(), nanoTime.getAsLong()));
    } finally {
      programs.release();
    }
  }
}
