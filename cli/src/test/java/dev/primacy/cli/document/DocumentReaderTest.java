package dev.primacy.cli.document;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.core.Releases;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.ConfigurationDocument;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import dev.primacy.core.given.DamagedInput;
import dev.primacy.operatorclient.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DocumentReaderTest {

  private static final String PASTED =
      """
      parameters: |
        # - Memory -
        work_mem = 1MB
        DateStyle = 'iso, mdy'   # it's a comment

        log_line_prefix='%m # it''s \\'\\101 '
        work_mem 2MB
      hba: |
        # TYPE DATABASE USER METHOD
        local all app peer
      """;

  @Test
  void valuesStayAsTheyAreWritten() {
    assertThat(
            read("parameters: {jit: off, log_file_mode: 0600, a.B: 1.10, c: {d: ''}}")
                .postgres()
                .parameters())
        .isEqualTo(Map.of("jit", "off", "log_file_mode", "0600", "a.b", "1.10", "c.d", ""));
  }

  @Test
  void pastedTextIsReadAsPostgresReadsItAndKeepsItsLineNumbers() {
    assertThat(DocumentReader.parseText("f", PASTED).settings())
        .containsExactly(
            new Setting("parameters.datestyle", List.of("iso, mdy"), "f:4"),
            new Setting("parameters.log_line_prefix", List.of("%m # it's 'A "), "f:6"),
            new Setting("parameters.work_mem", List.of("2MB"), "f:7"),
            new Setting("hba", List.of("local all app peer"), "f:10"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "on",
        "null",
        "~",
        "true",
        "0600",
        "-1",
        "1e3",
        "%m [%p] ",
        "\"$user\", public",
        "a: b #c",
        "it's \\n",
        "a\tb",
        "größe",
        "*",
        "${HOME}"
      })
  void whatIsShownIsReadBackTheSame(String value) {
    ClusterConfiguration configuration =
        applied(
            List.of(
                Setting.of("parameters.a.b", value),
                Setting.of("hba", "host a,b \"c d\" ::1/128 md5"),
                Setting.of("synchronous.fallback", "90s")));
    var shown =
        GetConfigurationResponse.newBuilder()
            .setVersion(7)
            .addAllSettings(
                DocumentReader.toRequestSettings(
                    new ConfigurationDocument(configuration).listSettings()))
            .build();
    for (String text :
        List.of(DocumentWriter.formatYaml(shown), DocumentWriter.formatJson(shown))) {
      assertThat(read(text)).isEqualTo(configuration);
      assertThat(DocumentReader.parseText("f", text).version()).hasValue(7);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          /# nothing                     ; f has no keys
          hba: []/hba: []                ; f:2: hba: is written twice
          a: b/ c: d                     ; f:2:3: is not valid YAML
          version: new                   ; f:1: version: write the number
          parameters: >/  a = 1 # b      ; write | instead
          a: &a {b: *a}                  ; too many values
          """)
  void aMistakeIsToldWithItsLine(String lines, String message) {
    assertThatThrownBy(() -> read(lines.replace('/', '\n')))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining(message);
  }

  @Test
  void allMistakesOfAPastedFileAreToldInTheOrderOfItsLines() {
    String pasted =
        """
        parameters: |
          port = 1
          search_path = a, b
          pre_auth_delay = 5
          work_mem = much
          datestyle = 'iso
        """;
    var edit =
        new ConfigurationEdit(DocumentReader.parseText("f", pasted).settings(), List.of(), true);

    var invalid =
        (ConfigurationEdit.Result.Invalid) edit.applyTo(ClusterConfiguration.DEFAULT, true);

    assertThat(invalid.rest().postgres().parameters()).containsOnlyKeys("port", "work_mem");
    assertThat(
            edit.mergeProblems(
                invalid.problems(),
                List.of("on a: parameters.work_mem: bad", "on a: parameters.port: bad")))
        .map(problem -> problem.substring(0, 3))
        .containsExactly("f:2", "f:3", "f:4", "f:5", "f:6");
  }

  @Test
  void damagedDocumentsAreRefusedInWords() {
    DamagedInput.feed(
        input -> {
          try {
            var settings = DocumentReader.parseText("f", new String(input, UTF_8)).settings();
            var _ =
                new ConfigurationEdit(settings, List.of(), true)
                    .applyTo(ClusterConfiguration.DEFAULT, true);
          } catch (CommandFailure refused) {
            assertThat(refused).hasMessageStartingWith("nothing was changed");
          }
        },
        (PASTED + "version: 3\nfailover: {delay: 10s}\nident: [\"a b c\"]").getBytes(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"reference/cluster-configuration.md", "guides/configure.md"})
  void theExamplesOfTheDocumentationAreValid(String page) throws IOException {
    assertThat(
            Pattern.compile("(?s)```yaml\n(.*?)```")
                .matcher(Files.readString(Path.of("../docs", page)))
                .results()
                .map(example -> read(example.group(1))))
        .isNotEmpty()
        .doesNotContain(ClusterConfiguration.DEFAULT);
  }

  @Test
  void theDocumentOfEachReleaseKeepsItsMeaning() throws IOException {
    for (Path sample : Releases.list("cluster.yaml")) {
      Releases.requireKept(
          sample.resolveSibling("cluster-settings.txt"),
          new ConfigurationDocument(read(Files.readString(sample)))
              .listSettings().stream()
                  .map(setting -> setting.key() + " " + setting.values())
                  .toList());
    }
  }

  private static ClusterConfiguration read(String yaml) {
    return applied(DocumentReader.parseText("f", yaml).settings());
  }

  private static ClusterConfiguration applied(List<Setting> settings) {
    var result =
        new ConfigurationEdit(settings, List.of(), true)
            .applyTo(ClusterConfiguration.DEFAULT, false);
    assertThat(result).isInstanceOf(ConfigurationEdit.Result.Valid.class);
    return ((ConfigurationEdit.Result.Valid) result).configuration();
  }
}
