package dev.primacy.manager.rpc;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.ChangeConfigurationRequest;
import dev.primacy.api.v1.ReleaseResponse;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.os.WallClock;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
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
  private static final int LONGEST_TEXT = 2000;
  private static final Set<String> UNRECORDED =
      Set.of("cluster", "requested_by", "own_certificate", "incarnation", "if_version");
  private static final String UNKNOWN = "outcome unknown: ";

  private final Consumer<RequestRecord> history;

  /**
   * @param history receives each request with its answer, except dry runs and early requests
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
        audited.received((Message) message);
        super.onMessage(message);
      }

      // Runs the handler, which answers on this thread.
      @Override
      public void onHalfClose() {
        try {
          super.onHalfClose();
        } finally {
          audited.ended();
        }
      }
    };
  }

  private final class AuditedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final RequestRecord.Builder record = RequestRecord.newBuilder();
    private boolean isForHistory;

    AuditedCall(ServerCall<Q, A> call) {
      super(call);
      String caller = CallerCheck.caller().map(Object::toString).orElse("somebody");
      String serial =
          CallerCheck.identity()
              .map(known -> ", serial " + known.certificate().serial())
              .orElse("");
      record
          .setBy(caller + " at " + CallerCheck.host(call) + serial)
          .setAtMillis(WallClock.millis())
          .setAnswer(UNKNOWN + "the manager failed before it answered");
    }

    void received(Message request) {
      isForHistory = !isDryRun(request);
      record.setCluster(brief(field(request, "cluster").orElse("").toString()));
      record.setRequest(
          brief(
              inWords(getMethodDescriptor().getFullMethodName().replaceFirst(".*/", ""))
                  + arguments(request)
                  + keys(request)));
      log().log("{} requests: {}", record.getBy(), record.getRequest());
    }

    @Override
    public void sendMessage(A answer) {
      record.setAnswer(brief(outcome((Message) answer)));
      super.sendMessage(answer);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!status.isOk()) {
        Optional<Refusal> found = Refusal.in(status.asRuntimeException(trailers));
        // An early request is repeated each second, and would push all others out of the history.
        isForHistory &=
            found.filter(refusal -> refusal.reason() == Refusal.Reason.TOO_EARLY).isEmpty();
        boolean isRefused =
            found.filter(refusal -> refusal.reason() != Refusal.Reason.OUTCOME_UNKNOWN).isPresent();
        // That refusal lists the other clusters, which a later owner of this name may not see.
        boolean isUnknown =
            found.filter(refusal -> refusal.reason() == Refusal.Reason.UNKNOWN_CLUSTER).isPresent();
        String why = isUnknown ? "the managers know no such cluster" : status.getDescription();
        record.setAnswer(brief((isRefused ? "refused: " : UNKNOWN) + why));
      }
      super.close(status, trailers);
    }

    private LoggingEventBuilder log() {
      return LOGGER
          .atLevel(isForHistory ? Level.INFO : Level.DEBUG)
          .addKeyValue("cluster", record.getCluster());
    }

    void ended() {
      log()
          .log(
              "the request of {} ({}) has ended: {}",
              record.getBy(),
              record.getRequest(),
              record.getAnswer());
      if (isForHistory) {
        history.accept(record.build());
      }
    }
  }

  /** Says what a change was about even if its answer is lost. The values may be passwords. */
  private static String keys(Message request) {
    return request instanceof ChangeConfigurationRequest change && !change.getReplaceAll()
        ? change.getSettingsList().stream()
            .map(s -> ", " + s.getKey())
            .distinct()
            .collect(Collectors.joining())
        : "";
  }

  static boolean isDryRun(Message request) {
    return field(request, "dry_run").orElse(false).equals(true);
  }

  /** Turns "RemoveNode" into "remove node", and "in_place" into "in place". */
  private static String inWords(String name) {
    return name.replaceAll("(?<=[a-z])(?=[A-Z])|_", " ").toLowerCase(Locale.ROOT);
  }

  static String outcome(Message answer) {
    if (answer instanceof AdoptResponse adoption) {
      return inWords(adoption.getOutcome().name().replace("ADOPTION_OUTCOME_", ""))
          .replace("under way", "begun");
    }
    if (answer instanceof ReleaseResponse release) {
      return release.getChanged() ? "released" : "nothing to do";
    }
    if (answer.equals(RestartServerResponse.getDefaultInstance())) {
      return "accepted"; // a standby restarts without an operation
    }
    return field(answer, "operation")
        .map(number -> number.equals(0L) ? "nothing was begun" : "begun as operation " + number)
        .or(() -> field(answer, "summary").map(Object::toString))
        .orElseGet(() -> "answered" + arguments(answer));
  }

  static Optional<Object> field(Message message, String name) {
    return Optional.ofNullable(message.getDescriptorForType().findFieldByName(name))
        .map(message::getField);
  }

  /** Returns the plain fields that are set, except those that tell an operator nothing new. */
  static String arguments(Message message) {
    return message.getAllFields().entrySet().stream()
        .filter(field -> field.getKey().getType() != FieldDescriptor.Type.MESSAGE)
        .filter(field -> !UNRECORDED.contains(field.getKey().getName()))
        .map(field -> ", " + inWords(field.getKey().getName()) + value(field.getValue()))
        .collect(Collectors.joining());
  }

  private static String value(Object value) {
    if (value instanceof EnumValueDescriptor constant) {
      return " " + inWords(constant.getName());
    }
    return value.equals(true) ? "" : " " + value;
  }

  private static String brief(String text) {
    String line = text.replaceAll("\\n *", " ");
    return line.length() <= LONGEST_TEXT ? line : line.substring(0, LONGEST_TEXT) + "...";
  }
}
