package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.FileWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerLogRotationTest {

  @TempDir private Path directory;

  /** PostgreSQL keeps the file open and appends to it. */
  @Test
  void theServerGoesOnWritingToTheSameFile() throws IOException {
    Path log = directory.resolve("postgresql.log");
    Path old = directory.resolve("postgresql.log.old");
    try (FileWriter server = new FileWriter(log.toFile(), StandardCharsets.UTF_8, true)) {
      write(server, "first line");
      new ServerLogRotation(log, 100).move();
      write(server, "next");
      assertThat(old).hasContent("first line");
      assertThat(log).hasContent("next");
      write(server, " line");
      new ServerLogRotation(log, 4).move();
      assertThat(old).hasContent("line");
      assertThat(log).isEmptyFile();
    }
  }

  private static void write(FileWriter server, String text) throws IOException {
    server.write(text);
    server.flush();
  }
}
