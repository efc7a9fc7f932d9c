package dev.primacy.agent.clients.health;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.primacy.agent.adoption.othertools.LocalPatroni;
import dev.primacy.agent.config.HealthAddress;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.metrics.Metrics;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpListener.Binding;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.process.Libc;
import dev.primacy.tls.CredentialFiles;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the agent's HTTP ports, and shares that of the health checks with a Patroni of the same
 * data.
 *
 * <p>Patroni ends at its start if its port is taken. So while the node is only observed, the agent
 * takes that port only from a paused Patroni, and closes it as soon as a new Patroni process
 * appears. Python needs some hundred milliseconds before it listens. A managed node keeps the port.
 *
 * <p>Between two agents, a {@link StandIn} has the ports. It keeps them until this agent can
 * answer. At each change both listen for a moment, so that no check is refused.
 */
public final class AgentPorts implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(AgentPorts.class);
  private static final int INTERVAL_MILLIS = 25;
  private static final int USUAL_PORT = 8008;
  private static final Duration POLL = Duration.ofMillis(2);
  private static final Duration FOR_FIRST_REPORT = Duration.ofSeconds(30);
  private static final Duration PATIENCE = Duration.ofSeconds(2);
  private static final Duration PATIENCE_WITH_STAND_IN = Duration.ofSeconds(15);

  private interface Opener {
    HttpListener open(Binding binding) throws IOException;
  }

  private record Port(Address address, boolean isRequired, StandInState.Tls tls, Opener opener) {}

  private final BackgroundTask task = BackgroundTask.create("health-port");
  private final Findings findings = new Findings();
  private final HealthChecks checks;
  private final HttpHandler api;
  private final StandInProcess standIn;
  private final LocalPatroni patroni;
  private final HealthAddress forChecks;
  private final int sharedPort; // 0 without a Patroni

  // Guarded by this.
  private final Map<Port, HttpListener> open = new LinkedHashMap<>();
  private final List<Port> shared = new ArrayList<>();
  private final List<Port> deferred = new ArrayList<>();
  private boolean waitsForTakeOver;
  private boolean expectsPatroni;
  private int roundsFree;
  private Deadline optionalUntil = Deadline.after(Duration.ZERO);

  /** Opens the ports that Patroni does not need. */
  public AgentPorts(
      Address http,
      Optional<TlsFiles> tls,
      ClusterId cluster,
      Optional<HealthAddress> health,
      Path dataDir,
      StandInProcess standIn,
      HealthChecks checks,
      HttpHandler api,
      Metrics metrics)
      throws IOException {
    this.checks = checks;
    this.api = api;
    this.standIn = standIn;
    waitsForTakeOver = standIn.isPreviousRunning();
    forChecks = health.orElse(new HealthAddress(http, Optional.empty()));
    patroni = new LocalPatroni(dataDir);
    expectsPatroni = patroni.isRunning() || patroni.startsAtBoot();
    sharedPort =
        expectsPatroni || patroni.hasLeftTrace()
            ? patroni.port().orElse(health.isPresent() ? forChecks.address().port() : USUAL_PORT)
            : 0;
    add(
        new Port(
            http,
            true,
            tls.map(StandInState.Tls::mutual).orElse(StandInState.Tls.OFF),
            binding -> AgentPages.serve(http, binding, tls, cluster, this::answer, metrics)));
    if (health.isPresent()) {
      add(createHealthPort(forChecks.address(), true));
    }
    if (expectsPatroni && http.port() == sharedPort) {
      LOGGER.warn(
          "there are no metrics of this agent while Patroni needs port {}; move that address to agent.health, and give agent.http another port",
          sharedPort);
    }
  }

  public synchronized void start() {
    standIn.start(this::listOpenPorts);
    if (waitsForTakeOver || !shared.isEmpty()) {
      task.repeat(Duration.ZERO, Duration.ofMillis(INTERVAL_MILLIS), this::update);
    }
  }

  /** A check waits for a new agent, because a 503 would say that the server has lost its role. */
  private void answer(HttpExchange exchange) throws IOException {
    if (PatroniChecks.isRoleCheck(exchange.getRequestURI())) {
      standIn.onRoleCheck();
      await(FOR_FIRST_REPORT, () -> checks.isInformed(PATIENCE));
    }
    api.handle(exchange);
  }

  private static void await(Duration limit, BooleanSupplier condition) throws IOException {
    try {
      boolean _ = Deadline.after(limit).await(POLL, condition::getAsBoolean);
    } catch (SQLException e) {
      throw new IOException(e);
    }
  }

  private synchronized void update() {
    if (task.isShutDown() || (waitsForTakeOver && !tryToTakeOver())) {
      return;
    }
    deferred.removeIf(port ->
        tryToOpen(port, Binding.ALONE) || (!port.isRequired() && optionalUntil.hasPassed()));
    if (!shared.isEmpty()) {
      updateSharedPorts();
    } else if (deferred.isEmpty()) {
      task.shutDown();
    }
  }

  private boolean tryToTakeOver() {
    if (standIn.isPreviousRunning()) {
      if (!checks.isInformed(PATIENCE_WITH_STAND_IN)) {
        return false;
      }
      // The first commit is slow, so it comes while the stand-in still answers.
      boolean _ = checks.passes(URI.create("/primary"));
      deferred.removeIf(this::tryToJoin);
      if (checks.isManaged()) {
        shared.forEach(this::tryToJoin);
      }
      Libc.preferSecondListeners();
      standIn.terminatePrevious();
    }
    waitsForTakeOver = false;
    optionalUntil = Deadline.after(PATIENCE);
    return true;
  }

  /** Joins only this node's stand-in, because another agent's port may be shared too. */
  private boolean tryToJoin(Port port) {
    return standIn.isPreviousListening(port.address()) && tryToOpen(port, Binding.JOIN);
  }

  private synchronized List<StandInState.Port> listOpenPorts() {
    return open.keySet().stream()
        .map(port -> new StandInState.Port(port.address(), port.tls()))
        .toList();
  }

  /** Reads the certificate now, so that a bad one is noticed long before Patroni stops. */
  private Port createHealthPort(Address address, boolean isRequired) throws IOException {
    Optional<PostgresTls.KeyFiles> files = forChecks.tls();
    Optional<SSLContext> tls =
        files.isPresent() ? Optional.of(createSslContext(files.get())) : Optional.empty();
    return new Port(
        address,
        isRequired,
        files.map(StandInState.Tls::serverOnly).orElse(StandInState.Tls.OFF),
        binding -> AgentPages.serveHealth(address, binding, tls, this::answer));
  }

  private static SSLContext createSslContext(PostgresTls.KeyFiles files) throws IOException {
    try {
      return CredentialFiles.createSslContext(files.certificate(), files.key());
    } catch (IOException e) {
      throw new IOException("agent.health_tls: " + e.getMessage(), e);
    }
  }

  /** Also answers the health checks on 127.0.0.1, if that address is free. */
  public void addLoopback() {
    Address own = forChecks.address();
    try {
      if (!own.isLoopback() && !List.of("0.0.0.0", "::").contains(own.host())) {
        add(createHealthPort(new Address("127.0.0.1", own.port()), false));
      }
    } catch (IOException e) {
      LOGGER.debug("there is no port for health checks on loopback", e);
    }
  }

  private synchronized void add(Port port) throws IOException {
    if (sharedPort != 0 && port.address().port() == sharedPort) {
      shared.add(port);
    } else if (waitsForTakeOver) {
      deferred.add(port);
    } else {
      open.put(port, port.opener().open(Binding.ALONE));
    }
  }

  /** Opens or closes the shared port, as Patroni comes and goes. */
  synchronized void updateSharedPorts() {
    if (task.isShutDown()) {
      return;
    }
    if (checks.isManaged()) {
      expectsPatroni = false;
      openSharedPorts();
    } else if (patroni.isRunning()) {
      expectsPatroni = true;
      followRunningPatroni();
    } else if (checks.isServerRunning() && (!expectsPatroni || patroni.isPaused())) {
      openSharedPorts();
    }
  }

  /**
   * A Patroni that stops closes its port well before its process ends. One that reloads a
   * certificate closes it too, but only for an instant.
   */
  private void followRunningPatroni() {
    if (!patroni.hasListened()) {
      closeSharedPorts();
      if (patroni.isPaused()) {
        patroni.findListener(sharedPort);
      }
    }
    boolean hasLeft =
        patroni.hasListened() && patroni.isPaused() && isFree(shared.getFirst().address());
    roundsFree = hasLeft ? roundsFree + 1 : 0;
    if (roundsFree > 1) {
      openSharedPorts();
    }
  }

  private static boolean isFree(Address address) {
    try (ServerSocket trial = new ServerSocket()) {
      trial.bind(new InetSocketAddress(address.host(), address.port()));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private void openSharedPorts() {
    for (Port port : shared) {
      if (!open.containsKey(port) && !tryToOpen(port, Binding.ALONE)) {
        return;
      }
    }
  }

  private boolean tryToOpen(Port port, Binding binding) {
    Address address = port.address();
    try {
      open.put(port, port.opener().open(binding));
      LOGGER.info("this agent now answers the health checks on {}", address);
      publishFindings(List.of());
      return true;
    } catch (IOException e) {
      if (port.isRequired()) {
        expectsPatroni = true; // perhaps one that the agent cannot see
        publishFindings(
            checks.isManaged()
                ? List.of(
                    Findings.problem(
                        ServerFindingKind.SERVER_FINDING_KIND_HEALTH_PORT_TAKEN,
                        "",
                        "the agent cannot listen on %s (%s), so load balancers do not learn this node's role from it"
                            .formatted(address, e.getMessage()),
                        "stop the program that has the port: ss -ltnp"))
                : List.of());
      }
      return false;
    }
  }

  private void closeSharedPorts() {
    publishFindings(List.of());
    for (Port port : shared) {
      HttpListener server = open.remove(port);
      if (server != null) {
        server.close();
        LOGGER.info("Patroni starts again, so this agent stops listening on {}", port.address());
      }
    }
  }

  private void publishFindings(List<ServerFinding> found) {
    findings.publish("the port for health checks", found);
  }

  public List<ServerFinding> findings() {
    return findings.all();
  }

  @Override
  public void close() {
    task.cancel();
    List<HttpListener> listeners;
    synchronized (this) {
      listeners = List.copyOf(open.values());
    }
    try {
      for (HttpListener listener : listeners) {
        listener.share();
      }
    } catch (IOException e) {
      LOGGER.debug("the stand-in gets the ports only once they are closed", e);
    }
    if (standIn.handOver()) {
      Libc.preferSecondListeners();
      HttpListener.drainAndClose(listeners);
    } else {
      listeners.forEach(HttpListener::close);
    }
  }
}
