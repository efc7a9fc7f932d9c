package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the files of the Ansible collection. */
class AnsibleCollectionIT {

  private static final Path COLLECTION = Path.of("../../ansible");
  private static final int MOST_VARIABLES = 35;

  @Test
  void satisfiesTheLinter(@TempDir Path directory) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("ansible-lint", "--offline", "--nocolor", "--profile", "production")
            .directory(COLLECTION.toFile())
            .redirectErrorStream(true);
    Path parent = Files.createDirectories(directory.resolve("ansible_collections/primacy"));
    Files.createSymbolicLink(parent.resolve("postgresql"), COLLECTION.toRealPath());
    builder.environment().put("ANSIBLE_COLLECTIONS_PATH", directory.toString());
    Process linter = builder.start();
    String output = new String(linter.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(linter.waitFor()).as(output).isZero();
  }

  @Test
  void documentsEachVariable() throws IOException {
    Set<String> documented = names("argument_specs.yml", "(?m)^ +(primacy_\\w+):$");
    assertThat(documented)
        .containsAll(names("defaults/main.yml", "(?m)^(primacy_\\w+):"))
        .hasSizeLessThanOrEqualTo(MOST_VARIABLES);
  }

  private static Set<String> names(String file, String pattern) throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> files = Files.walk(COLLECTION.resolve("roles"))) {
      for (Path path :
          files.filter(f -> f.endsWith(file)).sorted(Comparator.naturalOrder()).toList()) {
        Pattern.compile(pattern)
            .matcher(Files.readString(path))
            .results()
            .map((MatchResult name) -> name.group(1))
            .forEach(names::add);
      }
    }
    assertThat(names).isNotEmpty();
    return names;
  }
}
