package dev.primacy.manager;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.MessageTree;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.HandOverRequest;
import dev.primacy.api.v1.HandoverServiceGrpc;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.OrderRecord;
import dev.primacy.api.v1.RecoveryServiceGrpc;
import dev.primacy.api.v1.SwitchoverResponse;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs every order to this manager: who gave it, from where, and whether it was accepted. */
final class OrderLog implements ServerInterceptor {

  private static final Set<String> SERVICES =
      Set.of(
          OperatorServiceGrpc.SERVICE_NAME,
          RecoveryServiceGrpc.SERVICE_NAME,
          HandoverServiceGrpc.SERVICE_NAME);

  private static final Set<String> QUESTIONS =
      Set.of(
          OperatorServiceGrpc.getStatusMethod().getFullMethodName(),
          OperatorServiceGrpc.getExplainMethod().getFullMethodName(),
          OperatorServiceGrpc.getHistoryMethod().getFullMethodName());

  private static final Logger LOG = LoggerFactory.getLogger(OrderLog.class);

  private static final int LONGEST_TEXT = 300;

  private final Consumer<OrderRecord> history;

  /**
   * @param history receives each order with its answer, except dry runs
   */
  OrderLog(Consumer<OrderRecord> history) {
    this.history = history;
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
    if (!SERVICES.contains(String.valueOf(call.getMethodDescriptor().getServiceName()))
        || QUESTIONS.contains(method)) {
      return next.startCall(call, headers);
    }
    String caller =
        CallerCheck.caller().map(Object::toString).orElse("somebody") + " at " + host(call);
    LoggedCall<Q, A> logged = new LoggedCall<>(call, caller);
    return new SimpleForwardingServerCallListener<>(next.startCall(logged, headers)) {
      @Override
      public void onMessage(Q message) {
        logged.received((Message) message);
        super.onMessage(message);
      }
    };
  }

  /** One order. Its handler answers on the thread that delivers the request. */
  private final class LoggedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

    private final OrderRecord.Builder order = OrderRecord.newBuilder();
    private boolean isForHistory;

    LoggedCall(ServerCall<Q, A> call, String caller) {
      super(call);
      order.setBy(caller).setAtMillis(WallClock.forAudit().millis());
    }

    void received(Message request) {
      Map<String, Object> fields = MessageTree.of(request);
      // An agent repeats its request ten times a second, and its switchover is in the history
      // anyway.
      isForHistory =
          !(request instanceof HandOverRequest)
              && !fields.getOrDefault("dry_run", false).equals(true);
      order.setCluster(brief(fields.getOrDefault("cluster", "").toString()));
      order.setOrder(brief(getMethodDescriptor().getBareMethodName() + arguments(request)));
      LOG.info("cluster={} {} orders {}", order.getCluster(), order.getBy(), order.getOrder());
    }

    @Override
    public void sendMessage(A answer) {
      order.setAnswer(brief(outcome((Message) answer)));
      super.sendMessage(answer);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!status.isOk()) {
        order.setAnswer(brief("error: " + status.getDescription()));
      }
      LOG.info("{} ordered {}: {}", order.getBy(), order.getOrder(), order.getAnswer());
      if (isForHistory) {
        history.accept(order.build());
      }
      super.close(status, trailers);
    }
  }

  private static String outcome(Message answer) {
    return switch (answer) {
      case SwitchoverResponse a -> begun(a.getOperation());
      case FailoverResponse a -> begun(a.getOperation());
      default -> "answered" + arguments(answer);
    };
  }

  private static String begun(long operation) {
    return operation == 0 ? "nothing was begun" : "begun as operation " + operation;
  }

  /** Returns the plain fields that are set, except those that the record has anyway. */
  private static String arguments(Message message) {
    return message.getAllFields().entrySet().stream()
        .filter(field -> field.getKey().getType() != FieldDescriptor.Type.MESSAGE)
        .filter(field -> !Set.of("cluster", "requested_by").contains(field.getKey().getName()))
        .map(field -> " " + field.getKey().getName() + "=" + field.getValue())
        .collect(Collectors.joining());
  }

  private static String brief(String text) {
    return text.substring(0, Math.min(text.length(), LONGEST_TEXT));
  }
}
