package dev.primacy.manager.rpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.ports.CallerIdentity;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.RevokedCertificates;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A call whose messages, in both directions, must stay within the limits of the caller's
 * certificate. After a revocation, the call ends with its next message.
 */
final class GuardedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

  private static final String CLUSTER = "cluster";

  private final CallerIdentity caller;
  private final CertificateLimits limits;
  private final CallRules rules;
  private final RevokedCertificates revoked;
  private final Consumer<String> warnings;
  // Guarded by this, because a refusal may meet an answer of another thread.
  private boolean isClosed;
  private volatile boolean isRefused;

  GuardedCall(
      ServerCall<Q, A> call,
      CallerIdentity caller,
      CallRules rules,
      RevokedCertificates revoked,
      Consumer<String> warnings) {
    super(call);
    this.caller = caller;
    this.limits = caller.limits();
    this.rules = rules;
    this.revoked = revoked;
    this.warnings = warnings;
  }

  /** Returns a listener that passes on only the requests that are allowed. */
  Listener<Q> guard(Listener<Q> served, CallLimit.Permit permit) {
    return new SimpleForwardingServerCallListener<>(served) {
      @Override
      @SuppressWarnings("unchecked") // a message of the same type
      public void onMessage(Q message) {
        // A subscription keeps nothing of its request, which may name hundreds of clusters.
        if (!(message instanceof WatchTopologyRequest)
            && !permit.tryCountRequest(((Message) message).getSerializedSize())) {
          refuse(CallLimit.buildRefusal(caller.holder()));
        } else if (mayContinue()) {
          Message request = fillFromCertificate((Message) message);
          findObstacle(request)
              .ifPresentOrElse(
                  why -> refuse(CallerCheck.buildNotAllowedRefusal(why)),
                  () -> served.onMessage((Q) request));
        }
      }

      // The handler of a single request runs only now, and the caller chooses when that is.
      @Override
      public void onHalfClose() {
        if (mayContinue()) {
          served.onHalfClose();
        }
      }

      // gRPC reports the end only after the handler has returned, also if the caller cancels.
      @Override
      public void onCancel() {
        permit.release();
        served.onCancel();
      }

      // If the call was refused, the service has not closed it itself. The service is told that the
      // call was cancelled, so that it releases the call.
      @Override
      public void onComplete() {
        permit.release();
        if (isRefused) {
          served.onCancel();
        } else {
          served.onComplete();
        }
      }
    };
  }

  private boolean mayContinue() {
    if (revoked.contains(caller.certificate())) {
      refuse(buildRevokedRefusal(caller.certificate()));
      return false;
    }
    return !isRefused;
  }

  /**
   * Overwrites the request's fields about the caller with the values from the certificate. It may
   * also fill in a missing cluster name, if the certificate allows only one cluster.
   */
  private Message fillFromCertificate(Message request) {
    CertificateRole role = caller.holder().role();
    Message completed = request;
    if (role == CertificateRole.OPERATOR) {
      completed =
          setField(
              completed,
              "requested_by",
              caller.holder().name() + " at " + CallerCheck.readRemoteHost(this));
      completed = setField(completed, "own_certificate", caller.certificate().toString());
    }
    boolean meansOnlyCluster =
        rules.scope() == CallRules.Scope.NAMED_CLUSTER
            && limits.clusters().size() == 1
            && (role == CertificateRole.AGENT || !rules.isAudited())
            && readClusterName(request).isEmpty();
    return meansOnlyCluster
        ? setField(completed, CLUSTER, limits.clusters().getFirst())
        : completed;
  }

  private Optional<String> findObstacle(Message request) {
    if (rules.scope() != CallRules.Scope.UNCHECKED && !limits.allowsAllClusters()) {
      String named = readClusterName(request);
      if (!(named.isEmpty()
          ? ResponseFilter.filtersAnswerTo(request)
          : limits.allowsCluster(named))) {
        return Optional.of(
            "nothing was done: the certificate of %s reaches only %s; for another cluster, use sudo or --certificates DIR"
                .formatted(caller.holder(), limits.describeClusters()));
      }
    }
    if (limits.isReadOnly()
        && rules.readers() != CallRules.Readers.ALWAYS
        && !RequestAudit.isDryRun(request)) {
      return Optional.of(
          "nothing was done: the certificate of %s is read-only; add --dry-run, or give another certificate with --certificates DIR"
              .formatted(caller.holder()));
    }
    return Optional.empty();
  }

  static String readClusterName(Message request) {
    return RequestAudit.readField(request, CLUSTER).orElse("").toString();
  }

  private static Message setField(Message request, String name, String value) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName(name);
    return field == null ? request : request.toBuilder().setField(field, value).build();
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!isRefused) {
      super.sendHeaders(headers);
    }
  }

  @Override
  @SuppressWarnings("unchecked") // a message of the same type
  public synchronized void sendMessage(A answer) {
    // A single response is sent even after a revocation, because it may report a change that was
    // made. A refusal would wrongly say that nothing has changed.
    if (getMethodDescriptor().getType().serverSendsOneMessage() ? !isRefused : mayContinue()) {
      new ResponseFilter(limits)
          .filter((Message) answer)
          .ifPresent(shown -> super.sendMessage((A) shown));
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!isClosed) {
      isClosed = true;
      Optional<Refusal> replaced =
          status.isOk() || limits.allowsAllClusters()
              ? Optional.empty()
              : Refusal.fromFailure(status.asRuntimeException(trailers))
                  .map(new ResponseFilter(limits)::filter);
      replaced.ifPresentOrElse(
          refusal -> close(delegate(), refusal), () -> super.close(status, trailers));
    }
  }

  private synchronized void refuse(Refusal refusal) {
    if (!isClosed) {
      isClosed = true;
      isRefused = true;
      refuse(delegate(), refusal, warnings);
    }
  }

  static void refuse(ServerCall<?, ?> call, Refusal refusal, Consumer<String> warnings) {
    warnings.accept(
        "refused a call from %s: %s"
            .formatted(CallerCheck.readRemoteHost(call), refusal.message()));
    close(call, refusal);
  }

  private static void close(ServerCall<?, ?> call, Refusal refusal) {
    StatusRuntimeException end = refusal.toException();
    Metadata trailers = end.getTrailers();
    call.close(end.getStatus(), trailers == null ? new Metadata() : trailers);
  }

  static Refusal buildRevokedRefusal(CertificateId certificate) {
    return Refusal.of(Refusal.Reason.REVOKED, RevokedCertificates.describeRefusal(certificate));
  }
}
