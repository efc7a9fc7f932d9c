package dev.primacy.manager.rpc;

import dev.primacy.tls.TlsFiles;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** Serves one gRPC service of a manager on a port of its own. */
public final class LoopbackServer implements AutoCloseable {

  private final Server server;

  public LoopbackServer(BindableService service) throws IOException {
    this(List.of(service), Optional.empty());
  }

  /** With a certificate, the server has all checks and limits of a manager's port. */
  public LoopbackServer(List<BindableService> services, Optional<TlsFiles> tls) throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    NettyServerBuilder builder =
        tls.isPresent()
            ? ApiPort.createServerBuilder(address, tls, _ -> {})
            : NettyServerBuilder.forAddress(address).intercept(new CallerHost());
    services.forEach(builder::addService);
    server = builder.build().start();
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
