package dev.primacy.agent.clients.health;

import com.sun.net.httpserver.HttpHandler;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.os.Deadline;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpListener.Binding;
import dev.primacy.postgres.process.Postmaster;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A small process that answers the health checks between the end of an agent and the start of the
 * next (decision 0062). Its standard input is a pipe from the agent, so it also notices a kill at
 * once. It ends with PostgreSQL, and the next agent terminates it.
 */
final class StandIn {

  static final String READY = "ready";
  static final String LISTENING = "listening";

  // TimeoutStartSec of the agent's unit. After that, the agent was stopped for good.
  private static final Duration LONGEST_RESTART = Duration.ofMinutes(5);
  private static final Duration RETRY = Duration.ofMillis(5);
  private static final Duration INTERVAL = Duration.ofMillis(100);
  private static final int FOR_TRIAL_MILLIS = 10_000;

  private StandIn() {}

  static void main() throws IOException, InterruptedException {
    DataInputStream agent = new DataInputStream(System.in);
    Optional<StandInState> next = StandInState.readFrom(agent);
    StandInState last = next.orElseThrow();
    loadClasses(last);
    System.out.println(READY);
    while (next.isPresent()) {
      last = next.get();
      next = StandInState.readFrom(agent);
    }
    serve(last);
  }

  /** Tries everything once, because the next agent's start may leave little processor time. */
  private static void loadClasses(StandInState state) throws IOException {
    try (StandInChecks checks = new StandInChecks(state)) {
      boolean _ = checks.passes(URI.create("/replica"));
      var _ = checks.findManagedServer();
      for (StandInState.Port port : state.host().ports()) {
        try (HttpListener trial =
                port.open(
                    new Address("127.0.0.1", 0), Binding.ALONE, state.host().cluster(), checks);
            Socket caller = createCaller(port.tls())) {
          caller.setSoTimeout(FOR_TRIAL_MILLIS);
          caller.connect(trial.address());
          caller
              .getOutputStream()
              .write("GET /health HTTP/1.0\n\n".getBytes(StandardCharsets.US_ASCII));
          byte[] _ = caller.getInputStream().readAllBytes();
        } catch (IOException e) {
          // The caller may not trust the certificate. Most classes are loaded by then.
        }
      }
    }
  }

  private static Socket createCaller(StandInState.Tls tls) throws IOException {
    return tls.mode() == StandInState.TlsMode.OFF
        ? new Socket()
        : tls.createSslContext().getSocketFactory().createSocket();
  }

  private static void serve(StandInState state) throws IOException, InterruptedException {
    StandInChecks checks = new StandInChecks(state);
    Optional<Postmaster> server = checks.findManagedServer();
    List<StandInState.Port> closed = new ArrayList<>(state.host().ports());
    List<HttpListener> open = new CopyOnWriteArrayList<>();
    HttpListener.drainAtExit(open);
    ClusterId cluster = state.host().cluster();
    if (server.isPresent()) {
      closed.removeIf(port -> tryToOpen(port, state.binding(), cluster, checks, open));
      System.out.println(LISTENING);
    }
    Deadline soon = Deadline.after(Duration.ofSeconds(2));
    Deadline end = Deadline.after(LONGEST_RESTART);
    while (server.filter(Postmaster::isAlive).isPresent() && !end.hasPassed()) {
      closed.removeIf(port -> tryToOpen(port, Binding.ALONE, cluster, checks, open));
      Thread.sleep(closed.isEmpty() || soon.hasPassed() ? INTERVAL : RETRY);
    }
  }

  private static boolean tryToOpen(
      StandInState.Port port,
      Binding binding,
      ClusterId cluster,
      HttpHandler checks,
      List<HttpListener> open) {
    try {
      HttpListener listener = port.open(port.address(), binding, cluster, checks);
      open.add(listener);
      listener.share();
      return true;
    } catch (IOException e) {
      return false; // the agent has not closed it yet
    }
  }
}
