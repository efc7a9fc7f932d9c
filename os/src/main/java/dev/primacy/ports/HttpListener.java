package dev.primacy.ports;

import com.sun.net.httpserver.HttpHandler;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * Accepts the connections of an HTTP port, and answers one request on each. A full port closes an
 * idle connection for each new one. The JDK's server would refuse the new one, so anybody could
 * make the health checks fail.
 */
public final class HttpListener implements AutoCloseable {

  /** Whether another process may listen on the port already. */
  public enum Binding {
    /** Fails if the port is taken. */
    ALONE,
    /** Joins a listener that has called {@link HttpListener#share}. */
    JOIN
  }

  private static final int MAX_CONNECTIONS = 100;
  private static final int BACKLOG = 1024;
  private static final int SWEEP_MILLIS = 1000;
  private static final Duration FOR_REQUEST = Duration.ofSeconds(5);
  private static final Duration FOR_DOWNLOAD = Duration.ofMinutes(1);
  private static final Duration FOR_LAST_ANSWERS = Duration.ofMillis(100);
  // Longer than a TCP handshake with a load balancer.
  private static final int SILENCE_MILLIS = 100;
  private static final Duration FOR_DRAIN = Duration.ofSeconds(5);
  private static final Duration PAUSE = Duration.ofMillis(10);
  private static final String NEEDS_TLS =
      """
      HTTP/1.1 400 This port needs HTTPS\r
      Content-Type: text/plain\r
      Connection: close\r
      \r
      This port of Primacy needs HTTPS and a certificate:
        curl --cacert roots.pem --cert client-NAME.pem https://HOST:PORT/
      For health checks without TLS, set agent.health. To see the cluster: primacy status
      """;

  private final ServerSocket listener = new ServerSocket();
  private final Optional<SSLContext> tls;
  private final boolean needsCertificate;
  private final Executor threads;
  private final HttpHandler pages;
  private final Semaphore room = new Semaphore(MAX_CONNECTIONS);
  // The connections that wait for their callers, with the time at which they are closed.
  private final Map<Socket, Deadline> idle = new ConcurrentHashMap<>();
  private final Thread acceptor;
  private volatile boolean isDraining;

  HttpListener(
      InetSocketAddress address,
      Binding binding,
      Optional<SSLContext> tls,
      boolean needsCertificate,
      Executor threads,
      HttpHandler pages)
      throws IOException {
    this.tls = tls;
    this.needsCertificate = needsCertificate;
    this.threads = threads;
    this.pages = pages;
    try {
      listener.setSoTimeout(SILENCE_MILLIS);
      if (binding == Binding.JOIN) {
        share();
      }
      listener.bind(address, BACKLOG);
    } catch (IOException e) {
      listener.close();
      throw e;
    }
    acceptor = TaskSupervisor.spawn("http-port", this::acceptAll);
  }

  /** Returns the address, with the port that the kernel has chosen for port 0. */
  public InetSocketAddress address() {
    return new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
  }

  /** Lets another process of this user listen on the port too, with {@link Binding#JOIN}. */
  public void share() throws IOException {
    listener.setOption(StandardSocketOptions.SO_REUSEPORT, true);
  }

  private void acceptAll() {
    while (!listener.isClosed()) {
      boolean endsAtSilence = isDraining;
      try {
        admit(listener.accept());
      } catch (SocketTimeoutException e) {
        if (endsAtSilence) {
          return;
        }
      } catch (IOException e) {
        LockSupport.parkNanos(PAUSE.toNanos()); // no file can be opened
      } catch (InterruptedException e) {
        return;
      }
      idle.forEach((socket, limit) -> {
        if (limit.hasPassed()) {
          drop(socket);
        }
      });
    }
  }

  private void admit(Socket socket) throws InterruptedException {
    boolean hasRoom = room.tryAcquire();
    while (!hasRoom) {
      if (listener.isClosed()) {
        drop(socket);
        return;
      }
      boolean hasDropped = dropOneOfBusiestCaller();
      hasRoom =
          room.tryAcquire(hasDropped ? SWEEP_MILLIS : PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    }
    idle.put(socket, Deadline.after(FOR_REQUEST));
    try {
      threads.execute(() -> serve(socket));
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      // The host allows no further thread now. The port must work again afterwards.
      drop(socket);
      room.release();
    }
  }

  private boolean dropOneOfBusiestCaller() {
    Optional<Socket> oldest =
        idle.entrySet().stream()
            .collect(Collectors.groupingBy(entry -> entry.getKey().getInetAddress()))
            .values()
            .stream()
            .max(Comparator.comparingInt(List::size))
            .flatMap(all ->
                all.stream().min(Comparator.comparingLong(entry -> entry.getValue().atNanos())))
            .map(Map.Entry::getKey);
    oldest.ifPresent(this::drop);
    return oldest.isPresent();
  }

  private void serve(Socket socket) {
    try {
      socket.setTcpNoDelay(true);
      if (tls.isPresent()) {
        answerWithTls(socket, tls.get());
      } else {
        answer(socket, socket);
      }
      // Closing with unread input would reset the connection, and could destroy the answer.
      idle.put(socket, Deadline.after(Duration.ofMillis(SWEEP_MILLIS)));
      socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // The caller has left, is too slow, or does not speak this protocol.
    } finally {
      drop(socket);
      room.release();
    }
  }

  private void answerWithTls(Socket socket, SSLContext context) throws IOException {
    byte[] first = socket.getInputStream().readNBytes(1);
    if (first.length == 0) {
      return;
    }
    if (needsCertificate && Character.isUpperCase(first[0])) { // as in GET; TLS begins with 22
      socket.getOutputStream().write(NEEDS_TLS.getBytes(StandardCharsets.US_ASCII));
      socket.shutdownOutput();
      return;
    }
    SSLSocket secure =
        (SSLSocket)
            context.getSocketFactory().createSocket(socket, new ByteArrayInputStream(first), true);
    secure.setNeedClientAuth(needsCertificate);
    answer(socket, secure);
  }

  private void answer(Socket socket, Socket decrypted) throws IOException {
    BufferedExchange exchange = BufferedExchange.read(decrypted);
    idle.remove(socket);
    pages.handle(exchange);
    idle.put(socket, Deadline.after(FOR_DOWNLOAD));
    exchange.send();
    decrypted.shutdownOutput();
  }

  private void drop(Socket socket) {
    idle.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      // It is closed anyway.
    }
  }

  /**
   * Closes ports whose new callers go to another process. It first answers the earlier callers,
   * because the kernel would reset those that are not accepted yet.
   */
  public static void drainAndClose(Collection<HttpListener> ports) {
    Deadline end = Deadline.after(FOR_DRAIN);
    ports.forEach(port -> port.isDraining = true);
    for (HttpListener port : ports) {
      try {
        boolean _ = port.acceptor.join(end.remaining());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      port.close(end.remaining());
    }
  }

  /** Calls {@link #drainAndClose} when this process ends or gets SIGTERM. */
  public static void drainAtExit(Collection<HttpListener> ports) {
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> drainAndClose(ports)));
  }

  /** Frees the port, and gives the requests that have begun a moment to finish. */
  @Override
  public void close() {
    close(FOR_LAST_ANSWERS);
  }

  private void close(Duration forLastAnswers) {
    try {
      listener.close();
      acceptor.join();
      boolean _ =
          room.tryAcquire(MAX_CONNECTIONS, forLastAnswers.toMillis(), TimeUnit.MILLISECONDS);
    } catch (IOException e) {
      // It is closed anyway.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    idle.keySet().forEach(this::drop);
  }
}
