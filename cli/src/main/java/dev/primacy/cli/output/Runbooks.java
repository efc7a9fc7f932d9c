package dev.primacy.cli.output;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the runbook of a diagnostic code, in the jar's copy of docs/reference/diagnostics.md. */
public final class Runbooks {

  static final String DIRECTORY = "/usr/share/primacy/docs/runbooks/";

  private static final Pattern LINK =
      Pattern.compile("</a>\\[`(\\w+)`]\\(\\.\\./runbooks/([^)]+)\\)");
  private static final Map<String, String> SECTIONS = readSections();

  private Runbooks() {}

  /** Returns such as {@code nodes.md#postgresql-is-down}; empty for a code of a newer manager. */
  public static Optional<String> findSection(String code) {
    return Optional.ofNullable(SECTIONS.get(code));
  }

  private static Map<String, String> readSections() {
    try (InputStream page =
        Objects.requireNonNull(Runbooks.class.getResourceAsStream("diagnostics.md"))) {
      return LINK.matcher(new String(page.readAllBytes(), StandardCharsets.UTF_8))
          .results()
          .collect(Collectors.toMap(link -> link.group(1), link -> link.group(2)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
