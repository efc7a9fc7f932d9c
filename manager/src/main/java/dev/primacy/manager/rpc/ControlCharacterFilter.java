package dev.primacy.manager.rpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Replaces the control characters in every text that a caller sends. The text may reach a log or an
 * operator's terminal, which would obey them. Line breaks and tabs stay: PostgreSQL's messages
 * contain them.
 */
final class ControlCharacterFilter implements ServerInterceptor {

  private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\x80-\\x9F&&[^\\n\\t]]");
  private static final String REPLACEMENT = "\uFFFD";

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // a message of the same type
      public void onMessage(Q message) {
        super.onMessage(message instanceof Message sent ? (Q) clean(sent) : message);
      }
    };
  }

  /** Returns the same object if it contains no control character, as almost always. */
  static Message clean(Message message) {
    try {
      return hasControl(
              CodedInputStream.newInstance(message.toByteArray()), message.getDescriptorForType())
          ? (Message) replaceControlCharacters(message)
          : message;
    } catch (IOException e) {
      throw new IllegalStateException("protobuf cannot read what it has written", e);
    }
  }

  /** Reading the fields of every report by reflection took a quarter of a busy manager's time. */
  private static boolean hasControl(CodedInputStream in, Descriptor type) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field =
          WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
              ? type.findFieldByNumber(WireFormat.getTagFieldNumber(tag))
              : null;
      if (field != null && field.getJavaType() == JavaType.STRING) {
        if (hasControl(in.readString())) {
          return true;
        }
      } else if (field != null && field.getJavaType() == JavaType.MESSAGE) {
        int outer = in.pushLimit(in.readRawVarint32());
        if (hasControl(in, field.getMessageType())) {
          return true;
        }
        in.popLimit(outer);
      } else {
        in.skipField(tag);
      }
    }
    return false;
  }

  private static boolean hasControl(String text) {
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      if (Character.isISOControl(each) && each != '\n' && each != '\t') {
        return true;
      }
    }
    return false;
  }

  private static Object replaceControlCharacters(Object value) {
    return switch (value) {
      case String text -> CONTROL.matcher(text).replaceAll(REPLACEMENT);
      case List<?> list ->
          list.stream().map(ControlCharacterFilter::replaceControlCharacters).toList();
      case Message message -> {
        Message.Builder cleaned = message.toBuilder();
        message
            .getAllFields()
            .forEach((field, sent) -> cleaned.setField(field, replaceControlCharacters(sent)));
        yield cleaned.build();
      }
      default -> value;
    };
  }
}
