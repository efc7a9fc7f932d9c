package dev.primacy.agent.clients.health;

import dev.primacy.agent.adoption.othertools.LocalPatroni;
import dev.primacy.agent.config.HealthAddress;
import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.metrics.Metrics;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.ports.HttpListener;
import dev.primacy.ports.HttpPage;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.tls.CredentialFiles;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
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
 */
public final class AgentPorts implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(AgentPorts.class);
  private static final Duration PATRONI_POLL_INTERVAL = Duration.ofMillis(25);
  private static final int USUAL_PORT = 8008;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
  private static final Duration FIRST_REPORT_TIMEOUT = Duration.ofSeconds(30);

  private interface Opener {
    HttpListener open() throws IOException;
  }

  private record Port(Address address, boolean isRequired, Opener opener) {}

  private final BackgroundTask task = BackgroundTask.create("health-port");
  private final Findings findings = new Findings();
  private final HealthChecks checks;
  private final HttpPage api;
  private final LocalPatroni patroni;
  private final HealthAddress forChecks;
  private final int sharedPort; // 0 without a Patroni
  private final AtomicBoolean isPollScheduled = new AtomicBoolean();
  // The control thread reads these two, and must not wait for the lock.
  private volatile boolean sharesPorts;
  private volatile boolean ownsSharedPorts;

  // Guarded by this.
  private final Map<Port, HttpListener> open = new LinkedHashMap<>();
  private final List<Port> shared = new ArrayList<>();
  private boolean expectsPatroni;
  private int roundsFree;

  /** Opens the ports that Patroni does not need. */
  public AgentPorts(
      Address http,
      Optional<TlsFiles> tls,
      ClusterId cluster,
      Optional<HealthAddress> health,
      Path dataDir,
      HealthChecks checks,
      HttpPage api,
      Metrics metrics)
      throws IOException {
    this.checks = checks;
    this.api = api;
    forChecks = health.orElse(new HealthAddress(http, Optional.empty()));
    patroni = new LocalPatroni(dataDir);
    expectsPatroni = patroni.isRunning() || patroni.startsAtBoot();
    sharedPort =
        expectsPatroni || patroni.hasLeftTrace()
            ? patroni.port().orElse(health.isPresent() ? forChecks.address().port() : USUAL_PORT)
            : 0;
    add(new Port(http, true, () -> AgentPages.serve(http, tls, cluster, this::answer, metrics)));
    if (health.isPresent()) {
      add(createHealthPort(forChecks.address(), true));
    }
    if (expectsPatroni && http.port() == sharedPort) {
      LOGGER.warn(
          "there are no metrics of this agent while Patroni needs port {}; move that address to agent.health, and give agent.http another port",
          sharedPort);
    }
  }

  /**
   * Returns the feature that shares a port with Patroni. The ports themselves are no feature,
   * because they open before the control loop exists, and close before it stops.
   */
  public AgentFeature portSharing() {
    return new AgentFeature() {
      @Override
      public void addDetails(AgentReport report, ServerDetails.Builder details) {
        details.addAllFindings(findings());
      }

      @Override
      public void onReport(AgentReport report) {
        schedulePoll(Duration.ZERO); // the report may say that the node is no longer managed
      }
    };
  }

  /** A managed node that has its ports need not watch for Patroni. */
  boolean needsPolling() {
    return sharesPorts && !(checks.isManaged() && ownsSharedPorts);
  }

  private void schedulePoll(Duration delay) {
    if (needsPolling() && !task.isShutDown() && isPollScheduled.compareAndSet(false, true)) {
      task.schedule(delay, this::poll);
    }
  }

  private void poll() {
    try {
      updateSharedPorts();
    } finally {
      isPollScheduled.set(false);
      schedulePoll(PATRONI_POLL_INTERVAL);
    }
  }

  /** A check waits for a new agent, because a 503 would say that the server has lost its role. */
  private HttpPage.Response answer(HttpPage.Request request) throws IOException {
    if (PatroniChecks.isRoleCheck(request.uri())) {
      await(FIRST_REPORT_TIMEOUT, checks::isInformed);
    }
    return api.respond(request);
  }

  private static void await(Duration limit, BooleanSupplier condition) throws IOException {
    // An HTTP port that has too many requests aborts a request by interrupting its thread.
    Deadline end = Deadline.after(limit, Thread.currentThread()::isInterrupted);
    boolean _ = end.await(POLL_INTERVAL, condition::getAsBoolean);
  }

  /** Reads the certificate now, so that a bad one is noticed long before Patroni stops. */
  private Port createHealthPort(Address address, boolean isRequired) throws IOException {
    Optional<PostgresTls.KeyFiles> files = forChecks.tls();
    Optional<SSLContext> tls =
        files.isPresent() ? Optional.of(createSslContext(files.get())) : Optional.empty();
    return new Port(address, isRequired, () -> AgentPages.serveHealth(address, tls, this::answer));
  }

  private static SSLContext createSslContext(PostgresTls.KeyFiles files) throws IOException {
    try {
      return CredentialFiles.createSslContext(files.certFile(), files.keyFile());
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
      sharesPorts = true;
      ownsSharedPorts = false;
      if (checks.isManaged()) {
        openSharedPorts();
      }
    } else {
      open.put(port, port.opener().open());
    }
  }

  /** Opens or closes the shared port, as Patroni comes and goes. */
  synchronized void updateSharedPorts() {
    if (task.isShutDown()) {
      return;
    }
    if (checks.isManaged()) {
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
    expectsPatroni &= !checks.isManaged();
    for (Port port : shared) {
      if (!open.containsKey(port) && !tryToOpen(port)) {
        return;
      }
    }
    ownsSharedPorts = true;
  }

  private boolean tryToOpen(Port port) {
    Address address = port.address();
    try {
      open.put(port, port.opener().open());
      LOGGER.info("this agent now answers the health checks on {}", address);
      publishFindings(List.of());
      return true;
    } catch (IOException e) {
      if (port.isRequired()) {
        // The port may belong to a Patroni that the agent cannot see.
        expectsPatroni = true;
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
    ownsSharedPorts = false;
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
    synchronized (this) {
      open.values().forEach(HttpListener::close);
    }
  }
}
