package dev.primacy.agent.server.tls;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CERTIFICATE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_TLS_NOT_REQUIRED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNVERIFIED_SERVER;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.ServerTlsSettings;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.PostgresTls;
import dev.primacy.postgres.datadir.TlsDirectory;
import dev.primacy.postgres.gate.TaskWorker;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps PostgreSQL's certificate up to date, and verifies the servers of all nodes now and then.
 * When all have passed, this node begins to require TLS. Only the host's configuration file can
 * undo that, so an attacker on the network cannot.
 *
 * <p>It writes only the {@link TlsDirectory}. The server's settings follow from that.
 */
public final class TlsWatch implements AutoCloseable {
  private static final Logger LOGGER = LoggerFactory.getLogger(TlsWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration SHORT_INTERVAL = Duration.ofSeconds(2);
  private static final String NO_ANSWER = ": it does not answer";

  private final LocalInstance instance;
  private final AtomicInteger requests = new AtomicInteger();
  private final ServerVerifier verifier = new ServerVerifier();
  private volatile Map<String, String> nodes = Map.of();
  private volatile List<ServerFinding> findings = List.of();
  private boolean closed;

  public TlsWatch(LocalInstance instance) {
    this.instance = instance;
  }

  /** Takes the replication addresses of all nodes, by name. May be called from any thread. */
  public void setNodes(Map<String, String> addresses) {
    if (!addresses.isEmpty() && !addresses.equals(nodes)) {
      nodes = new TreeMap<>(addresses);
      checkSoon();
    }
  }

  public void checkSoon() {
    requests.incrementAndGet();
  }

  public List<ServerFinding> findings() {
    return findings;
  }

  /** Returns the nodes whose servers this one could not verify. */
  public List<String> listRefusedServers() {
    return findings.stream()
        .filter(f -> f.getKind() == SERVER_FINDING_KIND_UNVERIFIED_SERVER)
        .map(ServerFinding::getName)
        .toList();
  }

  /** Updates the files now. Call it before the server is started or copied from another one. */
  public void prepare() throws IOException {
    var _ = updateFiles(); // the next round reports the problems
  }

  private synchronized List<String> updateFiles() throws IOException {
    LocalServerSettings config = instance.config();
    TlsDirectory directory = config.tlsDirectory();
    PostgresTls.Mode mode = config.tls().mode();
    if (closed || (mode == PostgresTls.Mode.OFF && !directory.isDecided())) {
      return List.of();
    }
    if (mode == PostgresTls.Mode.OPTIONAL) {
      directory.setEncrypted(false);
    }
    if (mode != PostgresTls.Mode.AUTO) {
      directory.setRequired(false);
    } else if (!directory.isDecided()) {
      directory.setRequired(!hasRunWithoutTls(config));
    }
    directory.setOffered(
        mode == PostgresTls.Mode.AUTO
            && !directory.isRequired()
            && ConfigurationFiles.readEffectiveValues(config)
                .getOrDefault("ssl", "")
                .matches("(?i)on|1|[ty].*"));
    return ServerTlsSettings.of(config)
        .map(tls -> CertificateInstaller.install(config, tls))
        .orElse(List.of());
  }

  private static boolean hasRunWithoutTls(LocalServerSettings config) throws IOException {
    boolean hasRun =
        Files.exists(config.passFile())
            || config.directory().inspectContents() instanceof DataDirectory.Contents.Data;
    return hasRun
        && !DurableFiles.read(config.hbaFile())
            .orElse("")
            .contains(ServerTlsSettings.buildPlaintextRejectRule(config));
  }

  /**
   * Checks in the background, and more often while there is a finding or a standby gets no stream.
   */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(
        turn ->
            findUnreached(turn)
                .filter(_ -> findings.isEmpty())
                .map(upstream ->
                    Schedule.every(SHORT_INTERVAL).rerunOnChange(upstream, SHORT_INTERVAL))
                .orElse(Schedule.NEVER),
        _ -> checkSoon());
    reconciliation.addCheck(
        _ ->
            Schedule.every(findings.isEmpty() ? INTERVAL : SHORT_INTERVAL)
                .rerunOnChange(requests.get()),
        turn -> instance.gate().run(ChangeKind.STATE_DIRECTORY, () -> check(findUnreached(turn))),
        new TaskWorker("postgres-tls"));
  }

  private static Optional<Address> findUnreached(Turn turn) {
    return turn.server() instanceof ObservedServer.Standby standby && !standby.receiving()
        ? standby
            .upstream()
            .filter(upstream -> !upstream.isSource())
            .flatMap(upstream -> Address.parse(upstream.address()))
        : Optional.empty();
  }

  private void check(Optional<Address> unreached) {
    LocalServerSettings config = instance.config();
    List<ServerFinding> found = new ArrayList<>();
    try {
      updateFiles().forEach(problem -> found.add(buildProblem(problem)));
      if (config.tls().mode() != PostgresTls.Mode.OFF) {
        if (unreached.isPresent()) {
          // Verifies the server that this standby cannot reach, because its certificate may just
          // have expired. This also works without managers.
          var _ = verify(config, unreached.get());
        }
        found.addAll(checkNodes(config));
      }
    } catch (IOException e) {
      found.add(
          buildProblem(
              "the files for PostgreSQL's TLS cannot be updated: " + FailureText.describe(e)));
    }
    found.stream()
        .filter(one -> !findings.contains(one))
        .forEach(one -> LOGGER.warn("{}", Findings.describe(one)));
    findings = List.copyOf(found);
  }

  private List<ServerFinding> checkNodes(LocalServerSettings config) throws IOException {
    boolean required = config.tlsDirectory().isRequired();
    Map<String, String> all = nodes;
    List<ServerFinding> found = new ArrayList<>();
    List<String> obstacles = new ArrayList<>();
    for (Map.Entry<String, String> node : all.entrySet()) {
      String name = node.getKey();
      Optional<Address> address = Address.parse(node.getValue());
      boolean isHere = address.filter(a -> a.host().equals(config.tls().host())).isPresent();
      switch (address.isEmpty() ? new ServerVerifier.Silent() : verify(config, address.get())) {
        case ServerVerifier.Verified(ServerCertificate certificate) -> {
          if (isHere && certificate.expiresSoon()) {
            found.add(
                describeBadDate(
                    name, "its certificate or its CA expires at " + certificate.validUntil()));
          }
        }
        case ServerVerifier.Expired(String reason) -> {
          obstacles.add(name + ": " + reason);
          found.add(describeBadDate(name, reason).toBuilder().setName(name).build());
        }
        case ServerVerifier.Refused(String reason) -> {
          obstacles.add(name + ": " + reason);
          if (required) {
            found.add(describeUnverifiedServer(name, reason));
          }
        }
        case ServerVerifier.Silent _ -> obstacles.add(name + NO_ANSWER);
      }
    }
    if (!required && !all.isEmpty()) {
      requireTlsUnless(obstacles).ifPresent(found::add);
    }
    return found;
  }

  private ServerVerifier.Result verify(LocalServerSettings config, Address server)
      throws IOException {
    ServerVerifier.Result result = verifier.verify(config, server);
    boolean expired = result instanceof ServerVerifier.Expired;
    synchronized (this) {
      if (!closed && (expired || result instanceof ServerVerifier.Verified)) {
        config.tlsDirectory().recordExpired(server, expired);
      }
    }
    return result;
  }

  /** Any node may be the next primary, so one that cannot be verified is reason enough to wait. */
  private synchronized Optional<ServerFinding> requireTlsUnless(List<String> obstacles)
      throws IOException {
    LocalServerSettings config = instance.config();
    if (config.tls().mode() != PostgresTls.Mode.AUTO) {
      return Optional.of(
          describeTlsNotRequired(
              "until agent.postgres.tls.mode is auto",
              "set that key to auto on this node's host, then: primacy reload"));
    }
    if (!obstacles.isEmpty()) {
      return Optional.of(
          describeTlsNotRequired(
              "until it can verify PostgreSQL on all nodes (%s)"
                  .formatted(String.join("; ", obstacles)),
              chooseRemedy(obstacles)));
    }
    if (!closed) {
      config.tlsDirectory().setRequired(true);
      LOGGER.info("all nodes have a valid certificate, so replication requires TLS from now on");
    }
    return Optional.empty();
  }

  /** An adopted or restored server keeps its own {@code ssl} and its own certificate. */
  private static String chooseRemedy(List<String> obstacles) {
    if (obstacles.stream().anyMatch(each -> each.endsWith(ServerCertificate.NO_TLS))) {
      return "to switch TLS on: primacy config set parameters.ssl=on";
    }
    return obstacles.stream().allMatch(each -> each.endsWith(NO_ANSWER))
        ? "start those servers"
        : "set agent.postgres.tls.cert_file on those hosts to a certificate that all nodes trust: see docs/guides/security.md";
  }

  private ServerFinding describeTlsNotRequired(String until, String remedy) {
    return Findings.warning(
        SERVER_FINDING_KIND_TLS_NOT_REQUIRED,
        "",
        (instance.config().tlsDirectory().isEncrypted()
                ? "this node replicates with TLS, but checks no certificate "
                : "this node replicates without requiring TLS ")
            + until,
        remedy);
  }

  private static ServerFinding describeUnverifiedServer(String node, String reason) {
    return Findings.problem(
        SERVER_FINDING_KIND_UNVERIFIED_SERVER,
        node,
        ("PostgreSQL on %1$s cannot be verified: %2$s. Standbys cannot connect to it, so commits may"
                + " stop if %1$s is primary")
            .formatted(node, reason),
        "give it a certificate with its name from a CA that all nodes trust: see docs/guides/security.md");
  }

  private static ServerFinding describeBadDate(String node, String reason) {
    return Findings.problem(
        SERVER_FINDING_KIND_CERTIFICATE,
        "",
        "PostgreSQL on %s: %s. Replication ignores a certificate's validity dates, but applications that verify their server refuse the certificate"
            .formatted(node, reason),
        "renew the certificate");
  }

  private static ServerFinding buildProblem(String sentence) {
    return Findings.problem(
        SERVER_FINDING_KIND_CERTIFICATE,
        "",
        sentence,
        "correct the files on that host; the agent reads them again by itself");
  }

  /** A round that still runs writes no file after this. */
  @Override
  public synchronized void close() {
    closed = true;
  }
}
