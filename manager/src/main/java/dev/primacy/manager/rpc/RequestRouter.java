package dev.primacy.manager.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.ForwardRequest;
import dev.primacy.api.v1.ForwardResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.UnknownFieldCheck;
import dev.primacy.consensus.UnreadableException;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.TlsFiles;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Takes each request to its handler: on the leader if its rpc has the option {@code on_leader}, and
 * otherwise on this manager.
 *
 * <p>A handler is a function from the request to the response. It refuses by throwing a {@link
 * Refusal}. Before it runs, {@link CallerCheck} has authorized the call, and {@link RequestAudit}
 * has seen it.
 */
public final class RequestRouter {

  private static final int MAX_TRIES = 5;

  private record Route<Q extends Message, A extends Message>(
      MethodDescriptor<Q, A> method, Function<Q, A> handler) {}

  private final ManagerId self;
  private final Supplier<LogStatus> group;
  private final PeerManagers peers;
  // All routes are added before the port opens.
  private final Map<String, Route<?, ?>> routes = new TreeMap<>();

  public RequestRouter(ManagerId self, Supplier<LogStatus> group, PeerManagers peers) {
    this.self = self;
    this.group = group;
    this.peers = peers;
  }

  public <Q extends Message, A extends Message> void add(
      MethodDescriptor<Q, A> method, Function<Q, A> handler) {
    routes.put(method.getFullMethodName(), new Route<>(method, handler));
  }

  /** Returns the service for a gRPC server. Each of its rpcs must have a handler. */
  public BindableService bindService(ServiceDescriptor service) {
    ServerServiceDefinition.Builder bound = ServerServiceDefinition.builder(service);
    service.getMethods().forEach(method -> bound.addMethod(bind(findRoute(method))));
    return bound::build;
  }

  private <Q extends Message, A extends Message> ServerMethodDefinition<Q, A> bind(
      Route<Q, A> route) {
    return ServerMethodDefinition.create(
        route.method(),
        ServerCalls.asyncUnaryCall(
            (request, answer) -> answer(answer, () -> call(route.method(), request))));
  }

  private Route<?, ?> findRoute(MethodDescriptor<?, ?> method) {
    return Objects.requireNonNull(
        routes.get(method.getFullMethodName()),
        () -> method.getFullMethodName() + " has no handler");
  }

  /** Returns the response to a request, from this manager or from the leader. */
  public <Q extends Message, A extends Message> A call(MethodDescriptor<Q, A> method, Q request) {
    @SuppressWarnings("unchecked") // add() has stored it under this method's name
    Route<Q, A> route = (Route<Q, A>) findRoute(method);
    Optional<ManagerId> leader =
        CallRules.of(method).onLeader() ? findOtherLeader() : Optional.empty();
    return leader.isPresent() ? forward(leader.get(), method, request) : handle(route, request);
  }

  /**
   * Serves a request that another manager has forwarded. It is never forwarded again: two managers
   * that each take the other for the leader would repeat that forever.
   *
   * @param tls this manager's certificate, with those that it refuses
   */
  public ForwardResponse handleForwarded(ForwardRequest request, Optional<TlsFiles> tls) {
    if (tls.isPresent() && !request.getCaller().isEmpty()) {
      CertificateId caller = CertificateId.parse(request.getCaller());
      if (tls.get().revoked().contains(caller)) {
        throw GuardedCall.buildRevokedRefusal(caller).toException();
      }
    }
    Route<?, ?> route = routes.get(request.getMethod());
    if (route == null || !CallRules.of(route.method()).onLeader()) {
      throw buildTooOldRefusal();
    }
    return ForwardResponse.newBuilder()
        .setResponse(handleEncoded(route, request.getRequest()))
        .build();
  }

  private <Q extends Message> ByteString handleEncoded(Route<Q, ?> route, ByteString request) {
    @SuppressWarnings("unchecked") // a message of the same type
    Q cleaned = (Q) ControlCharacterFilter.clean(route.method().parseRequest(request.newInput()));
    return handle(route, cleaned).toByteString();
  }

  private <Q extends Message, A extends Message> A handle(Route<Q, A> route, Q request) {
    if (CallRules.of(route.method()).onLeader() && group.get().role() != LogStatus.Role.LEADER) {
      throw ReplicatedClusters.buildNotLeaderRefusal(findOtherLeader());
    }
    if (CallRules.of(route.method()).isAudited()) {
      requireKnownFields(request);
    }
    for (int tries = 1; ; tries++) {
      try {
        return route.handler().apply(request);
      } catch (ReplicatedClusters.ChangedMeanwhileException e) {
        if (tries == MAX_TRIES) {
          throw Refusal.of(
                  Reason.STALE,
                  "the cluster kept changing, so nothing was done; repeat the command")
              .toException();
        }
      }
    }
  }

  /** Protobuf would skip an option of a newer command, and the handler would do something else. */
  private void requireKnownFields(Message request) {
    try {
      UnknownFieldCheck.requireKnown(request);
    } catch (UnreadableException e) {
      throw buildTooOldRefusal();
    }
  }

  private StatusRuntimeException buildTooOldRefusal() {
    return Refusal.of(
            Reason.UNSUPPORTED,
            "nothing was changed: this request needs a newer version of Primacy on " + self)
        .toException();
  }

  private <Q extends Message, A> A forward(
      ManagerId leader, MethodDescriptor<Q, A> method, Q request) {
    ForwardRequest wrapped =
        ForwardRequest.newBuilder()
            .setMethod(method.getFullMethodName())
            .setRequest(request.toByteString())
            .setCaller(
                CallerCheck.currentIdentity()
                    .map(known -> known.certificate().toString())
                    .orElse(""))
            .build();
    try {
      return method.parseResponse(peers.forward(leader, wrapped).getResponse().newInput());
    } catch (StatusRuntimeException e) {
      throw Refusal.fromFailure(e)
          .orElseGet(() -> buildUnansweredRefusal(leader, request, e))
          .toException();
    }
  }

  /** A leader that does not answer may have acted, unless the request cannot have reached it. */
  private static Refusal buildUnansweredRefusal(
      ManagerId leader, Message request, StatusRuntimeException failure) {
    if (Refusal.wasNotDelivered(failure) || RequestAudit.isDryRun(request)) {
      return Refusal.of(
          Reason.NO_LEADER,
          "the leader %s does not answer, so nothing was changed; try again in a second"
              .formatted(leader));
    }
    return Refusal.of(
        Reason.OUTCOME_UNKNOWN,
        "the leader %s did not answer (%s), but may still carry out the request. Before you repeat the command: primacy status"
            .formatted(leader, failure.getMessage()));
  }

  private Optional<ManagerId> findOtherLeader() {
    return group.get().leader().filter(leader -> !leader.equals(self));
  }

  /** Ends a call with the response, or with the refusal that is thrown instead. */
  public static <A> void answer(StreamObserver<A> answer, Supplier<A> response) {
    try {
      answer.onNext(response.get());
      answer.onCompleted();
    } catch (StatusRuntimeException e) {
      answer.onError(e);
    }
  }
}
