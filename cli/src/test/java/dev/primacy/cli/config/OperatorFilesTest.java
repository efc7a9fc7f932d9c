package dev.primacy.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.cli.command.CommandFixture;
import dev.primacy.cli.document.DocumentReader;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import dev.primacy.operatorclient.CommandFailure;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The host's file, the client's, the cluster's and Patroni's are all read by the same rules. */
final class OperatorFilesTest extends CommandFixture {

  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "true, true",
    "True, true",
    "YES, true",
    "on, true",
    "1, true",
    "FALSE, false",
    "no, false",
    "Off, false",
    "0, false",
    "y,",
    "of,",
    "2,"
  })
  void booleansFollowOneRule(String word, Boolean meaning) {
    var edit =
        new ConfigurationEdit(List.of(Setting.of("failover.analyze", word)), List.of(), true);

    assertThat(SettingType.FLAG.parser().apply(word).orElse(null)).isEqualTo(meaning);
    assertThat(edit.applyTo(ClusterConfiguration.DEFAULT, false))
        .isInstanceOf(
            meaning == null
                ? ConfigurationEdit.Result.Invalid.class
                : ConfigurationEdit.Result.Valid.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aByteOrderMarkAndCrlfChangeNothing(Charset charset) throws IOException {
    Path file = directory.resolve("file");
    for (String text :
        List.of("hba: |\n  # größe\n  local all all peer\n", "managers: [a:1]\ncluster: b\n")) {
      List<Object> usual = readInAllWays(Files.writeString(file, text));
      Files.writeString(file, "\uFEFF" + text.replace("\n", "\r\n"), charset);

      assertThat(readInAllWays(file)).isEqualTo(usual);
    }
  }

  private static List<Object> readInAllWays(Path file) {
    return List.of(
        HostConfiguration.findProblems(file, Map.of()),
        ClientFile.read(file, Map.of()),
        DocumentReader.readFile(file.toString()));
  }

  @Test
  void aPasswordFileWithOnlyAByteOrderMarkIsEmpty() throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "\uFEFF\r\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));

    assertThat(SecretFile.findProblem(file)).get().asString().contains("is empty");
  }

  static Stream<Arguments> unusableFiles() {
    String multiplying =
        IntStream.range(0, 16)
            .mapToObj(i -> "a%d: &a%1$d {x: *a%d, y: *a%2$d, z: *a%2$d}\n".formatted(i + 1, i))
            .collect(Collectors.joining("", "a0: &a0 {x: y}\n", ""));
    return Stream.of(
        Arguments.of("nested too deeply", "{a: ".repeat(3000) + "}".repeat(3000)),
        Arguments.of("nested too deeply", "- ".repeat(300_000)),
        Arguments.of("too many values", "a: &a {b: *a}"),
        Arguments.of("too many values", multiplying),
        Arguments.of(
            "too many values", "a: &a " + "x".repeat(500_000) + "\nb: [" + "*a,".repeat(99) + "]"),
        Arguments.of("too many values", "a: [" + "b,".repeat(500_000) + "]"),
        Arguments.of("aliases", "a: &a []\nb: [" + "*a,".repeat(51) + "]"),
        Arguments.of("is larger than 1MB", "# a\n".repeat(1 << 20)),
        Arguments.of("is not UTF-8", "a: größe"));
  }

  @ParameterizedTest(name = "{index}: {0}")
  @MethodSource("unusableFiles")
  void anUnusableFileGetsOneSentence(String problem, String text) throws IOException {
    Path file = Files.writeString(directory.resolve("file"), text, StandardCharsets.ISO_8859_1);

    assertThat(HostConfiguration.findProblems(file, Map.of()))
        .singleElement()
        .asString()
        .contains(problem);
    assertThat(ClientFile.read(file, Map.of())).asString().contains(problem);
    assertThatThrownBy(() -> DocumentReader.readFile(file.toString()))
        .isInstanceOf(CommandFailure.class)
        .hasMessageContaining(problem);
    assertThat(run("import", "patroni", file.toString())).isOne();
    assertThat(err())
        .hasLineCount(1)
        .contains(problem.equals("aliases") ? "is not valid YAML" : problem);
  }

  @Test
  void aFileWithoutAnEndGetsOneSentence() {
    assertThat(HostConfiguration.findProblems(Path.of("/dev/zero"), Map.of()))
        .singleElement()
        .asString()
        .contains("is larger than 1MB");
  }

  @Test
  void aDeeplyNestedVariableGetsOneSentence() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "{}");

    assertThat(HostConfiguration.readLogSettings(file, Map.of("PRIMACY_LOG", "[".repeat(9000))))
        .asString()
        .contains("PRIMACY_LOG: log: is not a section");
  }
}
