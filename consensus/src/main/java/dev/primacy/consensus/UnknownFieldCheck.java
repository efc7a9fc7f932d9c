package dev.primacy.consensus;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Collection;
import java.util.Map;

/**
 * Refuses protobuf messages with fields that this build does not know. Protobuf would skip such
 * fields silently, and the replicas would diverge.
 */
public final class UnknownFieldCheck {

  private UnknownFieldCheck() {}

  public static void requireKnown(Message message) throws UnreadableException {
    if (!message.getUnknownFields().asMap().isEmpty()) {
      throw new UnreadableException(
          "the Raft log contains fields %s of %s that this version does not know"
              .formatted(
                  message.getUnknownFields().asMap().keySet(),
                  message.getDescriptorForType().getFullName()));
    }
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      if (field.getValue() instanceof Message inner) {
        requireKnown(inner);
      } else if (field.getValue() instanceof Collection<?> values) {
        for (Object value : values) {
          if (value instanceof Message inner) {
            requireKnown(inner);
          }
        }
      }
    }
  }
}
