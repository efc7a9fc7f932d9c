package dev.primacy.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that references to documents lead somewhere, and that an index lists every page. */
final class DocumentLinksTest {

  private static final Path ROOT = HouseRulesTest.root();
  private static final Pattern RELATIVE_LINK =
      Pattern.compile("(?:\\]\\(|src=\")(?![a-z]+:)([^)\"]+)");
  private static final Pattern DOCS_PATH =
      Pattern.compile("\\b(docs/[\\w/-]+\\.(md|yml|json|py)(#[\\w-]+)?)");
  private static final Pattern NAV_ENTRY = Pattern.compile("(?m) (\\S+\\.md)$");
  private static final Pattern ID = Pattern.compile("<a id=\"(\\w+)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

  @Test
  void everyLinkLeadsToAFileOrAHeading() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages(ROOT)) {
      for (String link : find(RELATIVE_LINK, page)) {
        if (!resolves(page, link)) {
          broken.add(ROOT.relativize(page) + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void everyDocumentThatAFileNamesExists() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path file : HouseRulesTest.files(ROOT)) {
      for (String path : find(DOCS_PATH, file)) {
        if (!resolves(ROOT.resolve("README.md"), path)) {
          broken.add(ROOT.relativize(file) + ": " + path);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void everyPageIsInTheNavigationOfTheSite() throws IOException {
    List<Path> listed = new ArrayList<>();
    find(NAV_ENTRY, ROOT.resolve("mkdocs.yml"))
        .forEach(page -> listed.add(ROOT.resolve("docs").resolve(page)));
    assertThat(pages(ROOT.resolve("docs"))).isSubsetOf(listed);
  }

  private static boolean resolves(Path from, String link) throws IOException {
    String[] parts = link.split("#", 2);
    Path file = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]);
    return Files.exists(file)
        && (parts.length == 1
            || anchors(file).contains(parts[1])
            || find(ID, file).contains(parts[1]));
  }

  /** Derives the anchors from the headings as GitHub does. */
  private static List<String> anchors(Path page) throws IOException {
    return find(HEADING, page).stream()
        .map(heading ->
            heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-'))
        .toList();
  }

  private static List<Path> pages(Path folder) throws IOException {
    return HouseRulesTest.files(folder).stream()
        .filter(file -> file.toString().endsWith(".md"))
        .toList();
  }

  private static List<String> find(Pattern pattern, Path file) throws IOException {
    String text = String.join("\n", HouseRulesTest.lines(file));
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }
}
