package dev.primacy.manager.rpc;

import dev.primacy.api.Refusal;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.WarningLimit;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the open calls of each certificate's holder, over all its connections. Managers have no
 * limit, because they forward the requests of all others.
 */
final class CallLimit implements ServerInterceptor {

  private static final Logger LOGGER = LoggerFactory.getLogger(CallLimit.class);

  enum Kind {
    /** Fewer than a manager's subscribers, but two managers can serve 10,000 of one holder. */
    STREAM(5500),
    /** Each may take a thread. */
    REQUEST(100),
    /** Half of the calls of the connection to the leader, which also carries pings and probes. */
    REQUEST_TO_LEADER(ApiPort.CALLS_PER_CONNECTION / 2);

    final int max;

    Kind(int max) {
      this.max = max;
    }

    static Kind of(MethodDescriptor<?, ?> method) {
      if (!method.getType().serverSendsOneMessage()) {
        return STREAM;
      }
      return CallRules.of(method).onLeader() ? REQUEST_TO_LEADER : REQUEST;
    }
  }

  private record Key(CertificateHolder holder, Kind kind) {}

  private final Consumer<String> warnings = new WarningLimit(LOGGER::warn);
  private final Map<Key, Integer> open = new HashMap<>(); // guarded by this

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Optional<CertificateHolder> caller =
        CallerCheck.currentCaller().filter(holder -> holder.role() != CertificateRole.MANAGER);
    if (caller.isEmpty()) {
      return next.startCall(call, headers);
    }
    Key key = new Key(caller.get(), Kind.of(call.getMethodDescriptor()));
    if (!tryAcquire(key)) {
      GuardedCall.refuse(call, buildRefusal(key), warnings);
      return new ServerCall.Listener<>() {};
    }
    try {
      return releaseAtEnd(key, next.startCall(call, headers));
    } catch (RuntimeException e) {
      release(key);
      throw e;
    }
  }

  /** gRPC reports the end only after the handler has returned, also if the caller cancels. */
  private <Q> ServerCall.Listener<Q> releaseAtEnd(Key key, ServerCall.Listener<Q> served) {
    return new SimpleForwardingServerCallListener<>(served) {
      @Override
      public void onComplete() {
        release(key);
        served.onComplete();
      }

      @Override
      public void onCancel() {
        release(key);
        served.onCancel();
      }
    };
  }

  private synchronized boolean tryAcquire(Key key) {
    if (open.getOrDefault(key, 0) >= key.kind().max) {
      return false;
    }
    open.merge(key, 1, Integer::sum);
    return true;
  }

  private synchronized void release(Key key) {
    open.computeIfPresent(key, (_, count) -> count > 1 ? count - 1 : null);
  }

  private static Refusal buildRefusal(Key key) {
    return Refusal.of(
        Refusal.Reason.OVERLOADED,
        "nothing was done: %s already has %d such calls open on this manager; try again, or use a certificate with another name"
            .formatted(key.holder(), key.kind().max));
  }
}
