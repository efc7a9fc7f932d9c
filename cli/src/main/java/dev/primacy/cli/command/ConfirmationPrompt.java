package dev.primacy.cli.command;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.Console;
import java.util.Locale;

/** Asks the operator for confirmation before a command changes something. */
public final class ConfirmationPrompt {

  private ConfirmationPrompt() {}

  /**
   * Returns only with consent. From then on, a closed terminal no longer ends the command.
   *
   * @param yes whether the operator has already confirmed with {@code --yes}
   */
  public static void ask(CommandContext shell, boolean yes, String question) {
    if (!yes) {
      requireYes(shell, question);
    }
    Interruptions.outliveTerminal(shell);
  }

  private static void requireYes(CommandContext shell, String question) {
    Console console = shell.isTerminal() ? System.console() : null;
    if (console == null) {
      throw new CommandFailure(
          Exit.USAGE, "nothing was done: without a terminal, this command needs --yes");
    }
    String answer = console.readLine("%s [y/N] ", question);
    if (answer == null || !answer.strip().toLowerCase(Locale.ROOT).startsWith("y")) {
      throw new CommandFailure(Exit.FAILED, "cancelled; nothing was done");
    }
  }
}
