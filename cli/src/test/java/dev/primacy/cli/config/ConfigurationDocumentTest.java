package dev.primacy.cli.config;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.Releases;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The reference of the configuration says what the code reads, and nothing else. */
final class ConfigurationDocumentTest {

  private static final Path DOCUMENT = Path.of("../docs/reference/configuration.md");
  private static final Pattern ROW = Pattern.compile("(?m)^\\| `([a-z_.]+)` \\|");

  private static String example() throws IOException {
    String text = Files.readString(DOCUMENT);
    int begin = text.indexOf("```yaml\n") + "```yaml\n".length();
    return text.substring(begin, text.indexOf("```", begin));
  }

  private static EnvironmentOverrides read(String text, ConfigurationProblems findings) {
    EnvironmentOverrides surroundings = new EnvironmentOverrides(Map.of());
    Yaml.parseFile("docs", text, findings)
        .ifPresent(root ->
            HostSections.read(
                root, CertificateRole.MANAGER, new Section.ParseContext(findings, surroundings)));
    return surroundings;
  }

  @Test
  void theExampleHasNoProblem() throws IOException {
    ConfigurationProblems findings = new ConfigurationProblems();
    read(example(), findings);
    assertThat(findings.sorted()).isEmpty();
  }

  @Test
  void everyKeyThatIsReadHasARowAndEveryRowAKey() throws IOException {
    SortedSet<String> read =
        new TreeSet<>(read(example(), new ConfigurationProblems()).requestedVariables());
    // Those of one peer stand in the row of the list; those of one setting are PostgreSQL's.
    read.removeIf(name -> name.matches("PRIMACY_MANAGER_PEERS_.*|.*_PARAMETERS_.*"));
    List<MatchResult> rows = ROW.matcher(Files.readString(DOCUMENT)).results().toList();
    assertThat(rows.stream().map(row -> EnvironmentOverrides.toVariableName(row.group(1))))
        .containsExactlyInAnyOrderElementsOf(read);
  }

  @Test
  void theFilesAndKeysOfEachReleaseStayValid() throws IOException {
    for (Path sample : Releases.list("host.yaml")) {
      Releases.freeze(sample, example().getBytes(UTF_8));
      ConfigurationProblems findings = new ConfigurationProblems();
      Releases.requireKept(
          sample.resolveSibling("host-keys.txt"),
          read(Files.readString(sample), findings).requestedVariables());
      assertThat(findings.sorted()).isEmpty();
    }
  }
}
