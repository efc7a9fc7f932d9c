package dev.primacy.core.document;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * One line for {@code pg_hba.conf}. PostgreSQL can check such lines only in a running server, and
 * does not start with an unreadable one. So their form is checked here.
 *
 * @param words the fields, with quotes
 */
public record ClientRule(List<String> words) {

  private static final String LOCAL = "local";
  private static final List<String> TYPES =
      List.of(LOCAL, "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc");
  private static final List<String> METHODS =
      List.of(
          "scram-sha-256",
          "md5",
          "password",
          "reject",
          "cert",
          "peer",
          "ident",
          "gss",
          "sspi",
          "ldap",
          "radius",
          "pam",
          "bsd",
          "oauth");
  private static final Pattern FIELD = Pattern.compile("(?:\"[^\"]*\"|[^\\s\"])++");
  private static final Pattern ADDRESS_WITHOUT_MASK = Pattern.compile("[0-9.]+|[0-9a-fA-F:]*:.*");
  private static final int ADDRESS = 3;

  /** A mistake, and how to correct it. */
  public record Mistake(String what, String fix) {}

  public static ClientRule of(String line) {
    // A list may have spaces after its commas.
    return new ClientRule(
        FIELD.matcher(line.replaceAll(",\\s+", ",")).results().map(r -> r.group()).toList());
  }

  public Optional<Mistake> findMistake() {
    if (words.isEmpty() || !TYPES.contains(words.getFirst())) {
      return buildMistake("is not a line for pg_hba.conf", "begin it with host or hostssl");
    }
    int method = methodIndex();
    if (words.size() <= method) {
      return buildMistake(
          "is too short for pg_hba.conf",
          words.getFirst().equals(LOCAL)
              ? "write: local DATABASE USER METHOD"
              : "write: host DATABASE USER ADDRESS METHOD");
    }
    if (words.get(method).equals("trust")) {
      return buildMistake(
          "allows logins without a password", "write scram-sha-256 instead of trust");
    }
    return METHODS.contains(words.get(method))
        ? Optional.empty()
        : buildMistake(
            "has '%s' where the login method belongs".formatted(words.get(method)),
            SpellingSuggestion.findClosest(words.get(method), METHODS)
                .map(close -> "did you mean " + close + "?")
                .orElse("write scram-sha-256 there"));
  }

  /** Returns the place of the login method among the words, of which there must be one. */
  public int methodIndex() {
    if (words.getFirst().equals(LOCAL)) {
      return ADDRESS;
    }
    boolean hasMask =
        words.size() > ADDRESS
            && !words.get(ADDRESS).contains("/")
            && ADDRESS_WITHOUT_MASK.matcher(words.get(ADDRESS)).matches();
    return hasMask ? ADDRESS + 2 : ADDRESS + 1;
  }

  private static Optional<Mistake> buildMistake(String what, String fix) {
    return Optional.of(new Mistake(what, fix));
  }
}
