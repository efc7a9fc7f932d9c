package dev.primacy.cli;

import dev.primacy.core.document.SpellingSuggestion;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** The message for a command or an option that does not exist, with what was probably meant. */
final class UnknownWord {

  /**
   * These words can cause a loss, so they are never suggested. A tired operator may follow a
   * suggestion without thinking.
   */
  private static final Set<String> NEVER_SUGGESTED =
      Set.of(
          "reinit",
          "failover",
          "delete",
          "remove",
          "remove-node",
          "replace",
          "recover",
          "--accept-data-loss",
          "--primary-is-down",
          "--gone",
          "--discard",
          "--remove",
          "--lost-managers",
          "--yes");

  private UnknownWord() {}

  static String describe(String word, CommandSpec command) {
    if (word.startsWith("-")) {
      return "unknown option '%s'".formatted(word)
          + suggestSpelling(word.split("=", 2)[0], command.optionsMap().keySet());
    }
    if (!command.subcommands().isEmpty()) {
      return "unknown command '%s'".formatted(word)
          + suggestSpelling(word, command.subcommands().keySet());
    }
    return "'%s' is one argument too many".formatted(word)
        + PatronictlHints.adviseOnExtraNames(command).map(advice -> "; " + advice).orElse("");
  }

  private static String suggestSpelling(String word, Set<String> known) {
    return SpellingSuggestion.findClosest(word, known)
        .filter(close -> word.length() > 2 && !NEVER_SUGGESTED.contains(close))
        .map("; did you mean '%s'?"::formatted)
        .orElse("");
  }
}
