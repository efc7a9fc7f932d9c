package dev.primacy.consensus.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Goal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ProtobufNamesTest {
  private static final Pattern DEFINITION = Pattern.compile("(?m)^ *(?:message|enum) (\\w+)");

  @Test
  void noMessageOrEnumIsDefinedTwice() throws IOException {
    List<String> names = new ArrayList<>();
    for (String folder : List.of("../api/src/main/proto", "src/main/proto")) {
      try (Stream<Path> files = Files.walk(Path.of(folder))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          DEFINITION.matcher(Files.readString(file)).results().forEach(m -> names.add(m.group(1)));
        }
      }
    }
    // A kind of goal, such as Goal.StopPrimary, may be named after the command that leads to it.
    Goal.getDescriptor().getNestedTypes().forEach(kind -> names.remove(kind.getName()));

    assertThat(names).contains("Position", "ClusterState").doesNotHaveDuplicates();
  }
}
