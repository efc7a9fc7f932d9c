package dev.primacy.core.id;

import java.util.regex.Pattern;

/** Checks the names of clusters, nodes and managers, which all follow one grammar. */
public final class Names {

  /**
   * Lower-case letters, digits and hyphens, at most 47 characters: safe in file names, SQL, labels
   * and URLs.
   */
  public static final String GRAMMAR = "[a-z0-9][a-z0-9-]{0,46}";

  private static final Pattern PATTERN = Pattern.compile(GRAMMAR);

  private Names() {}

  public static boolean isName(String text) {
    return PATTERN.matcher(text).matches();
  }

  static String requireValid(String kind, String text) {
    if (!isName(text)) {
      throw new IllegalArgumentException(
          "%s name '%s' is not of the form %s".formatted(kind, text, GRAMMAR));
    }
    return text;
  }
}
