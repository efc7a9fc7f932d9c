package dev.primacy.manager.overview;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A part of a remedy, which is shown on a line of its own.
 *
 * @param command what to type, with which the clause ends; empty if it has none
 */
public record Clause(String words, String command) {

  // A clause reaches up to a semicolon, unless the semicolon is in parentheses or in the quotes of
  // a command.
  private static final Pattern CLAUSE =
      Pattern.compile("(?:\"[^\"]*\"|(?<!\\w)'[^']*'|\\([^)]*\\)|[^;]|;(?! ))++");
  private static final Pattern BEFORE_COMMAND =
      Pattern.compile("(?<=:) (?=(primacy|systemctl|journalctl|nft|ping|select|alter system) )");
  private static final Pattern NEXT_COMMAND = Pattern.compile("(primacy|select) ");

  public static List<Clause> parse(String text) {
    List<Clause> clauses = new ArrayList<>();
    for (String clause : split(text)) {
      String[] parts = BEFORE_COMMAND.split(clause, 2);
      if (parts.length > 1) {
        clauses.add(new Clause(parts[0], parts[1]));
      } else if (continuesCommand(clauses, clause)) {
        Clause last = clauses.removeLast();
        clauses.add(new Clause(last.words, last.command + "; " + clause));
      } else {
        clauses.add(new Clause(clause, ""));
      }
    }
    return List.copyOf(clauses);
  }

  private static boolean continuesCommand(List<Clause> earlier, String clause) {
    return !earlier.isEmpty()
        && !earlier.getLast().command.isEmpty()
        && NEXT_COMMAND.matcher(clause).lookingAt();
  }

  /** Returns the clauses of a text; at least one. */
  public static List<String> split(String text) {
    List<String> clauses =
        CLAUSE.matcher(text).results().map(each -> each.group().strip()).toList();
    return clauses.isEmpty() ? List.of(text) : clauses;
  }
}
