package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;

/** Finds the files of the release that this build has made. */
final class ReleaseFiles {

  static final Path DIRECTORY = Path.of("../../target/release").toAbsolutePath().normalize();

  private ReleaseFiles() {}

  static List<Path> list(String glob) throws IOException {
    assertThat(DIRECTORY.resolve("SHA256SUMS")).as("the last file of `make release`").exists();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(DIRECTORY, glob)) {
      return StreamSupport.stream(files.spliterator(), false).sorted().toList();
    }
  }

  static Path find(String glob) throws IOException {
    List<Path> files = list(glob);
    assertThat(files).as(glob).hasSize(1);
    return files.getFirst();
  }
}
