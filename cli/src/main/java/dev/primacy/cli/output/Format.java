package dev.primacy.cli.output;

import com.google.gson.GsonBuilder;
import com.google.gson.ToNumberPolicy;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/** The output formats: a table for people, or the API's message for scripts. */
public enum Format {
  TABLE,
  JSON,
  YAML;

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().alwaysPrintFieldsWithNoPresence();

  /** Returns the text to print, without a final line break. */
  public String render(Message message, Supplier<List<String>> table) {
    return switch (this) {
      case TABLE -> String.join("\n", table.get()).stripTrailing();
      case JSON -> toJson(PRINTER, message);
      case YAML -> toYaml(message);
    };
  }

  /**
   * Like {@link #render}, for one of many messages. JSON takes one line, so that a shell can read
   * it.
   */
  public String renderEvent(Message message, Supplier<List<String>> table) {
    return this == JSON
        ? toJson(PRINTER.omittingInsignificantWhitespace(), message)
        : render(message, table);
  }

  private static String toJson(JsonFormat.Printer printer, Message message) {
    try {
      return printer.print(message);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("only a field of the type Any cannot be printed", e);
    }
  }

  private static String toYaml(Message message) {
    Object tree =
        new GsonBuilder()
            .setObjectToNumberStrategy(ToNumberPolicy.LONG_OR_DOUBLE)
            .create()
            .fromJson(toJson(PRINTER, message), Object.class);
    DumpSettings settings =
        DumpSettings.builder()
            .setDefaultFlowStyle(FlowStyle.BLOCK)
            .setExplicitStart(true)
            .setWidth(Integer.MAX_VALUE)
            .setUseUnicodeEncoding(false)
            .build();
    return new Dump(settings).dumpToString(tree).stripTrailing();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
