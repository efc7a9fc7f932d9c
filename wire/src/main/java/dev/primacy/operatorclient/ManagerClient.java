package dev.primacy.operatorclient;

import dev.primacy.api.PriorityCaller;
import dev.primacy.api.Refusal;
import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.CertificateServiceGrpc;
import dev.primacy.api.v1.CertificateServiceGrpc.CertificateServiceBlockingStub;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.ListCertificatesRequest;
import dev.primacy.api.v1.ListCertificatesResponse;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.OperatorServiceGrpc.OperatorServiceBlockingStub;
import dev.primacy.api.v1.RecoveryServiceGrpc;
import dev.primacy.api.v1.RecoveryServiceGrpc.RecoveryServiceBlockingStub;
import dev.primacy.api.v1.RevokeCertificateRequest;
import dev.primacy.api.v1.RevokeCertificateResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import io.grpc.ConnectivityState;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Sends a command's requests to the managers, one after the other, until one answers. The timeout
 * holds for all attempts of a request together. Not thread-safe.
 */
public final class ManagerClient implements AutoCloseable {

  // The first attempt's timeout is short, because the next manager may answer. It doubles whenever
  // a manager was too slow, up to half of the request's timeout.
  private static final Duration FIRST_ATTEMPT_TIMEOUT = Duration.ofSeconds(2);
  // An attempt that begins just before the deadline still gets this time. A change gets more than a
  // query, because its outcome would otherwise be unknown.
  private static final Duration MIN_QUERY_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MIN_CHANGE_TIMEOUT = Duration.ofSeconds(5);
  // The leader waits almost this long for the agents. A second attempt would begin all that again.
  private static final Duration INSPECTION_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Duration LONG_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_RESPONSE_BYTES = 64 << 20;
  private static final int MAX_NAMES = 20;
  private static final String UNANSWERED = "waiting for the managers";

  private final List<Address> addresses;
  private final Duration timeout;
  private final ChannelCredentials credentials;
  private final boolean hasClientCertificate;
  private final Map<String, ManagedChannel> channels = new TreeMap<>();

  // The manager that answered last is asked first.
  private final List<Address> askingOrder;
  // gRPC's shared threads outlive their channels, and an exiting JVM would wait 300 ms for them.
  private final EventLoopGroup network;
  private Progress progress = Progress.none();
  private Duration oneTry = FIRST_ATTEMPT_TIMEOUT;
  // The deadline of the current request, for all its attempts together.
  private Deadline deadline = Deadline.after(Duration.ZERO);
  private Optional<String> defaultCluster = Optional.empty();

  private enum Kind {
    /** Changes nothing. */
    QUESTION,
    /** Must not be sent again once a manager may have received it. */
    CHANGE,
    /** Does no harm if it is carried out twice. */
    REPEATABLE_CHANGE
  }

  /** The result of one attempt with one manager. */
  private sealed interface Try<T> {
    record Answered<T>(T answer) implements Try<T> {}

    /** The manager cannot answer now. Another one may, or the same one a little later. */
    record NotNow<T>(Refusal refusal) implements Try<T> {}

    /** The change may or may not have been made. */
    record Unknown<T>(String message) implements Try<T> {}

    /**
     * @param isSilent whether it did not answer in time, perhaps because it or this host is busy
     */
    record Unreachable<T>(String why, boolean isSilent) implements Try<T> {}
  }

  /**
   * @param tls the operator's certificate; empty for managers without TLS
   */
  public ManagerClient(List<Address> addresses, Duration timeout, Optional<TlsFiles> tls) {
    GrpcPreloader.await();
    this.network =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("managers", true), NioIoHandler.newFactory());
    this.addresses = List.copyOf(addresses);
    this.timeout = timeout;
    this.askingOrder = new ArrayList<>(addresses);

    this.credentials = PriorityCaller.createChannelCredentials(tls);
    this.hasClientCertificate =
        tls.filter(files -> files.holder().role() == CertificateRole.CLIENT).isPresent();
  }

  /** Whether the certificate is that of an application, which may read only the topology. */
  public boolean hasClientCertificate() {
    return hasClientCertificate;
  }

  /** Sets the cluster that is meant if a command names none. */
  public ManagerClient withDefaultCluster(Optional<String> cluster) {
    defaultCluster = cluster;
    return this;
  }

  /** Sets where to say why a request waits. */
  public ManagerClient withProgress(Progress shown) {
    progress = shown;
    return this;
  }

  /** Where the command that uses this client says why it waits. */
  public Progress progress() {
    return progress;
  }

  public List<Address> addresses() {
    return addresses;
  }

  /** Sends a request that changes nothing, so that it may be repeated. */
  public <T> T query(Function<OperatorServiceBlockingStub, T> question) {
    return ask(channel -> question.apply(createOperatorStub(channel)), Kind.QUESTION);
  }

  /**
   * Sends a request that changes nothing to the leader. If no leader is known, it goes to a member
   * of the group, or else to any manager that answers. A manager that has just started or is cut
   * off may return an old state.
   */
  public <T> T queryLeader(Function<OperatorServiceBlockingStub, T> question) {
    return askLeader(channel -> question.apply(createOperatorStub(channel)));
  }

  /** Asks the leader for the status of one cluster, or of all if the name is empty. */
  public StatusResponse fetchStatus(String cluster) {
    return queryLeader(o -> o.status(StatusRequest.newBuilder().setCluster(cluster).build()));
  }

  /** Asks the leader for a status for which it inspects the servers first. */
  public StatusResponse inspect(StatusRequest.Builder request) {
    StatusRequest inspection = request.setInspect(true).build();
    return queryLeader(o -> {
      long nanos =
          Math.min(oneTry.plus(INSPECTION_TIMEOUT).toNanos(), computeTimeLeft(MIN_QUERY_TIMEOUT));
      return o.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS).status(inspection);
    });
  }

  private <T> T askLeader(Function<ManagedChannel, T> asked) {
    deadline = Deadline.after(timeout);
    return progress.await(
        UNANSWERED,
        () ->
            findLeaderAddress()
                .flatMap(address -> extractAnswer(ask(address, asked, Kind.QUESTION)))
                .orElseGet(() -> askUntilDeadline(asked, Kind.QUESTION)));
  }

  private StatusResponse fetchStatus(ManagedChannel channel) {
    return createOperatorStub(channel)
        .status(StatusRequest.newBuilder().setManagersOnly(true).build());
  }

  private Optional<Address> findLeaderAddress() {

    Optional<Address> member = Optional.empty();
    for (Address address : List.copyOf(askingOrder)) {
      if (deadline.hasPassed()) {
        break;
      }
      Optional<StatusResponse> reported =
          extractAnswer(ask(address, this::fetchStatus, Kind.QUESTION));
      if (reported.filter(ManagerClient::isFromLeader).isPresent()) {
        return Optional.of(address);
      }
      Optional<Address> named =
          reported.stream()
              .flatMap(ManagerClient::listLeaders)
              .flatMap(m -> Address.parse(m.getAddress()).stream())
              .findFirst();
      if (named.isPresent()) {
        return named;
      }
      member = member.or(() -> reported.filter(ManagerClient::isFromMember).map(_ -> address));
    }
    return member;
  }

  /**
   * Whether the answering manager is a Raft follower. A manager without a group knows no clusters.
   */
  private static boolean isFromMember(StatusResponse status) {
    return status.getManagersList().stream()
        .anyMatch(m ->
            m.getId().equals(status.getAnsweredBy())
                && m.getRole() == ManagerRole.MANAGER_ROLE_FOLLOWER);
  }

  private static <T> Optional<T> extractAnswer(Try<T> tried) {
    return tried instanceof Try.Answered<T>(T reported) ? Optional.of(reported) : Optional.empty();
  }

  private static boolean isFromLeader(StatusResponse status) {
    return listLeaders(status).anyMatch(m -> m.getId().equals(status.getAnsweredBy()));
  }

  private static Stream<ManagerStatus> listLeaders(StatusResponse status) {
    return status.getManagersList().stream()
        .filter(m -> m.getRole() == ManagerRole.MANAGER_ROLE_LEADER);
  }

  /**
   * Sends a request that changes something. Once a manager may have received it, it is not sent to
   * another one.
   */
  public <T> T sendChange(Function<OperatorServiceBlockingStub, T> request) {
    return ask(
        channel ->
            request.apply(
                createOperatorStub(channel)
                    .withDeadlineAfter(computeTimeLeft(MIN_CHANGE_TIMEOUT), TimeUnit.NANOSECONDS)),
        Kind.CHANGE);
  }

  /**
   * Sends a request that repairs the group of managers. It takes longer than other requests. It may
   * be repeated, because completed steps are not done again.
   */
  public <T> T sendRecovery(Function<RecoveryServiceBlockingStub, T> request) {
    return ask(channel -> request.apply(createRecoveryStub(channel)), Kind.REPEATABLE_CHANGE);
  }

  /** Sends a dry run of such a request, which changes nothing. */
  public <T> T sendRecoveryDryRun(Function<RecoveryServiceBlockingStub, T> request) {
    return ask(channel -> request.apply(createRecoveryStub(channel)), Kind.QUESTION);
  }

  private static RecoveryServiceBlockingStub createRecoveryStub(ManagedChannel channel) {
    return RecoveryServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(REPAIR_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private OperatorServiceBlockingStub createOperatorStub(ManagedChannel channel) {
    return OperatorServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(computeTimeOfTry(), TimeUnit.NANOSECONDS);
  }

  /** Revokes a certificate. A repetition does no harm. */
  public RevokeCertificateResponse revoke(String certificate) {
    var request = RevokeCertificateRequest.newBuilder().setCertificate(certificate).build();
    return ask(
        channel -> createCertificateStub(channel).revokeCertificate(request),
        Kind.REPEATABLE_CHANGE);
  }

  /** Returns the certificates as the leader knows them, or else any manager. */
  public ListCertificatesResponse listCertificates() {
    return askLeader(channel ->
        createCertificateStub(channel)
            .listCertificates(ListCertificatesRequest.getDefaultInstance()));
  }

  private CertificateServiceBlockingStub createCertificateStub(ManagedChannel channel) {
    return CertificateServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(computeTimeOfTry(), TimeUnit.NANOSECONDS);
  }

  /**
   * Returns the topology of the named cluster, or of all clusters if the name is empty.
   *
   * <p>A follower may not know a new or recovered cluster yet, so an answer without a cluster
   * counts only if no other manager has a better one. The leader is not looked up: an application's
   * certificate may not do that.
   */
  public GetTopologyResponse fetchTopology(String cluster) {
    deadline = Deadline.after(timeout);
    return progress.await(
        UNANSWERED,
        () ->
            findTopology(cluster)
                .orElseGet(() ->
                    askUntilDeadline(channel -> fetchTopology(channel, cluster), Kind.QUESTION)));
  }

  private Optional<GetTopologyResponse> findTopology(String cluster) {
    return List.copyOf(askingOrder).stream()
        .takeWhile(_ -> !deadline.hasPassed())
        .map(address -> ask(address, channel -> findTopology(channel, cluster), Kind.QUESTION))
        .flatMap(tried -> extractAnswer(tried).flatMap(found -> found).stream())
        .findFirst();
  }

  /** Returns empty if the manager knows no such cluster, or none at all. */
  private Optional<GetTopologyResponse> findTopology(ManagedChannel channel, String cluster) {
    try {
      return Optional.of(fetchTopology(channel, cluster)).filter(t -> t.getClustersCount() > 0);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private GetTopologyResponse fetchTopology(ManagedChannel channel, String cluster) {
    return TopologyServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(computeTimeOfTry(), TimeUnit.NANOSECONDS)
        .get(GetTopologyRequest.newBuilder().setCluster(cluster).build());
  }

  /** Returns the named cluster, or else the default one, or else the only one. */
  public Topology resolveCluster(Optional<String> name) {
    List<Topology> clusters =
        fetchTopology(name.or(() -> defaultCluster).orElse("")).getClustersList();
    if (clusters.size() == 1) {
      return clusters.getFirst();
    }
    if (clusters.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED, "there is no cluster yet; to create one: primacy cluster create NAME");
    }
    throw new CommandFailure(
        Exit.USAGE,
        "there are %d clusters; add the name of one to the command: %s"
            .formatted(
                clusters.size(),
                clusters.size() > MAX_NAMES
                    ? "primacy status lists them"
                    : String.join(" ", clusters.stream().map(Topology::getCluster).toList())));
  }

  private <T> T ask(Function<ManagedChannel, T> question, Kind kind) {
    deadline = Deadline.after(timeout);
    return progress.await(UNANSWERED, () -> askUntilDeadline(question, kind));
  }

  private <T> T askUntilDeadline(Function<ManagedChannel, T> question, Kind kind) {
    Map<Address, String> unreachable = new LinkedHashMap<>();
    Optional<Refusal> earlier = Optional.empty();
    Optional<String> unknown = Optional.empty();
    long quietUntil = System.nanoTime() + LONG_INTERVAL.toNanos();
    Set<String> said = new TreeSet<>();
    while (true) {

      Optional<Refusal> notNow = Optional.empty();
      boolean isSilent = false;
      for (Address address : List.copyOf(askingOrder)) {
        Try<T> tried;
        try {
          tried = ask(address, question, kind);
        } catch (CommandFailure refused) {
          if (unknown.isEmpty()) {
            throw refused;
          }
          // This attempt has changed nothing, but an earlier attempt may still take effect.
          throw new CommandFailure(
              Exit.STILL_RUNNING,
              unknown.get() + "; a later attempt was refused: " + refused.getMessage());
        }
        switch (tried) {
          case Try.Answered<T>(T answer) -> {
            return answer;
          }
          case Try.NotNow<T>(Refusal refusal) -> notNow = Optional.of(refusal);
          case Try.Unknown<T>(String message) -> {
            if (kind == Kind.CHANGE) {
              throw new CommandFailure(Exit.STILL_RUNNING, message);
            }
            unknown = Optional.of(message);
          }
          case Try.Unreachable<T>(String why, boolean silent) -> {
            unreachable.put(address, address + " (" + why + ")");
            isSilent |= silent;
          }
        }
        if (isEarly(notNow)) {
          break; // every manager would pass on the same answer of the leader
        }
        if (isSilent && deadline.hasPassed()) {
          notNow = notNow.isPresent() ? notNow : earlier; // this round did not reach every manager
          break;
        }
      }
      earlier = notNow;
      boolean isOver = deadline.remaining().compareTo(INTERVAL) < 0;
      if (isOver && unknown.isPresent()) {
        // Later attempts have changed nothing, but an earlier one may have.
        throw new CommandFailure(Exit.STILL_RUNNING, unknown.get());
      }
      if (notNow.isEmpty() && unknown.isEmpty() && (isOver || !isSilent)) {
        oneTry = FIRST_ATTEMPT_TIMEOUT;
        throw buildNoManagerFailure(List.copyOf(unreachable.values()), isSilent);
      }
      if (isOver) {
        throw new CommandFailure(
            Exit.FAILED,
            describeRefusal(notNow.orElseThrow())
                + (isEarly(notNow) ? describeHowToWaitLonger() : ""));
      }
      if (isEarly(notNow) || System.nanoTime() - quietUntil > 0) {
        notNow
            .map(refusal ->
                refusal.reason() == Refusal.Reason.NO_LEADER
                    ? "the managers have no leader yet"
                    : describeRefusal(refusal))
            .filter(said::add)
            .ifPresent(why ->
                progress.print("waiting for up to %d s: %s".formatted(timeout.toSeconds(), why)));
      }

      Waits.sleep(isEarly(notNow) ? LONG_INTERVAL : INTERVAL);
    }
  }

  private static boolean isEarly(Optional<Refusal> refusal) {
    return refusal.filter(each -> each.reason() == Refusal.Reason.TOO_EARLY).isPresent();
  }

  private String describeHowToWaitLonger() {
    return "; to wait longer: --timeout %ds".formatted(timeout.toSeconds() * 4);
  }

  private <T> Try<T> ask(Address address, Function<ManagedChannel, T> question, Kind kind) {
    ManagedChannel channel = getOrOpenChannel(address);
    if (!awaitConnection(channel)) {
      return recordSilence(address);
    }
    // Test the connection with a harmless status query before sending a change. After a failed
    // handshake, the change would look as if it had been sent.
    if (kind != Kind.QUESTION
        && channel.getState(false) != ConnectivityState.READY
        && ask(address, this::fetchStatus, Kind.QUESTION)
            instanceof Try.Unreachable<StatusResponse>(String why, boolean isSilent)) {
      return new Try.Unreachable<>(why, isSilent);
    }
    try {
      T answer = question.apply(channel);
      if (askingOrder.remove(address)) {
        askingOrder.addFirst(address);
      }
      return new Try.Answered<>(answer);
    } catch (StatusRuntimeException e) {
      Optional<Refusal> refusal = Refusal.fromFailure(e);
      if (refusal.isPresent()) {
        return classifyRefusal(refusal.get());
      }
      if (kind != Kind.QUESTION && !Refusal.wasNotDelivered(e)) {
        return new Try.Unknown<>(
            "manager %s did not answer in time, but may still carry out the request. Before you repeat the command: primacy status"
                .formatted(address));
      }
      return switch (e.getStatus().getCode()) {
        case UNAVAILABLE -> new Try.Unreachable<>(describeCause(e), false);
        case DEADLINE_EXCEEDED -> {
          if (oneTry.multipliedBy(4).compareTo(timeout) <= 0) {
            oneTry = oneTry.multipliedBy(2);
          }
          yield recordSilence(address);
        }
        case CANCELLED -> new Try.Unreachable<>("it stopped before it answered", false);
        // In a new group, a manager serves only the other managers until all of them answer.
        case UNIMPLEMENTED ->
            new Try.Unreachable<>(
                "it waits for the other managers, or has another version", kind == Kind.CHANGE);
        case OK,
            UNKNOWN,
            INVALID_ARGUMENT,
            NOT_FOUND,
            ALREADY_EXISTS,
            PERMISSION_DENIED,
            RESOURCE_EXHAUSTED,
            FAILED_PRECONDITION,
            ABORTED,
            OUT_OF_RANGE,
            INTERNAL,
            DATA_LOSS,
            UNAUTHENTICATED ->
            throw new CommandFailure(
                Exit.FAILED,
                "manager %s returned an error: %s; for details, see its log"
                    .formatted(address, e.getStatus()));
      };
    }
  }

  /**
   * Returns false if connecting neither succeeds nor fails in time. No request has been sent then.
   */
  private boolean awaitConnection(ManagedChannel channel) {
    // The channel goes on connecting while the other managers are asked.
    long end = System.nanoTime() + Math.min(FIRST_ATTEMPT_TIMEOUT.toNanos(), computeTimeOfTry());
    while (List.of(ConnectivityState.IDLE, ConnectivityState.CONNECTING)
        .contains(channel.getState(true))) {
      if (end - System.nanoTime() < 0) {
        return false;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
    }
    return true;
  }

  private static <T> Try<T> classifyRefusal(Refusal refusal) {
    if (refusal.reason().isTransient()) {
      return new Try.NotNow<>(refusal);
    }
    if (refusal.reason() == Refusal.Reason.OUTCOME_UNKNOWN) {
      return new Try.Unknown<>(describeRefusal(refusal));
    }
    throw new CommandFailure(Exit.FAILED, describeRefusal(refusal));
  }

  private static String describeRefusal(Refusal refusal) {
    return refusal.message().isBlank() ? refusal.reason().toString() : refusal.message();
  }

  private static String describeCause(StatusRuntimeException e) {
    Throwable cause = e.getCause();
    if (cause instanceof UnknownHostException) {
      // The exception's message may be only the host name.
      return "unknown host name";
    }
    String text = cause == null ? e.getStatus().getDescription() : cause.getMessage();
    return text == null ? "unavailable" : text.replaceAll(": /?[^ ]*$", "");
  }

  private CommandFailure buildNoManagerFailure(List<String> unreachable, boolean isSilent) {
    if (isSilent) {
      return new CommandFailure(
          Exit.NO_MANAGER,
          "no manager answers within %d s: %s; they may still be running, if their hosts, this host or the network are slow%s"
              .formatted(
                  timeout.toSeconds(), String.join(", ", unreachable), describeHowToWaitLonger()));
    }
    String tls =
        !(credentials instanceof InsecureChannelCredentials)
            ? ""
            : "; managers that use TLS need your certificate (--certificates DIR, or PRIMACY_CERTIFICATES)";
    return new CommandFailure(
        Exit.NO_MANAGER,
        "no manager answers: %s; to see whether they run, on their hosts: systemctl status primacy-manager; or give other addresses with --managers"
                .formatted(String.join(", ", unreachable))
            + tls);
  }

  /** A silent manager is asked last from now on, and over a new connection. */
  private <T> Try<T> recordSilence(Address address) {
    ManagedChannel channel = getOrOpenChannel(address);
    // Drop only an established connection, because a slow handshake may still finish.
    if (channel.getState(false) == ConnectivityState.READY) {
      channel.enterIdle();
    }
    if (askingOrder.remove(address)) {
      askingOrder.addLast(address);
    }
    return new Try.Unreachable<>("no answer in time", true);
  }

  /** Returns the nanoseconds for which the next question waits for one manager. */
  private long computeTimeOfTry() {
    return Math.min(oneTry.toNanos(), computeTimeLeft(MIN_QUERY_TIMEOUT));
  }

  /** Returns the nanoseconds until the deadline. A short timeout also shortens {@code least}. */
  private long computeTimeLeft(Duration least) {
    return Math.max(deadline.remaining().toNanos(), Math.min(least.toNanos(), timeout.toNanos()));
  }

  private ManagedChannel getOrOpenChannel(Address address) {
    ManagedChannel channel =
        channels.computeIfAbsent(
            address.toString(),
            _ ->
                NettyChannelBuilder.forAddress(address.host(), address.port(), credentials)
                    .eventLoopGroup(network)
                    .channelType(NioSocketChannel.class)
                    .withOption(
                        ChannelOption.CONNECT_TIMEOUT_MILLIS, TcpLimits.CONNECT_TIMEOUT_MILLIS)
                    .keepAliveTime(TcpLimits.PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
                    .keepAliveTimeout(TcpLimits.PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                    .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                    .build());
    // Without this, gRPC would wait longer and longer before it tries a lost manager again.
    channel.resetConnectBackoff();
    return channel;
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    try {
      for (ManagedChannel channel : channels.values()) {
        var _ = channel.awaitTermination(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    var _ = network.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
