package dev.primacy.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile.Fate;
import dev.primacy.postgres.datadir.AgentFile.Fates;
import dev.primacy.postgres.datadir.AgentFile.Place;
import dev.primacy.postgres.disk.DataFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the table of the agent's files. {@code -Dapprove=true} writes its reference. */
final class AgentFileTest {

  private static final Path PAGE = Path.of("../docs/reference/files.md");

  // A name in the state directory, a name of ours, or a name among the data that is not
  // PostgreSQL's.
  private static final Pattern UNDECLARED =
      Pattern.compile(
          """
          stateDir(\\(\\))?\\s*\\.resolve\\((?!\\s*AgentFile).*
          | "([\\w/]+/)?(?<!\\.d/)(primacy|pgsql_tmp)\\.[a-z-]+"
          | (dataDir|data|wal|\\.path)(\\(\\))?\\s*\\.resolve\\(\\s*"
            (?!pg_|PG_VERSION|postmaster|postgresql|base|global|archive_status|backup_label|tablespace_map
              |backup_manifest|current_logfiles|\\w+\\.signal|promote|server\\.(crt|key)|xlogtemp).*
          """,
          Pattern.COMMENTS);

  @ParameterizedTest
  @CsvSource({"agent", "postgres", "monitor", "fencing"})
  void theCodeNamesNoUndeclaredFile(String module) throws IOException {
    List<String> found = new ArrayList<>();
    try (Stream<Path> all = Files.walk(Path.of("..", module, "src/main/java"))) {
      for (Path source :
          all.filter(Files::isRegularFile)
              .filter(file -> !file.endsWith("AgentFile.java"))
              .toList()) {
        UNDECLARED
            .matcher(Files.readString(source))
            .results()
            .forEach(name -> found.add(source.getFileName() + ": " + name.group()));
      }
    }

    assertThat(found).as("declare these in AgentFile").isEmpty();
  }

  @Test
  void aCloneTakesNoFileOfTheAgentForOneOfTheHost(@TempDir Path data) throws IOException {
    createAll(Place.DATA, data);

    assertThat(DataFiles.listHostFiles(data)).isEmpty();
  }

  @Test
  void anOperatorsConsentDoesNotOutlastTheDataThatItWasMeantFor(@TempDir Path state)
      throws IOException {
    for (var operation :
        List.<Function<Fates, Fate>>of(
            Fates::atClone, Fates::atRewind, Fates::atAdoption, Fates::atRelease)) {
      createAll(Place.STATE, state);

      AgentFile.deleteStale(operation, Place.STATE, state);

      assertThat(DurableFiles.listNames(state))
          .doesNotContain("delete-old-data", "backup-taken")
          .contains("promise.*", "lease");
    }
  }

  @Test
  void aReleaseDeletesTheTokenLast() {
    assertThat(Stream.of(AgentFile.values()).filter(file -> file.fates.atRelease() == Fate.DELETED))
        .endsWith(AgentFile.TOKEN);
  }

  @Test
  void theReferenceShowsTheTable() throws IOException {
    String page = Files.readString(PAGE);
    for (Place place : Place.values()) {
      List<AgentFile> files = filesIn(place);
      String text =
          formatTable(files)
              + formatList("These files are always kept:", files, Fates.ALWAYS_KEPT)
              + formatList("These files are temporary:", files, Fates.TEMPORARY);
      page =
          page.replaceFirst(
              "(?s)(<!-- " + place + ":.*?\n).*?(<!-- end -->)", "$1" + text + "\n$2");
    }
    if (Boolean.getBoolean("approve")) {
      Files.writeString(PAGE, page);
    }

    assertThat(Files.readString(PAGE)).as("written again by -Dapprove=true").isEqualTo(page);
  }

  private static String formatTable(List<AgentFile> files) {
    return "| file | purpose | clone | rewind | restore | release |\n| --- | --- | --- | --- | --- | --- |\n"
        + files.stream()
            .filter(file -> !List.of(Fates.ALWAYS_KEPT, Fates.TEMPORARY).contains(file.fates))
            .map(AgentFileTest::formatRow)
            .collect(Collectors.joining());
  }

  private static String formatList(String title, List<AgentFile> files, Fates fates) {
    String items =
        files.stream()
            .filter(file -> file.fates.equals(fates))
            .map(file -> "- `%s`: %s\n".formatted(file.path(), file.purpose))
            .collect(Collectors.joining());
    return items.isEmpty() ? "" : "\n" + title + "\n\n" + items;
  }

  private static String formatRow(AgentFile file) {
    Fates fates = file.fates;
    String cells =
        Stream.of(fates.atClone(), fates.atRewind(), fates.atAdoption(), fates.atRelease())
            .map(fate -> fate.name().toLowerCase(Locale.ROOT))
            .collect(Collectors.joining(" | "));
    return "| `%s` | %s | %s |\n".formatted(file.path(), file.purpose, cells);
  }

  private static List<AgentFile> filesIn(Place place) {
    return Stream.of(AgentFile.values()).filter(file -> file.place == place).toList();
  }

  private static void createAll(Place place, Path directory) throws IOException {
    for (AgentFile file : filesIn(place)) {
      Files.createDirectories(file.pathIn(directory));
    }
  }
}
