package dev.primacy.consensus.transport;

import dev.primacy.ports.CallerIdentity;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.RevokedCertificates;
import java.security.cert.CertificateException;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Keeps the messages of a revoked certificate from Ratis. The handshake refuses such a certificate,
 * but its connection or its stream may be older than the revocation.
 */
public record RaftRevocationCheck(RevokedCertificates revoked) implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    CertificateId caller;
    try {
      caller =
          CallerIdentity.of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
              .certificate();
    } catch (CertificateException e) {
      return refuse(call, "the caller is unknown: " + e.getMessage());
    }
    if (revoked.contains(caller)) {
      return refuse(call, RevokedCertificates.describeRefusal(caller));
    }
    // After a revocation, messages are dropped, but the call stays open. Only Ratis may close a
    // call that has begun, because it answers on threads of its own.
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        if (!revoked.contains(caller)) {
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (!revoked.contains(caller)) {
          super.onHalfClose();
        }
      }
    };
  }

  private static <Q, R> ServerCall.Listener<Q> refuse(ServerCall<Q, R> call, String why) {
    call.close(Status.PERMISSION_DENIED.withDescription(why), new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
