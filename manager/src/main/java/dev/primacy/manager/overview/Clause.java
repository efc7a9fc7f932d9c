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
  private static final Pattern NEXT_COMMAND = Pattern.compile("(primacy|select|psql) ");
  private static final Pattern SQL = Pattern.compile("(select|alter) ");

  /** A command that directly follows another one is a clause without words. */
  public static List<Clause> parse(String text) {
    List<Clause> clauses = new ArrayList<>();
    for (String clause : split(text)) {
      String[] parts = BEFORE_COMMAND.split(clause, 2);
      boolean followsCommand = !clauses.isEmpty() && !clauses.getLast().command.isEmpty();
      if (parts.length > 1) {
        clauses.add(new Clause(parts[0], complete(parts[1])));
      } else if (followsCommand && NEXT_COMMAND.matcher(clause).lookingAt()) {
        clauses.add(new Clause("", complete(clause)));
      } else {
        clauses.add(new Clause(clause, ""));
      }
    }
    return List.copyOf(clauses);
  }

  /** Without its semicolon, psql would not run a pasted statement. */
  private static String complete(String command) {
    return SQL.matcher(command).lookingAt() ? command + ";" : command;
  }

  /** Returns the clauses of a text; at least one. */
  public static List<String> split(String text) {
    List<String> clauses =
        CLAUSE.matcher(text).results().map(each -> each.group().strip()).toList();
    return clauses.isEmpty() ? List.of(text) : clauses;
  }
}
