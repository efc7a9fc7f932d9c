package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ReleasedJsonTest {

  @Test
  void aScriptFindsEachValueAtTheSamePlace() throws IOException {
    check("status.json", StatusResponse.newBuilder());
    check("explain.json", ExplainResponse.newBuilder());
    check("history.json", HistoryResponse.newBuilder());
  }

  private static void check(String name, Message.Builder message) throws IOException {
    for (Path sample : Releases.list(name)) {
      String released = Files.readString(sample);
      JsonFormat.parser().merge(released, message.clear());
      String now = Format.JSON.render(message.build(), List::of);

      assertThat(flatten("", JsonParser.parseString(now)))
          .containsAll(flatten("", JsonParser.parseString(released)).toList());
    }
  }

  private static Stream<String> flatten(String path, JsonElement json) {
    if (json.isJsonObject()) {
      return json.getAsJsonObject().entrySet().stream()
          .flatMap(field -> flatten(path + "." + field.getKey(), field.getValue()));
    }
    return json.isJsonArray() && !json.getAsJsonArray().isEmpty()
        ? json.getAsJsonArray().asList().stream().flatMap(item -> flatten(path + "[]", item))
        : Stream.of(path + " = " + json);
  }
}
