package dev.primacy.agent.managers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.core.id.Address;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ManagerLinkTest {
  private final BlockingQueue<AgentMessage> reports = new LinkedBlockingQueue<>();
  private final BlockingQueue<StreamObserver<ManagerMessage>> streams = new LinkedBlockingQueue<>();

  @Test
  @Timeout(120)
  void eachStreamBeginsWithTheNewestReportInFull() throws IOException, InterruptedException {
    Server manager =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new RecordingManager())
            .build()
            .start();
    try (ManagerLink link =
        new ManagerLink(
            new Address("127.0.0.1", manager.getPort()),
            Optional.empty(),
            Hello.getDefaultInstance(),
            _ -> {},
            _ -> {},
            _ -> {},
            _ -> {})) {
      link.sendReport(report(1));
      link.sendReport(report(2));
      link.connect();
      assertThat(reports.take().getReport()).isEqualTo(report(2));

      link.sendReport(report(3));
      assertThat(reports.take().getUpdate().getAskedNanos()).isEqualTo(3);

      streams.take().onCompleted();
      assertThat(reports.take().getReport()).isEqualTo(report(3));
    } finally {
      manager.shutdownNow();
    }
  }

  private static AgentReport report(long asked) {
    return AgentReport.newBuilder().setNode("a").setAskedNanos(asked).build();
  }

  private final class RecordingManager extends AgentServiceGrpc.AgentServiceImplBase {
    @Override
    public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> answers) {
      streams.add(answers);
      return new StreamObserver<>() {
        @Override
        public void onNext(AgentMessage message) {
          if (!message.hasHello()) {
            reports.add(message);
          }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
