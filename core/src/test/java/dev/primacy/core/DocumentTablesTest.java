package dev.primacy.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps paragraphs out of the documents' tables, where they are hard to read. */
final class DocumentTablesTest {

  private static final int MAX_WORDS = 40;
  private static final Pattern BORDER = Pattern.compile("(?<!\\\\)\\|");
  private static final Pattern WORD = Pattern.compile("\\S+");

  @Test
  void noCellHoldsAParagraph() throws IOException {
    Path root = HouseRulesTest.root();
    List<String> tooLong = new ArrayList<>();
    for (Path file : HouseRulesTest.files(root)) {
      if (file.toString().endsWith(".md")) {
        HouseRulesTest.lines(file).stream()
            .filter(line -> line.stripLeading().startsWith("|"))
            .flatMap(BORDER::splitAsStream)
            .filter(cell -> WORD.matcher(cell).results().count() > MAX_WORDS)
            .forEach(cell -> tooLong.add(root.relativize(file) + ":" + cell));
      }
    }
    assertThat(tooLong)
        .as("Shorten these cells to %d words, or turn their table into a list", MAX_WORDS)
        .isEmpty();
  }
}
