package dev.primacy.manager.agents;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Message;
import dev.primacy.api.v1.Lineage;
import dev.primacy.os.TextLimit;
import java.util.List;

/**
 * Shortens the texts and lists of a report when it arrives. The port limits only its bytes. But an
 * empty entry of a list takes two bytes there, and a manager may make a whole diagnostic of it,
 * with a copy of a long name.
 *
 * @param maxEntries of each list or map of texts or messages
 * @param maxTextBytes of each text, in UTF-8
 */
record ReportLimits(int maxEntries, int maxTextBytes) {

  /** Far above what an agent has to say, so that no decision rests on a shortened list. */
  static final ReportLimits OF_AGENT = new ReportLimits(1000, 4000);

  static final ReportLimits OF_POOLER = new ReportLimits(100, 500);

  private static final int MIN_ENTRY_BYTES = 2;

  @SuppressWarnings("unchecked") // a builder makes a message of its own type
  <M extends Message> M shorten(M report) {
    // A lineage grows with each failover, and decides which WAL is safe. It is never shown whole.
    if (report instanceof Lineage
        || report.getSerializedSize() <= Math.min(maxTextBytes, MIN_ENTRY_BYTES * maxEntries)) {
      return report;
    }

    Message.Builder shortened = report.toBuilder();
    report
        .getAllFields()
        .forEach((field, value) -> shortened.setField(field, shortenValue(field, value)));
    return (M) shortened.build();
  }

  private Object shortenValue(FieldDescriptor field, Object value) {
    if (field.getJavaType() != JavaType.STRING && field.getJavaType() != JavaType.MESSAGE) {
      return value;
    }

    return switch (value) {
      case String text -> TextLimit.truncate(text, maxTextBytes);
      case List<?> list ->
          list.stream().limit(maxEntries).map(entry -> shortenValue(field, entry)).toList();
      default -> shorten((Message) value);
    };
  }
}
