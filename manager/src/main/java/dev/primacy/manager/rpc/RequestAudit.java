package dev.primacy.manager.rpc;

import com.google.protobuf.Message;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.os.WallClock;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Records each request by which an operator may change something: who sent it, from where, and the
 * answer.
 *
 * <p>The manager that the operator calls does this, also if it forwards the request. Only that
 * manager sees the operator's certificate.
 */
final class RequestAudit implements ServerInterceptor {

  private static final Logger LOGGER = LoggerFactory.getLogger(RequestAudit.class);
  private static final int MAX_TEXT_LENGTH = 2000;

  private static final String UNKNOWN = "outcome unknown: ";

  // A command repeats a transiently refused request at least once a second.
  private static final Duration REPETITION_INTERVAL = Duration.ofSeconds(10);

  private final Consumer<RequestRecord> history;
  // The System.nanoTime() of each request's last transient refusal.
  private final Map<RequestRecord, Long> lastRefusals = new HashMap<>();

  /**
   * @param history receives each request with its answer, except dry runs and repeated refusals
   */
  RequestAudit(Consumer<RequestRecord> history) {
    this.history = history;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!CallRules.of(call.getMethodDescriptor()).isAudited()) {
      return next.startCall(call, headers);
    }
    AuditedCall<Q, A> audited = new AuditedCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(audited, headers)) {
      @Override
      public void onMessage(Q message) {
        audited.onRequest((Message) message);
        super.onMessage(message);
      }

      // Runs the handler, which answers on this thread.
      @Override
      public void onHalfClose() {
        try {
          super.onHalfClose();
        } finally {
          audited.logEnd();
        }
      }
    };
  }

  private final class AuditedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final RequestRecord.Builder record = RequestRecord.newBuilder();
    private boolean isChange;
    private boolean isRefusedForNow;

    AuditedCall(ServerCall<Q, A> call) {
      super(call);
      record
          .setBy(describeCaller(""))
          .setAtMillis(WallClock.millis())
          .setAnswer(UNKNOWN + "the manager failed before it answered");
    }

    /** Without TLS, only the request itself can say who has sent it. */
    private String describeCaller(String claimed) {
      String name =
          CallerCheck.currentCaller()
              .map(Object::toString)
              .orElse(claimed.isEmpty() ? "an operator" : claimed);
      String serial =
          CallerCheck.currentIdentity()
              .map(known -> ", serial " + known.certificate().serial())
              .orElse("");
      return truncate(name + " at " + CallerCheck.readRemoteHost(delegate()) + serial);
    }

    void onRequest(Message request) {
      record.setBy(describeCaller(readField(request, "requested_by").orElse("").toString()));
      isChange = !isDryRun(request);
      record.setCluster(truncate(readField(request, "cluster").orElse("").toString()));
      record.setRequest(truncate(RequestText.formatRequest(request)));
      newLogEvent().log("{} requests: {}", record.getBy(), record.getRequest());
    }

    @Override
    public void sendMessage(A answer) {
      record.setAnswer(truncate(RequestText.formatAnswer((Message) answer)));
      super.sendMessage(answer);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      Optional<Refusal> found = Refusal.fromFailure(status.asRuntimeException(trailers));
      if (found.isEmpty() && status.getCode() == Status.Code.UNIMPLEMENTED) {
        record.setAnswer("refused: this manager does not serve that request now");
      } else if (!status.isOk()) {
        isRefusedForNow = found.filter(refusal -> refusal.reason().isTransient()).isPresent();
        boolean isRefused =
            found.filter(refusal -> refusal.reason() != Refusal.Reason.OUTCOME_UNKNOWN).isPresent();
        // The refusal of an unknown cluster lists the other clusters, so its text is not recorded.
        // A later owner of this cluster name could read the record, and may not see those clusters.
        boolean isUnknown =
            found.filter(refusal -> refusal.reason() == Refusal.Reason.UNKNOWN_CLUSTER).isPresent();
        String why = isUnknown ? "the managers know no such cluster" : status.getDescription();
        record.setAnswer(truncate((isRefused ? "refused: " : UNKNOWN) + why));
      }
      super.close(status, trailers);
    }

    private LoggingEventBuilder newLogEvent() {
      return LOGGER
          .atLevel(isChange ? Level.INFO : Level.DEBUG)
          .addKeyValue("cluster", record.getCluster());
    }

    void logEnd() {
      newLogEvent()
          .log(
              "the answer to {} ({}) is: {}",
              record.getBy(),
              record.getRequest(),
              record.getAnswer());
      if (isChange && !isRepeatedRefusal(record.build(), isRefusedForNow)) {
        history.accept(record.build());
      }
    }
  }

  /**
   * Notes an answer, and returns whether it is a transient refusal that follows another one of the
   * same request. The attempts of one command would push all other requests out of the history. The
   * first must stay, because a request with several steps may be refused after it has changed
   * something.
   */
  private synchronized boolean isRepeatedRefusal(RequestRecord answered, boolean isTransient) {
    RequestRecord request = answered.toBuilder().clearAtMillis().clearAnswer().build();
    if (!isTransient) {
      lastRefusals.remove(request);
      return false;
    }
    long now = System.nanoTime();
    lastRefusals.values().removeIf(last -> now - last > REPETITION_INTERVAL.toNanos());
    return lastRefusals.put(request, now) != null;
  }

  static boolean isDryRun(Message request) {
    return readField(request, "dry_run").orElse(false).equals(true);
  }

  static Optional<Object> readField(Message message, String name) {
    return Optional.ofNullable(message.getDescriptorForType().findFieldByName(name))
        .map(message::getField);
  }

  private static String truncate(String text) {
    String line = text.replaceAll("\\n *", " ");
    return line.length() <= MAX_TEXT_LENGTH ? line : line.substring(0, MAX_TEXT_LENGTH) + "...";
  }
}
