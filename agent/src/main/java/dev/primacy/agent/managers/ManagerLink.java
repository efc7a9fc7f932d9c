package dev.primacy.agent.managers;

import dev.primacy.api.PriorityCaller;
import dev.primacy.api.Refusal;
import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.HandOverRequest;
import dev.primacy.api.v1.HandoverServiceGrpc;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Order;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.tls.TlsFiles;
import dev.primacy.wire.OrderMapper;
import dev.primacy.wire.ReportEncoder;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * The agent's connection to one manager. It sends reports, receives orders and reconnects after
 * each loss. A slow manager gets only the newest report.
 */
public final class ManagerLink implements AutoCloseable {

  private static final long HANDOVER_SECONDS = 3;
  private static final long STATUS_SECONDS = 3;
  private static final long MIN_BACKOFF_MILLIS = 50;
  private static final long MAX_BACKOFF_MILLIS = 500;
  private static final long REVOKED_BACKOFF_MILLIS = 3000;
  private static final long SETTLED_MILLIS = 1000;

  private static final Logger LOGGER = LoggerFactory.getLogger(ManagerLink.class);

  private final Address manager;
  private final Hello hello;
  private final Consumer<Order> orders;
  private final Consumer<ManagerMessage> questions;
  private final Consumer<ReportsReceived> onReportsReceived;
  private final Consumer<Refusal> refused;
  private final BackgroundTask redial = BackgroundTask.create("redial");
  private final Optional<TlsFiles> tls;
  private volatile ManagedChannel channel;

  // Guarded by this.
  private @Nullable Stream stream;
  private @Nullable AgentReport latest;
  private boolean closed;
  // The last warning that was logged; empty if the link works.
  private String lastWarning = "";
  private int failures;
  private boolean isAccepted;
  private Optional<String> name = Optional.empty();

  /**
   * @param questions receives each message, to answer its requests, and so each order before {@code
   *     orders} does
   * @param onReportsReceived receives each confirmation of the manager that it receives this
   *     agent's reports and knows a leader
   * @param refused receives each refusal of this agent by the manager
   */
  public ManagerLink(
      Address manager,
      Optional<TlsFiles> tls,
      Hello hello,
      Consumer<Order> orders,
      Consumer<ManagerMessage> questions,
      Consumer<ReportsReceived> onReportsReceived,
      Consumer<Refusal> refused) {
    this.manager = manager;
    this.hello = hello;
    this.orders = orders;
    this.questions = questions;
    this.onReportsReceived = onReportsReceived;
    this.refused = refused;
    this.tls = tls;
    this.channel = newChannel(manager, tls);
  }

  private static ManagedChannel newChannel(Address manager, Optional<TlsFiles> tls) {
    return NettyChannelBuilder.forAddress(
            manager.host(), manager.port(), PriorityCaller.createChannelCredentials(tls))
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, TcpLimits.CONNECT_TIMEOUT_MILLIS)
        .keepAliveTime(TcpLimits.PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
        .keepAliveTimeout(TcpLimits.PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        // Without a fixed window, gRPC measures the bandwidth with a ping after each message.
        .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
        .directExecutor()
        .build();
  }

  synchronized void connect() {
    if (!closed) {
      // Otherwise gRPC would wait longer before it tries a refused connection again.
      channel.resetConnectBackoff();
      Stream next = new Stream();
      stream = next;
      AgentServiceGrpc.newStub(channel).connect(next);
    }
  }

  public Address manager() {
    return manager;
  }

  /** Returns the name of the manager that answers on the present stream. */
  public synchronized Optional<String> name() {
    return name;
  }

  /** Returns whether the manager has accepted this agent on the present stream. */
  public synchronized boolean isAccepted() {
    return isAccepted;
  }

  /**
   * Sends a report. If the manager cannot take it now, it is kept until a newer one replaces it.
   */
  public synchronized void sendReport(AgentReport report) {
    latest = report;
    if (stream != null) {
      stream.unsent = true;
      stream.flush();
    }
  }

  /** Sends a message if the manager can take it now. A manager that lacks an answer asks again. */
  public synchronized void send(AgentMessage.Builder message) {
    if (stream != null) {
      stream.sendIfReady(MessageLimits.truncate(message.build()));
    }
  }

  /**
   * Asks the managers to move the primary away from this node, until one of them answers. Returns
   * what prevents it, or nothing if none answers.
   */
  public static Optional<List<String>> requestSwitchover(
      List<ManagerLink> links, ClusterId cluster, NodeId node) {
    HandOverRequest request =
        HandOverRequest.newBuilder().setCluster(cluster.name()).setNode(node.name()).build();
    // The managers that have accepted this agent are asked first, because a request to any other
    // may time out.
    List<ManagerLink> inOrder =
        links.stream().sorted(Comparator.comparing(link -> !link.isAccepted())).toList();
    for (ManagerLink link : inOrder) {
      try {
        return Optional.of(
            HandoverServiceGrpc.newBlockingStub(link.channel)
                .withDeadlineAfter(HANDOVER_SECONDS, TimeUnit.SECONDS)
                .handOver(request)
                .getObstaclesList());
      } catch (StatusRuntimeException e) {
        LOGGER.debug("manager={} does not answer the request for a switchover", link.manager, e);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the cluster's status from the first manager that reaches a leader. What any other one
   * knows may be old. All are asked at once, so that a stalled host delays nothing.
   */
  public static Optional<ClusterStatus> requestStatus(List<ManagerLink> links, ClusterId cluster) {
    CompletableFuture<Optional<ClusterStatus>> first = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        links.stream()
            .map(link ->
                TaskSupervisor.supplyAsync("status-request", () -> link.readStatus(cluster))
                    .thenAccept(status -> status.ifPresent(_ -> first.complete(status))))
            .toArray(CompletableFuture<?>[]::new);
    var _ = CompletableFuture.allOf(calls).whenComplete((_, _) -> first.complete(Optional.empty()));
    return first.join();
  }

  private Optional<ClusterStatus> readStatus(ClusterId cluster) {
    try {
      StatusResponse answer =
          OperatorServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(STATUS_SECONDS, TimeUnit.SECONDS)
              .status(StatusRequest.newBuilder().setCluster(cluster.name()).build());
      boolean reachesLeader =
          answer.getManagersList().stream()
              .anyMatch(each -> each.getRole() == ManagerRole.MANAGER_ROLE_LEADER);
      return reachesLeader ? answer.getClustersList().stream().findFirst() : Optional.empty();
    } catch (StatusRuntimeException e) {
      LOGGER.debug("manager={} gives no status", manager, e);
      return Optional.empty();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    channel.shutdownNow();
  }

  private synchronized void onStreamClosed(Stream which, @Nullable Throwable failure) {
    if (stream != which || closed) {
      return;
    }
    stream = null;
    isAccepted = false;
    name = Optional.empty();
    if (failure != null) {
      Refusal.fromFailure(failure)
          .ifPresentOrElse(this::onRefusal, () -> logLostConnection(failure));
      if (Refusal.fromFailure(failure)
          .filter(why -> why.reason() == Refusal.Reason.REVOKED)
          .isPresent()) {
        // The old channel would resume its TLS session, and so never present a new certificate.
        channel.shutdown();
        channel = newChannel(manager, tls);
        redial.schedule(Duration.ofMillis(REVOKED_BACKOFF_MILLIS), this::connect);
        return;
      }
    }
    failures++;
    long most = Math.min(MAX_BACKOFF_MILLIS, MIN_BACKOFF_MILLIS << Math.min(failures, 8));
    long backoff = ThreadLocalRandom.current().nextLong(MIN_BACKOFF_MILLIS, most + 1);
    redial.schedule(Duration.ofMillis(backoff), this::connect);
  }

  // One outage shows as many different errors, so they all count as one warning. Only a TLS error
  // gets its own warning, because it needs another remedy.
  private void logLostConnection(Throwable failure) {
    warnOnce(
        failure.getCause() instanceof SSLException
            ? "has no secure connection to this agent"
            : "does not answer",
        ": " + FailureText.describe(failure));
  }

  // The agents of one host share gRPC's threads.
  private void setLogContext() {
    MDC.put("cluster", hello.getCluster());
    MDC.put("node", hello.getNode());
  }

  private void onRefusal(Refusal refusal) {
    warnOnce("refuses this agent: " + refusal.message(), "");
    refused.accept(refusal);
  }

  // Logs each problem once, not at each attempt.
  private void warnOnce(String what, String detail) {
    if (!lastWarning.equals(what)) {
      lastWarning = what;
      setLogContext();
      LOGGER.warn("the manager at {} {}{}", manager, what, detail);
    }
  }

  // Managers send a welcome before most refusals too. So the stream counts as accepted only after
  // it has lasted for a while.
  private synchronized void onWelcome(Stream which, String by) {
    if (stream == which) {
      name = Optional.of(by);
    }
    redial.schedule(Duration.ofMillis(SETTLED_MILLIS), () -> markAccepted(which));
  }

  private synchronized void markAccepted(Stream which) {
    if (stream == which && !closed) {
      if (!lastWarning.isEmpty()) {
        LOGGER.info("the manager at {} answers again", manager);
      }
      lastWarning = "";
      failures = 0;
      isAccepted = true;
    }
  }

  private final class Stream implements ClientResponseObserver<AgentMessage, ManagerMessage> {
    private final ReportEncoder reports = new ReportEncoder();
    private @Nullable ClientCallStreamObserver<AgentMessage> requests;
    private boolean unsent = true;
    private boolean helloSent;

    @Override
    public void beforeStart(ClientCallStreamObserver<AgentMessage> observer) {
      requests = observer;
      observer.setOnReadyHandler(() -> {
        synchronized (ManagerLink.this) {
          flush();
        }
      });
    }

    void flush() {
      if (requests == null || !requests.isReady()) {
        return;
      }
      if (!helloSent) {
        helloSent = true;
        requests.onNext(AgentMessage.newBuilder().setHello(hello).build());
      }
      if (latest != null && unsent) {
        unsent = false;
        requests.onNext(reports.encode(latest));
      }
    }

    void sendIfReady(AgentMessage message) {
      if (requests != null && requests.isReady() && helloSent) {
        requests.onNext(message);
      }
    }

    @Override
    public void onNext(ManagerMessage message) {
      setLogContext();
      if (message.hasWelcome()) {
        onWelcome(this, message.getWelcome().getManager());
      }
      questions.accept(message);
      if (message.hasHeard()) {
        onReportsReceived.accept(message.getHeard());
      }
      if (message.hasOrder()) {
        OrderMapper.read(message.getOrder())
            .ifPresentOrElse(
                orders,
                () -> LOGGER.error("the manager at {} sent a command of an unknown kind", manager));
      }
    }

    @Override
    public void onError(Throwable failure) {
      onStreamClosed(this, failure);
    }

    @Override
    public void onCompleted() {
      onStreamClosed(this, null);
    }
  }
}
