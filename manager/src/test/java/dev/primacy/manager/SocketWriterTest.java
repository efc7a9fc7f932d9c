package dev.primacy.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests writes past Netty on real sockets. Netty uses Java's TLS where it has no OpenSSL. */
final class SocketWriterTest {

  private static final int FAR_MORE_THAN_A_SOCKET_HOLDS = 8 << 20;

  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final byte[] data = new byte[FAR_MORE_THAN_A_SOCKET_HOLDS + SocketWriter.LONGEST_WRITE];
  @TempDir private Path directory;
  private Channel channel;
  private Socket reader;

  @BeforeEach
  void connect() throws IOException, InterruptedException {
    new Random(1).nextBytes(data);
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      channel =
          new Bootstrap()
              .group(thread)
              .channel(NioSocketChannel.class)
              .option(ChannelOption.SO_SNDBUF, 64 * 1024)
              .handler(new ChannelInboundHandlerAdapter())
              .connect(server.getLocalSocketAddress())
              .sync()
              .channel();
      reader = server.accept();
      reader.setSoTimeout(20_000);
    }
  }

  @AfterEach
  void close() throws IOException {
    reader.close();
    var _ = thread.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "OPENSSL", "JDK"})
  void whatAFullSocketDoesNotTakeArrivesLaterAndInOrder(String tls) throws Exception {
    SocketWriter writer = writer(tls);
    int written = on(() -> fill(writer));
    assertThat(written).isPositive().isLessThan(FAR_MORE_THAN_A_SOCKET_HOLDS);
    var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(data, written, 100));

    assertThat(ByteBuffer.wrap(reader.getInputStream().readNBytes(written + 100)))
        .isEqualTo(ByteBuffer.wrap(data, 0, written + 100));
    assertThat(on(writer::mayWrite)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "OPENSSL"})
  void nothingOvertakesWhatNettyHasNotFlushed(String tls) throws Exception {
    SocketWriter writer = writer(tls);
    var _ = on(() -> channel.write(Unpooled.wrappedBuffer(data, 0, 100)));
    assertThat(on(writer::mayWrite)).isFalse();
  }

  /** Otherwise the subscriber would miss a message, and the manager would take it for sent. */
  @ParameterizedTest
  @ValueSource(strings = {"OPENSSL", "JDK"})
  void whatCannotBeEncryptedClosesTheConnection(String tls) throws Exception {
    SocketWriter writer = writer(tls);
    assertThat(
            on(() -> {
              channel.pipeline().get(SslHandler.class).engine().closeOutbound();
              writer.write(ByteBuffer.wrap(data, 0, 100));
              return channel.isOpen();
            }))
        .isFalse();
  }

  /**
   * The subscriber's sender learns of the end a moment later. By then OpenSSL's memory is freed.
   */
  @ParameterizedTest
  @ValueSource(strings = {"none", "OPENSSL"})
  void aWriteAfterTheEndOfTheConnectionDoesNothing(String tls) throws Exception {
    SocketWriter writer = writer(tls);
    reader.close();
    await().until(() -> channel.pipeline().first() == null);
    ByteBuffer late = ByteBuffer.wrap(data, 0, 100);
    var _ = on(Executors.callable(() -> writer.write(late)));
    assertThat(late.remaining()).isEqualTo(100);
  }

  @Test
  void aRestThatNettyCannotTakeClosesTheConnection() throws Exception {
    SocketWriter writer = writer("none");
    channel
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(
                  ChannelHandlerContext context, Object rest, ChannelPromise promise) {
                ReferenceCountUtil.release(rest);
                promise.tryFailure(new IOException("no memory"));
              }
            });
    assertThat(on(() -> fill(writer))).isLessThan(FAR_MORE_THAN_A_SOCKET_HOLDS);
    assertThat(channel.isOpen()).isFalse();
  }

  /** Writes as long as that is allowed, and returns how many bytes that were. */
  private int fill(SocketWriter writer) {
    int written = 0;
    while (written < FAR_MORE_THAN_A_SOCKET_HOLDS && channel.isOpen() && writer.mayWrite()) {
      writer.write(ByteBuffer.wrap(data, written, SocketWriter.LONGEST_WRITE));
      written += SocketWriter.LONGEST_WRITE;
    }
    return written;
  }

  private SocketWriter writer(String tls) throws Exception {
    if (!tls.equals("none")) {
      secure(SslProvider.valueOf(tls));
    }
    return on(() -> new SocketWriter(channel.pipeline().lastContext()));
  }

  private void secure(SslProvider provider) throws Exception {
    TestCa.create(directory).issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    TlsFiles files = TlsFiles.open(directory, CertificateRole.MANAGER, _ -> {});
    SslHandler encryption =
        SslContextBuilder.forServer(files.keyManager())
            .sslProvider(provider)
            .build()
            .newHandler(channel.alloc());
    var _ = on(() -> channel.pipeline().addFirst(encryption));
    SSLSocket secured =
        (SSLSocket)
            files
                .context(Set.of(CertificateRole.MANAGER))
                .getSocketFactory()
                .createSocket(reader, "localhost", reader.getPort(), true);
    secured.startHandshake();
    var _ = encryption.handshakeFuture().get(20, TimeUnit.SECONDS);
    reader = secured;
  }

  private <T> T on(Callable<T> work) throws Exception {
    return channel.eventLoop().submit(work).get(20, TimeUnit.SECONDS);
  }
}
