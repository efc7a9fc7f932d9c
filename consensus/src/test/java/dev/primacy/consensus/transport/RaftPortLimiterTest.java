package dev.primacy.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.tls.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.TlsServerCredentials;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.util.NettyUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftPortLimiterTest {

  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  // Less than the time that Netty allows for a handshake.
  private static final int TIMEOUT_MILLIS = 8000;

  @Test
  void aLongHandshakeIsCutOff(@TempDir Path directory) throws IOException {
    var keys = TestCa.create(directory).issueAndOpen("manager/m1").createKeyManager();
    EventLoopGroup network = NettyUtils.newEventLoopGroup("raft", 1, true);
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(HOST, 0),
                TlsServerCredentials.newBuilder().keyManager(keys).build())
            .channelFactory(RaftPortLimiter::createServerChannel)
            .bossEventLoopGroup(network)
            .workerEventLoopGroup(network)
            .build()
            .start();
    try (Socket stranger = new Socket(HOST, server.getPort())) {
      stranger.setSoTimeout(TIMEOUT_MILLIS);
      byte[] recordOf64KiB = {22, 3, 3, -1, -1};
      stranger.getOutputStream().write(Arrays.copyOf(recordOf64KiB, (16 << 10) + 1));
      assertThat(stranger.getInputStream().read()).isNegative();
    } finally {
      server.shutdownNow();
      var _ = network.shutdownGracefully();
    }
  }
}
