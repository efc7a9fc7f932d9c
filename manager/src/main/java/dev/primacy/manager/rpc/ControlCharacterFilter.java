package dev.primacy.manager.rpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the control characters in every text that a caller sends. The text may reach a log or an
 * operator's terminal, which would obey them. Line breaks and tabs stay: PostgreSQL's messages
 * contain them.
 */
final class ControlCharacterFilter implements ServerInterceptor {

  private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\x80-\\x9F&&[^\\n\\t]]");
  private static final String REPLACEMENT = "\uFFFD";

  // Reading all fields of every report by reflection took a third of a busy manager's time.
  private static final Map<Descriptor, List<FieldDescriptor>> TEXT_FIELDS =
      new ConcurrentHashMap<>();

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean isStream = !call.getMethodDescriptor().getType().clientSendsOneMessage();
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private @Nullable Message last;

      @Override
      @SuppressWarnings("unchecked") // a message of the same type
      public void onMessage(Q message) {
        if (message instanceof Message sent) {
          Message cleaned = clean(sent, last == null ? sent.getDefaultInstanceForType() : last);
          last = isStream ? cleaned : null;
          super.onMessage((Q) cleaned);
        } else {
          super.onMessage(message);
        }
      }
    };
  }

  /** Returns the same object if it contains no control character, as almost always. */
  static Message clean(Message message) {
    return clean(message, message.getDefaultInstanceForType());
  }

  /** Skips the parts that equal those of {@code known}, which is clean. A report changes little. */
  static Message clean(Message message, Message known) {
    if (message.equals(known)) {
      return message;
    }
    Message.Builder cleaned = null;
    for (FieldDescriptor field :
        TEXT_FIELDS.computeIfAbsent(
            message.getDescriptorForType(), ControlCharacterFilter::textFields)) {
      if (!field.hasPresence() || message.hasField(field)) {
        Object sent = message.getField(field);
        Object value =
            sent instanceof Message part
                ? clean(part, (Message) known.getField(field))
                : clean(sent);
        if (!value.equals(sent)) {
          cleaned = cleaned == null ? message.toBuilder() : cleaned;
          cleaned.setField(field, value);
        }
      }
    }
    return cleaned == null ? message : cleaned.build();
  }

  private static List<FieldDescriptor> textFields(Descriptor type) {
    return type.getFields().stream().filter(field -> mayHoldText(field, new HashSet<>())).toList();
  }

  private static boolean mayHoldText(FieldDescriptor field, Set<Descriptor> visited) {
    return field.getJavaType() == JavaType.STRING
        || (field.getJavaType() == JavaType.MESSAGE
            && visited.add(field.getMessageType())
            && field.getMessageType().getFields().stream().anyMatch(f -> mayHoldText(f, visited)));
  }

  private static Object clean(Object value) {
    return switch (value) {
      case String text -> CONTROL.matcher(text).find() ? replace(text) : text;
      case Message message -> clean(message);
      case List<?> list -> {
        List<?> cleaned = list.stream().map(ControlCharacterFilter::clean).toList();
        yield cleaned.equals(list) ? list : cleaned;
      }
      default -> value;
    };
  }

  private static String replace(String text) {
    return CONTROL.matcher(text).replaceAll(REPLACEMENT);
  }
}
