package dev.primacy.manager.rpc;

import dev.primacy.api.Refusal;
import dev.primacy.ports.CallerIdentity;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.RevokedCertificates;
import dev.primacy.tls.WarningLimit;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses every call that the caller's certificate does not allow: by its role, by its limits, by
 * the {@link CallLimit}, or because it is revoked. A {@link GuardedCall} then checks each message.
 * Both are used only with TLS.
 */
public final class CallerCheck implements ServerInterceptor {

  private static final Context.Key<CallerIdentity> CALLER = Context.key("caller");
  private static final Logger LOGGER = LoggerFactory.getLogger(CallerCheck.class);

  private final Consumer<String> warnings = new WarningLimit(LOGGER::warn);
  private final CallLimit callLimit = new CallLimit();
  private final RevokedCertificates revoked;
  private final BiConsumer<CallerIdentity, String> onCall;

  /**
   * @param onCall receives the caller and the host of each call, also of a refused one
   */
  CallerCheck(RevokedCertificates revoked, BiConsumer<CallerIdentity, String> onCall) {
    this.revoked = revoked;
    this.onCall = onCall;
  }

  /** Returns the caller of the current call; empty without TLS. */
  public static Optional<CertificateHolder> currentCaller() {
    return currentIdentity().map(CallerIdentity::holder);
  }

  static Optional<CallerIdentity> currentIdentity() {
    return Optional.ofNullable(CALLER.get());
  }

  /** Returns the limits of the current caller. A handler needs them only to save work. */
  public static CertificateLimits currentLimits() {
    return currentIdentity().map(CallerIdentity::limits).orElse(CertificateLimits.NONE);
  }

  /** Returns the address of the host that calls. */
  static String readRemoteHost(ServerCall<?, ?> call) {
    return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
            instanceof InetSocketAddress caller
        ? caller.getAddress().getHostAddress()
        : "an unknown host";
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    CallerIdentity caller;
    try {
      caller = CallerIdentity.of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    } catch (CertificateException e) {
      GuardedCall.refuse(
          call, buildNotAllowedRefusal("the caller is unknown: " + e.getMessage()), warnings);
      return new ServerCall.Listener<>() {};
    }
    onCall.accept(caller, readRemoteHost(call));
    CallRules rules = CallRules.of(call.getMethodDescriptor());
    Optional<Refusal> refusal =
        revoked.contains(caller.certificate())
            ? Optional.of(GuardedCall.buildRevokedRefusal(caller.certificate()))
            : findObstacle(caller, rules, call.getMethodDescriptor().getFullMethodName())
                .map(CallerCheck::buildNotAllowedRefusal);
    if (refusal.isPresent()) {
      GuardedCall.refuse(call, refusal.get(), warnings);
      return new ServerCall.Listener<>() {};
    }
    Optional<CallLimit.Permit> permit =
        callLimit.tryAcquire(caller.certificate(), call.getMethodDescriptor());
    if (permit.isEmpty()) {
      GuardedCall.refuse(call, CallLimit.buildRefusal(caller.holder()), warnings);
      return new ServerCall.Listener<>() {};
    }
    GuardedCall<Q, A> guarded = new GuardedCall<>(call, caller, rules, revoked, warnings);
    try {
      return guarded.guard(
          Contexts.interceptCall(
              Context.current().withValue(CALLER, caller), guarded, headers, next),
          permit.get());
    } catch (RuntimeException e) {
      permit.get().release();
      throw e;
    }
  }

  /** Says why the caller may send no request at all to this rpc. */
  private static Optional<String> findObstacle(
      CallerIdentity caller, CallRules rules, String method) {
    CertificateHolder holder = caller.holder();
    if (!rules.allowed().contains(holder.role())) {
      return Optional.of(
          rules.allowed().contains(CertificateRole.OPERATOR)
              ? ("nothing was done: this command needs an operator's certificate, and was given that of %s. Use sudo on a host that has"
                      + " /etc/primacy/operator, or give yours with --certificates DIR")
                  .formatted(holder)
              : "%s may not call %s".formatted(holder, method));
    }
    if (!caller.limits().allowsAllClusters() && rules.scope() == CallRules.Scope.ALL_CLUSTERS) {
      return Optional.of(
          "nothing was done: this request concerns all clusters, and the certificate of %s is limited to %s; ask an operator without this limit"
              .formatted(holder, caller.limits().describeClusters()));
    }
    if (caller.limits().isReadOnly() && rules.readers() == CallRules.Readers.NEVER) {
      return Optional.of(
          "nothing was done: the certificate of %s is read-only, and may not send this request, not even as a dry run; give another certificate with --certificates DIR"
              .formatted(holder));
    }
    return Optional.empty();
  }

  static Refusal buildNotAllowedRefusal(String why) {
    return Refusal.of(Refusal.Reason.NOT_ALLOWED, why);
  }
}
