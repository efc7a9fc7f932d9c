package dev.primacy.manager.rpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.Refusal;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.WarningLimit;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses every call whose rpc does not allow the caller's role. The role comes from the caller's
 * certificate, so this check is used only with TLS.
 */
public final class CallerCheck implements ServerInterceptor {

  private static final Context.Key<CertificateHolder> CALLER = Context.key("caller");
  private static final Logger LOGGER = LoggerFactory.getLogger(CallerCheck.class);

  private final Consumer<String> warnings = new WarningLimit(LOGGER::warn);

  /** Returns the caller of the current call; empty without TLS. */
  public static Optional<CertificateHolder> caller() {
    return Optional.ofNullable(CALLER.get());
  }

  /** Returns the address of the host that calls. */
  static String host(ServerCall<?, ?> call) {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
            instanceof InetSocketAddress caller
        ? caller.getAddress().getHostAddress()
        : "an unknown host";
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    CertificateHolder caller;
    try {
      caller = holder(call);
    } catch (SSLPeerUnverifiedException | CertificateException e) {
      return refuse(call, "the caller is unknown: " + e.getMessage());
    }
    Set<CertificateRole> allowed = CallRules.of(call.getMethodDescriptor()).allowed();
    boolean isForOperators = allowed.contains(CertificateRole.OPERATOR);
    if (!allowed.contains(caller.role())) {
      return refuse(
          call,
          isForOperators
              ? ("nothing was done: this command needs an operator's certificate, and was given that of %s. Use sudo on a host that has"
                      + " /etc/primacy/operator, or give yours with --certificates DIR")
                  .formatted(caller)
              : "%s may not call %s".formatted(caller, method));
    }
    String name = caller.name() + " at " + host(call);
    ServerCall.Listener<Q> served =
        Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next);
    if (isForOperators && caller.role() == CertificateRole.AGENT) {
      return withinOwnCluster(caller, call, served);
    }
    return new SimpleForwardingServerCallListener<>(served) {
      @Override
      public void onMessage(Q message) {
        super.onMessage(
            caller.role() == CertificateRole.OPERATOR
                ? with(message, "requested_by", name)
                : message);
      }
    };
  }

  /** Keeps a host of one cluster from reading about the others. */
  private <Q, A> ServerCall.Listener<Q> withinOwnCluster(
      CertificateHolder agent, ServerCall<Q, A> call, ServerCall.Listener<Q> served) {
    String own = agent.name().split("/", 2)[0];
    return new SimpleForwardingServerCallListener<>(served) {
      private boolean isRefused;

      @Override
      public void onMessage(Q message) {
        Object named = RequestAudit.field((Message) message, "cluster").orElse("");
        if (named.equals("") || named.equals(own)) {
          super.onMessage(with(message, "cluster", own));
        } else if (!isRefused) {
          isRefused = true;
          var _ =
              refuse(
                  call,
                  "the certificate of %s reads only the cluster %s; for another one, use sudo or --certificates DIR"
                      .formatted(agent, own));
        }
      }

      @Override
      public void onHalfClose() {
        if (!isRefused) {
          super.onHalfClose();
        }
      }
    };
  }

  private static CertificateHolder holder(ServerCall<?, ?> call)
      throws SSLPeerUnverifiedException, CertificateException {
    SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      throw new CertificateException("the connection has no TLS");
    }
    return CertificateHolder.of((X509Certificate) session.getPeerCertificates()[0]);
  }

  private <Q, A> ServerCall.Listener<Q> refuse(ServerCall<Q, A> call, String why) {
    warnings.accept("refused a call from %s: %s".formatted(host(call), why));
    StatusRuntimeException refusal = Refusal.of(Refusal.Reason.NOT_ALLOWED, why).toException();
    Metadata trailers = refusal.getTrailers();
    call.close(refusal.getStatus(), trailers == null ? new Metadata() : trailers);
    return new ServerCall.Listener<>() {};
  }

  /** Puts what the certificate says in place of what the request says. */
  @SuppressWarnings("unchecked") // a message of the same type
  private static <Q> Q with(Q request, String name, String value) {
    if (request instanceof Message message) {
      FieldDescriptor field = message.getDescriptorForType().findFieldByName(name);
      if (field != null) {
        return (Q) message.toBuilder().setField(field, value).build();
      }
    }
    return request;
  }
}
