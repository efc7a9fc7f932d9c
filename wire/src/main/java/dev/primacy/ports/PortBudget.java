package dev.primacy.ports;

import dev.primacy.tls.WarningLimit;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Shares a port's connections and buffers among its callers. If either runs out, the caller that
 * has the most loses a connection. So one caller may use all that is free, but keeps no other out.
 *
 * <p>A caller is a certificate, or an address until it has shown one. A holder's name would not do:
 * the thief of a revoked certificate could then close the connections of its replacement.
 */
public final class PortBudget {

  private final String port;
  private final int maxConnections;
  private final long maxBytes;
  private final WarningLimit log;
  // Guarded by this. Each caller's oldest connection comes first.
  private final Map<String, Set<Account>> callers = new LinkedHashMap<>();
  private int connections;
  private long bytes;

  /**
   * @param port the name of the port for the log
   */
  public PortBudget(String port, int maxConnections, long maxBytes, Consumer<String> log) {
    this.port = port;
    this.maxConnections = maxConnections;
    this.maxBytes = maxBytes;
    this.log = new WarningLimit(log);
  }

  /** Counts a new connection until it is closed. */
  public Account add(Channel connection, InetSocketAddress from) {
    Account account = new Account(from.getAddress().getHostAddress());
    connection.pipeline().addFirst(account);
    return account;
  }

  private void insert(Account account) {
    callers.computeIfAbsent(account.caller, _ -> new LinkedHashSet<>()).add(account);
    connections++;
    bytes += account.countedBytes;
  }

  private boolean remove(Account account) {
    Set<Account> same = callers.get(account.caller);
    if (same == null || !same.remove(account)) {
      return false;
    }
    if (same.isEmpty()) {
      callers.remove(account.caller);
    }
    connections--;
    bytes -= account.countedBytes;
    return true;
  }

  private synchronized void onOpened(Account account) {
    insert(account);
    if (connections > maxConnections) {
      evict(findGreediest(_ -> 1).iterator().next(), "connections");
    }
  }

  private synchronized void onTraffic(Account account) {
    if (callers.getOrDefault(account.caller, Set.of()).contains(account)) {
      recount(account);
    }
    if (bytes > maxBytes) {
      // Other threads free buffers too, without any traffic.
      callers.values().forEach(same -> same.forEach(this::recount));
    }
    while (bytes > maxBytes) {
      Set<Account> largest = findGreediest(each -> each.countedBytes);
      evict(findLargest(largest, each -> each.countedBytes), "unfinished or unread messages");
    }
  }

  /**
   * Returns the connections of the caller that uses the most. Callers without a certificate are
   * summed up for the comparison with each certificate, because one host can have many addresses.
   */
  private Set<Account> findGreediest(ToLongFunction<Account> use) {
    ToLongFunction<Set<Account>> total = same -> same.stream().mapToLong(use).sum();
    List<Set<Account>> strangers =
        callers.values().stream().filter(same -> !same.iterator().next().isIdentified).toList();
    Set<Account> largest = findLargest(callers.values(), total);
    return strangers.stream().mapToLong(total).sum() > total.applyAsLong(largest)
        ? findLargest(strangers, total)
        : largest;
  }

  private void recount(Account account) {
    var metric = account.allocator.metric();
    long used = metric.usedHeapMemory() + metric.usedDirectMemory();
    bytes += used - account.countedBytes;
    account.countedBytes = used;
  }

  private static <T> T findLargest(Collection<T> all, ToLongFunction<T> size) {
    return Collections.max(all, Comparator.comparingLong(size));
  }

  private void evict(Account account, String what) {
    log.accept(
        "the %s port is full, and closes connections of %s, which has the most %s"
            .formatted(port, account.caller, what));
    remove(account);
    account.abort();
  }

  /** What one connection uses, and whose it is. */
  public final class Account extends ChannelDuplexHandler {

    // This allocator counts the connection's memory in whole buffers. The size of a message would
    // understate it, because each byte of the message can keep a different buffer alive.
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false, true);
    private volatile @Nullable ChannelHandlerContext context;
    private volatile String caller;
    private long countedBytes; // guarded by the budget
    private boolean isIdentified; // guarded by the budget

    private Account(String address) {
      caller = address;
    }

    String caller() {
      return caller;
    }

    /** Counts the connection for its certificate from now on, if it has one. */
    public void identify(@Nullable SSLSession session) {
      String certificate;
      try {
        certificate = CallerIdentity.of(session).certificate().toString();
      } catch (CertificateException _) {
        return;
      }
      synchronized (PortBudget.this) {
        if (remove(this)) {
          caller = certificate;
          isIdentified = true;
          insert(this);
        }
      }
    }

    /** Closes the socket at once. TLS and HTTP/2 would first wait until the caller reads. */
    void abort() {
      ChannelHandlerContext first = context;
      if (first != null) {
        var _ = first.close();
      }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
      context = added;
      added.channel().config().setAllocator(allocator);
      onOpened(this);
    }

    @Override
    public void channelRead(ChannelHandlerContext first, Object received) {
      first.fireChannelRead(received);
      onTraffic(this);
    }

    @Override
    public void flush(ChannelHandlerContext first) {
      first.flush();
      onTraffic(this);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext removed) {
      synchronized (PortBudget.this) {
        remove(this);
      }
    }
  }
}
