package dev.primacy.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryListingTest {

  @Test
  void aListThatWouldFillTheHeapFailsInsteadOfBeingIncomplete(@TempDir Path directory)
      throws IOException {
    Path wanted = Files.createFile(directory.resolve("wanted"));
    for (int i = 0; i < 30_000; i++) {
      Files.createLink(directory.resolve("x".repeat(245) + i), wanted);
    }

    assertThatThrownBy(() -> DurableFiles.listNames(directory))
        .hasMessageContaining(directory + " has too many files");
    assertThat(DurableFiles.listNames(directory, "wanted"::equals)).containsExactly("wanted");
  }
}
