package dev.primacy.benchmarks.fleet;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.core.id.Address;
import dev.primacy.wire.ReportEncoder;
import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated agent's own connection to one manager, with the settings of a real agent's. Like
 * that, it sends nothing while the manager does not read.
 */
final class FleetLink implements StreamObserver<ManagerMessage> {

  private static final int KEEP_ALIVE_SECONDS = 10;
  private static final long REDIAL_MICROS = 500_000;

  private final Fleet fleet;
  private final ManagedChannel channel;
  private final Hello hello;
  private final Consumer<ManagerMessage> received;
  private @Nullable ClientCallStreamObserver<AgentMessage> stream;
  private ReportEncoder reports = new ReportEncoder();

  /**
   * @param received runs on the fleet's thread
   */
  FleetLink(
      Fleet fleet,
      InetAddress own,
      Address manager,
      ChannelCredentials credentials,
      Hello hello,
      Consumer<ManagerMessage> received) {
    this.fleet = fleet;
    this.hello = hello;
    this.received = received;
    channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(manager.host(), manager.port()), credentials)
            .localSocketPicker(
                new NettyChannelBuilder.LocalSocketPicker() {
                  @Override
                  public SocketAddress createSocketAddress(
                      SocketAddress remote, Attributes attributes) {
                    return new InetSocketAddress(own, 0);
                  }
                })
            .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
            .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
            .directExecutor()
            .build();
  }

  void dial() {
    channel.resetConnectBackoff();
    reports = new ReportEncoder();
    stream =
        (ClientCallStreamObserver<AgentMessage>) AgentServiceGrpc.newStub(channel).connect(this);
    stream.onNext(AgentMessage.newBuilder().setHello(hello).build());
  }

  void sendReport(AgentReport report) {
    if (stream != null && stream.isReady()) {
      stream.onNext(reports.encode(report));
    }
  }

  void send(AgentMessage message) {
    if (stream != null && stream.isReady()) {
      stream.onNext(message);
    }
  }

  @Override
  public void onNext(ManagerMessage message) {
    fleet.post(() -> received.accept(message));
  }

  @Override
  public void onError(Throwable failure) {
    onCompleted();
  }

  @Override
  public void onCompleted() {
    fleet.post(() -> {
      stream = null;
      fleet.clock().after(REDIAL_MICROS, this::dial);
    });
  }

  void close() {
    channel.shutdownNow();
  }
}
