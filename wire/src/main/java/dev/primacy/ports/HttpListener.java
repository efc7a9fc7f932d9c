package dev.primacy.ports;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open HTTP port. It uses gRPC's copy of Netty, because the JDK's server does not tell who calls
 * until it has read a request, and so cannot limit a caller.
 */
public final class HttpListener implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(HttpListener.class);

  /** An agent's heap has room for this many TLS handshakes at once. */
  static final int MAX_CONNECTIONS = 250;

  private static final int BACKLOG = 1024;

  // The ports of a process share its heap, and so its budget.
  private static final PortBudget BUDGET =
      new PortBudget("http", MAX_CONNECTIONS, Runtime.getRuntime().maxMemory() / 8, LOGGER::warn);

  private final RequestThreads threads = new RequestThreads();
  private final EventLoopGroup network;
  private final InetSocketAddress address;

  HttpListener(InetSocketAddress wanted, Optional<Supplier<SSLEngine>> tls, HttpPage pages)
      throws IOException {
    requireFree(wanted);
    network =
        new MultiThreadIoEventLoopGroup(
            1, Thread.ofPlatform().name("http-port").daemon().factory(), NioIoHandler.newFactory());
    ChannelFuture bound =
        new ServerBootstrap()
            .group(network)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            // A caller may end its side after the request, and still read the answer.
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    var account = BUDGET.add(channel, channel.remoteAddress());
                    new HttpConnection(channel, account, threads, pages).start(tls);
                  }
                })
            .bind(wanted)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    address = (InetSocketAddress) bound.channel().localAddress();
  }

  /** An agent tries a taken port many times a second, which should cost no thread. */
  private static void requireFree(InetSocketAddress address) throws IOException {
    try (Socket trial = new Socket()) {
      trial.setReuseAddress(true);
      trial.bind(address);
    }
  }

  /** Returns the address, with the port that the kernel has chosen for port 0. */
  public InetSocketAddress address() {
    return address;
  }

  /** Frees the port, and aborts all requests. */
  @Override
  public void close() {
    var _ = network.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    threads.close();
  }
}
