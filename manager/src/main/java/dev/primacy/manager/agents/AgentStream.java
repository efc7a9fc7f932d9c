package dev.primacy.manager.agents;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.PeerProbed;
import dev.primacy.api.v1.SlowVolumes;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.rpc.CallerHost;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.wire.ReportDecoder;
import dev.primacy.wire.VolumeMapper;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One agent's stream to this manager. It stands for its node from the first report on. */
final class AgentStream implements StreamObserver<AgentMessage> {

  // A stream that is silent for longer does not keep another agent out: its host may be gone.
  private static final long LIVE_NANOS = 1_200_000_000L;

  private static final long ANSWER_NANOS = 1_000_000_000L;

  // A Raft follower confirms a standby's reports only at this interval. The standby needs the
  // confirmations only for health checks, which trust each confirmation for 4 s.
  private static final long FOLLOWER_TO_STANDBY_NANOS = 2_000_000_000L;
  private static final int READ_AHEAD = 16;

  private final AgentStreams streams;
  private final ServerCallStreamObserver<ManagerMessage> answers;
  private final Metrics metrics;
  private final String origin = CallerHost.current();
  // Guarded by answers.
  private boolean ended;
  private volatile AgentStreams.@Nullable Key key;
  private volatile long instance;
  private volatile int featureLevel;
  private volatile boolean enrolled;
  private volatile long heardAt = System.nanoTime();
  // When the agent's reports were last confirmed. Only the stream's own thread uses this.
  private long answeredAt = System.nanoTime() - ANSWER_NANOS;
  private boolean answeredAsFollower;
  private final ReportDecoder reports = new ReportDecoder();
  private long received;
  private long reportedAt;
  private volatile String address = "";
  private volatile Optional<CertificateStatus> certificate = Optional.empty();
  private volatile Optional<AgentReport> latest = Optional.empty();

  AgentStream(
      AgentStreams streams, ServerCallStreamObserver<ManagerMessage> answers, Metrics metrics) {
    this.streams = streams;
    this.metrics = metrics;
    this.answers = answers;
    // With this handler, gRPC ignores messages on a cancelled stream instead of throwing.
    answers.setOnCancelHandler(this::onClosed);
    // Otherwise each message waits for the port's thread. If that thread is busy, the
    // reports become older and older.
    answers.disableAutoRequest();
    answers.request(2 * READ_AHEAD);
  }

  boolean isLive() {
    return System.nanoTime() - heardAt < LIVE_NANOS;
  }

  boolean hasStateFile() {
    return enrolled;
  }

  Optional<CertificateStatus> certificate() {
    return isLive() ? certificate : Optional.empty();
  }

  int featureLevel() {
    return featureLevel;
  }

  long instance() {
    return instance;
  }

  /** Returns the last report; empty if the agent has been silent for a while. */
  Optional<AgentReport> findFreshReport() {
    return isLive() ? latest : Optional.empty();
  }

  /** Returns the last report, however old it is. */
  Optional<AgentReport> lastReport() {
    return latest;
  }

  /** Returns the address of the node's server, as the agent gave it. */
  String address() {
    return address;
  }

  /** Also says where the agent connects from, because a copied host gives the same address. */
  String describeHost() {
    return address.startsWith(origin + ":")
        ? address
        : "%s (connected from %s)".formatted(address, origin);
  }

  @Override
  public void onNext(AgentMessage sent) {
    // A record must stay complete, because a recovery writes it into the Raft log.
    AgentMessage message = sent.hasRecord() ? sent : ReportLimits.OF_AGENT.shorten(sent);
    // A message about volumes must not make an old report look fresh.
    if (!message.hasVolumes()) {
      heardAt = System.nanoTime();
    }
    if (++received % READ_AHEAD == 0) {
      answers.request(READ_AHEAD);
    }
    switch (message.getKindCase()) {
      case HELLO -> {
        var hello = message.getHello();
        instance = hello.getInstance();
        address = hello.getSettings().getAddress();
        featureLevel = Math.max(AllClusters.FIRST_LEVEL, hello.getFeatureLevel());
        streams.onHello(this, hello).ifPresent(named -> key = named);
      }
      case REPORT, UPDATE -> reports.decode(message).ifPresent(this::onReport);
      case VOLUMES -> onVolumes(message.getVolumes());
      case ANSWERED -> onProbeAnswer(message.getAnswered());
      case INSPECTED -> onAnswer(message.getInspected().getQuestion(), message);
      case RECORD -> onAnswer(message.getRecord().getQuestion(), message);
      case CHECKED -> onAnswer(message.getChecked().getQuestion(), message);
      case RELOADED -> onAnswer(message.getReloaded().getQuestion(), message);
      case PLANNED -> onAnswer(message.getPlanned().getQuestion(), message);
      case CERTIFICATE -> onCertificateReceived(message.getCertificate());
      case KIND_NOT_SET -> {} // a kind of message that only a newer build knows
    }
  }

  private void onReport(AgentReport report) {
    AgentStreams.Key from = key;
    if (from != null && report.node().equals(from.node())) {
      enrolled = report.memory().enrolled();
      measureInterval();
      acknowledgeSoonIfNewOrder(report);
      latest = Optional.of(report);
      streams.onReport(this, from, report, reports.details());
      acknowledgeReport(from, report);
    }
  }

  /** The answer tells an agent whose loop hangs whether its primary was replaced. */
  private void onVolumes(SlowVolumes message) {
    AgentStreams.Key from = key;
    if (from != null && streams.acceptVolumes(this, from, VolumeMapper.read(message))) {
      latest.ifPresent(last -> acknowledgeReport(from, last));
    }
  }

  private void measureInterval() {
    if (latest.isPresent() && latest.get().server() instanceof ObservedServer.Primary) {
      metrics.recordDuration(
          ManagerMetric.PRIMARY_REPORT_INTERVAL, Duration.ofNanos(heardAt - reportedAt));
    }
    reportedAt = heardAt;
  }

  private void acknowledgeReport(AgentStreams.Key from, AgentReport last) {
    long now = System.nanoTime();
    boolean seldom = answeredAsFollower && last.server() instanceof ObservedServer.Standby;
    if (now - answeredAt >= (seldom ? FOLLOWER_TO_STANDBY_NANOS : ANSWER_NANOS)) {
      LogStatus group = streams.group();
      streams
          .buildConfirmation(from, last, group)
          .ifPresent(heard -> {
            answeredAt = now;
            answeredAsFollower = group.role() != LogStatus.Role.LEADER;
            send(ManagerMessage.newBuilder().setHeard(heard).build());
          });
    }
  }

  /**
   * A new primary learns from the answer that it is confirmed, and its on_role_change waits for
   * that.
   */
  private void acknowledgeSoonIfNewOrder(AgentReport next) {
    if (next.server() instanceof ObservedServer.Primary
        && latest
            .filter(last -> last.memory().accepted().isBefore(next.memory().accepted()))
            .isPresent()) {
      answeredAt = heardAt - ANSWER_NANOS;
    }
  }

  private void onProbeAnswer(PeerProbed message) {
    AgentStreams.Key from = key;
    if (from != null) {
      streams.onProbeAnswer(from, message);
    }
  }

  private void onAnswer(long question, AgentMessage message) {
    AgentStreams.Key from = key;
    if (from != null) {
      streams.questions().onAnswer(from, question, message);
    }
  }

  /**
   * Stores the status of the agent's certificate. The holder is taken from the stream, not from the
   * message, so that an agent can report only its own certificate.
   */
  private void onCertificateReceived(CertificateStatus status) {
    AgentStreams.Key from = key;
    if (from != null) {
      var holder = new CertificateHolder(CertificateRole.AGENT, from.cluster() + "/" + from.node());
      certificate = Optional.of(status.toBuilder().setHolder(holder.toString()).build());
    }
  }

  /** Ends the stream with the reason. Later messages of the agent are ignored. */
  void refuse(Refusal.Reason reason, String message) {
    key = null;
    synchronized (answers) {
      if (!ended) {
        ended = true;
        answers.onError(Refusal.of(reason, message).toException());
      }
    }
  }

  /**
   * Sends a message, or drops it if the agent cannot take it now. Orders are repeated after its
   * next report.
   */
  void send(ManagerMessage message) {
    synchronized (answers) {
      if (!ended && answers.isReady()) {
        answers.onNext(message);
      }
    }
  }

  @Override
  public void onError(Throwable failure) {
    onClosed();
  }

  @Override
  public void onCompleted() {
    onClosed();
    synchronized (answers) {
      if (!ended) {
        ended = true;
        answers.onCompleted();
      }
    }
  }

  private void onClosed() {
    AgentStreams.Key from = key;
    if (from != null) {
      streams.onStreamClosed(this, from);
    }
  }
}
