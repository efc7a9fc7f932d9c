package dev.primacy.consensus.codec;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Describes each field, enum value and rpc as one line, with all that another build or a script
 * relies on.
 */
final class ProtobufSchema {

  private final SortedSet<String> lines = new TreeSet<>();

  private ProtobufSchema() {}

  /** Describes all {@code .proto} files of the API and of the Raft log. */
  static SortedSet<String> describeAll() throws IOException, ReflectiveOperationException {
    ProtobufSchema schema = new ProtobufSchema();
    for (String folder : List.of("../api/src/main/proto", "src/main/proto")) {
      try (Stream<Path> sources = Files.walk(Path.of(folder))) {
        for (Path source : sources.filter(path -> path.toString().endsWith(".proto")).toList()) {
          schema.addFile(load(Files.readString(source)));
        }
      }
    }
    return schema.lines;
  }

  /** Describes the fields and enum values that this message uses. */
  static SortedSet<String> describeUsed(Message message) {
    ProtobufSchema schema = new ProtobufSchema();
    schema.addUsed(message);
    return schema.lines;
  }

  private static FileDescriptor load(String source) throws ReflectiveOperationException {
    String name =
        find("java_package = \"(.*)\"", source)
            + "."
            + find("(?m)^(?:option java_outer_classname = \"|message )(\\w+)", source);
    return ((GenericDescriptor) Class.forName(name).getMethod("getDescriptor").invoke(null))
        .getFile();
  }

  private static String find(String pattern, String source) {
    return Pattern.compile(pattern).matcher(source).results().findFirst().orElseThrow().group(1);
  }

  private void addUsed(Object value) {
    switch (value) {
      case Message message ->
          message
              .getAllFields()
              .forEach((field, inner) -> {
                addField(field);
                addUsed(inner);
              });
      case List<?> values -> values.forEach(this::addUsed);
      case EnumValueDescriptor constant -> addConstant(constant);
      default -> {}
    }
  }

  private void addFile(FileDescriptor file) {
    file.getMessageTypes().forEach(this::addMessage);
    file.getEnumTypes().forEach(type -> type.getValues().forEach(this::addConstant));
    file.getServices().forEach(service -> service.getMethods().forEach(this::addMethod));
  }

  private void addMessage(Descriptor message) {
    message.getFields().forEach(this::addField);
    message.getNestedTypes().forEach(this::addMessage);
    message.getEnumTypes().forEach(type -> type.getValues().forEach(this::addConstant));
  }

  private void addField(FieldDescriptor field) {
    String type =
        switch (field.getJavaType()) {
          case MESSAGE -> field.getMessageType().getFullName();
          case ENUM -> field.getEnumType().getFullName();
          default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    lines.add(
        "%s = %d, %s%s, json %s%s"
            .formatted(
                field.getFullName(),
                field.getNumber(),
                field.isMapField()
                    ? "map "
                    : field.isRepeated() ? "repeated " : field.hasPresence() ? "optional " : "",
                type,
                field.getJsonName(),
                field.getRealContainingOneof() == null
                    ? ""
                    : ", oneof " + field.getRealContainingOneof().getName()));
  }

  private void addConstant(EnumValueDescriptor constant) {
    lines.add(constant.getFullName() + " = " + constant.getNumber());
  }

  private void addMethod(MethodDescriptor method) {
    lines.add(
        "%s = %s%s -> %s%s"
            .formatted(
                method.getFullName(),
                method.isClientStreaming() ? "stream " : "",
                method.getInputType().getFullName(),
                method.isServerStreaming() ? "stream " : "",
                method.getOutputType().getFullName()));
  }
}
