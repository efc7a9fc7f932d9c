package dev.primacy.agent.adoption.othertools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A real process with the name and the arguments of another tool. It does nothing. */
public record IdleProgram(Process process) implements AutoCloseable {

  public static IdleProgram start(Path directory, String commandLine) throws IOException {
    List<String> words = new ArrayList<>(List.of(commandLine.split(" ")));
    words.set(
        0,
        Files.writeString(directory.resolve(words.getFirst()), "echo; read -r line\n").toString());
    words.addFirst("/bin/sh");
    Process process = new ProcessBuilder(words).directory(directory.toFile()).start();
    assertThat(process.getInputStream().read()).isEqualTo('\n');
    return new IdleProgram(process);
  }

  @Override
  public void close() {
    var _ = process.destroyForcibly().onExit().join();
  }
}
