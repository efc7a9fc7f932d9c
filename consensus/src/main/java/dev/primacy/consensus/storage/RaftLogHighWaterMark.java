package dev.primacy.consensus.storage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Remembers, in a file outside the Raft log, up to which index this member's log was committed. A
 * log that ends below that index has lost entries.
 */
final class RaftLogHighWaterMark {

  private final Path file;
  private long marked;

  RaftLogHighWaterMark(Path root) throws IOException {
    file = root.resolve("mark");
    marked = read();
  }

  long index() {
    return marked;
  }

  void raise(long committed) throws IOException {
    if (committed > marked) {
      // The file is not synced: if its value is too low, it only detects fewer losses.
      Files.writeString(file, Long.toString(committed));
      marked = committed;
    }
  }

  private long read() throws IOException {
    try {
      String mark = Files.readString(file);
      return mark.matches("[0-9]{1,18}") ? Long.parseLong(mark) : -1;
    } catch (NoSuchFileException e) {
      return -1;
    }
  }
}
