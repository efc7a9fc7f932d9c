package dev.primacy.manager.rpc;

import dev.primacy.ports.ConnectionLimit;
import dev.primacy.ports.PortBudget;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.timeout.ReadTimeoutHandler;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the handshakes on the {@code api} port for each address, puts each connection into the
 * port's budget, and closes silent ones. gRPC's own settings limit only a single connection.
 */
final class ApiPortLimiter {

  private static final Logger LOGGER = LoggerFactory.getLogger(ApiPortLimiter.class);

  private final PortBudget budget;
  // A handshake needs more memory and CPU time than a subscriber, and no certificate.
  private final ConnectionLimit handshakes = new ConnectionLimit("api", LOGGER::warn);
  private final Map<InetSocketAddress, PortBudget.Account> inHandshake = new ConcurrentHashMap<>();
  private final Duration longestSilence;

  ApiPortLimiter(int maxConnections, long maxBytes, Duration longestSilence) {
    this.budget = new PortBudget("api", maxConnections, maxBytes, LOGGER::warn);
    this.longestSilence = longestSilence;
  }

  NettyServerBuilder addTo(
      NettyServerBuilder server, boolean hasTls, BooleanSupplier areStreamsLate) {
    return server
        .channelFactory(() -> new PacedListener(hasTls, areStreamsLate, this::beginHandshake))
        .addTransportFilter(
            new ServerTransportFilter() {
              @Override
              public Attributes transportReady(Attributes transport) {
                onHandshakeDone(transport);
                return transport;
              }
            });
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
  private boolean beginHandshake(Channel listener, WaitingCaller waiting) {
    InetSocketAddress caller = waiting.address();
    if (inHandshake.containsKey(caller) || !handshakes.tryAccept(caller)) {
      return false;
    }
    Channel connection = waiting.toChannel(listener);
    PortBudget.Account account = budget.add(connection, caller);
    inHandshake.put(caller, account);
    connection.closeFuture().addListener(_ -> onClosed(caller, account));
    // gRPC closes a connection only after it has sent a last frame. If the caller is frozen and
    // its socket is full, that never happens.
    connection
        .pipeline()
        .addFirst(new ReadTimeoutHandler(longestSilence.toMillis(), TimeUnit.MILLISECONDS));
    listener.pipeline().fireChannelRead(connection);
    return true;
  }

  private void onHandshakeDone(Attributes transport) {
    if (transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress caller) {
      PortBudget.Account account = inHandshake.remove(caller);
      if (account != null) {
        handshakes.onClosed(caller);
        account.identify(transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
      }
    }
  }

  private void onClosed(InetSocketAddress caller, PortBudget.Account account) {
    if (inHandshake.remove(caller, account)) {
      handshakes.onClosed(caller);
    }
  }
}
