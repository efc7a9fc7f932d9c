package dev.primacy.cli.daemon;

import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.api.v1.Topology;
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
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PoolerEpochTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String IGNORES = "ignores the cluster's epoch";

  private volatile Topology topology = Topology.newBuilder().setEpoch(2).setRevision(90).build();
  private volatile String problem = "";

  @Test
  void anAdapterReportsThatItIgnoresNewManagersUntilTheyOvertakeIt(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("databases.ini"), "shop = dbname=shop\n");
    var limits = new PgBouncer.Limits(TIMEOUT, TIMEOUT);
    Server manager =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Manager())
            .build()
            .start();
    var address = new Address("127.0.0.1", manager.getPort());
    var settings = new PoolerAdapter.Settings("orders", "p", List.of(address), Optional.empty());
    try (var thread = Executors.newSingleThreadExecutor();
        var adapter =
            new PoolerAdapter(settings, new PgBouncer(directory.resolve("socket"), file, limits))) {
      var _ =
          thread.submit(() -> {
            adapter.run(() -> {});
            return true;
          });
      await().atMost(TIMEOUT).until(() -> !problem.isEmpty());

      topology = Topology.newBuilder().setEpoch(2).setRevision(7).build();
      await().atMost(TIMEOUT).until(() -> problem.contains(IGNORES));

      topology = Topology.newBuilder().setEpoch(3).setRevision(8).build();
      await().atMost(TIMEOUT).until(() -> !problem.contains(IGNORES));
    } finally {
      manager.shutdownNow();
    }
  }

  /** Answers each report with the current topology. */
  private final class Manager extends PoolerServiceGrpc.PoolerServiceImplBase {
    @Override
    public StreamObserver<PoolerReport> follow(StreamObserver<PoolerInstruction> answers) {
      return new StreamObserver<>() {
        @Override
        public void onNext(PoolerReport report) {
          answers.onNext(PoolerInstruction.newBuilder().setTopology(topology).build());
          problem = report.getProblem();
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
