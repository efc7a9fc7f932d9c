package dev.primacy.cli.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.id.Address;
import dev.primacy.pooler.PoolerAdapter;
import dev.primacy.pooler.pgbouncer.PgBouncer;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PoolerReadinessTest {

  private static final String DRAFT = "databases.ini.primacy-draft";

  // After the second report, the adapter has drawn its conclusion from the first failure.
  private final CountDownLatch failedWrites = new CountDownLatch(2);

  /** PgBouncer does not run yet, as after a boot. */
  @Test
  void isReadyOnlyWhenTheFileNamesThePrimary(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path file =
        Files.writeString(directory.resolve("databases.ini"), "shop = host=pg1 port=5432\n");
    // Permissions would not stop root.
    Path obstacle = Files.createDirectories(directory.resolve(DRAFT).resolve("obstacle"));
    var limits = new PgBouncer.Limits(Duration.ofSeconds(3), Duration.ofSeconds(30));
    var ready = new CountDownLatch(1);
    Server manager =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Manager())
            .build()
            .start();
    var settings =
        new PoolerAdapter.Settings(
            "orders",
            "PgBouncer",
            List.of(new Address("127.0.0.1", manager.getPort())),
            Optional.empty());
    try (var thread = Executors.newSingleThreadExecutor();
        var adapter =
            new PoolerAdapter(settings, new PgBouncer(directory.resolve("socket"), file, limits))) {
      var _ =
          thread.submit(() -> {
            adapter.run(ready::countDown);
            return true;
          });
      assertThat(failedWrites.await(1, TimeUnit.MINUTES)).isTrue();
      assertThat(ready.getCount()).as("it is not ready yet").isOne();

      Files.delete(obstacle);

      assertThat(ready.await(1, TimeUnit.MINUTES)).isTrue();
      assertThat(file).content().startsWith("shop = host=pg2 port=5432 ");
    } finally {
      manager.shutdownNow();
    }
  }

  /** Answers each report with the primary pg2. */
  private final class Manager extends PoolerServiceGrpc.PoolerServiceImplBase {
    @Override
    public StreamObserver<PoolerReport> follow(StreamObserver<PoolerInstruction> answers) {
      var primary = TopologyPrimary.newBuilder().setAddress("pg2:5432").setCertain(true);
      var topology = Topology.newBuilder().setEpoch(2).setPrimary(primary);
      return new StreamObserver<>() {
        @Override
        public void onNext(PoolerReport report) {
          if (report.getProblem().contains(DRAFT)) {
            failedWrites.countDown();
          }
          answers.onNext(PoolerInstruction.newBuilder().setTopology(topology).build());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          answers.onCompleted();
        }
      };
    }
  }
}
