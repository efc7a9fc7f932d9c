package dev.primacy.cli;

import dev.primacy.cli.command.CommandContext;
import picocli.AutoComplete;
import picocli.CommandLine.Command;

/** The {@code completion} command: prints a shell script that completes commands and options. */
@Command(
    name = "completion",
    mixinStandardHelpOptions = true,
    description = {
      "Prints a completion script for bash and zsh.",
      "To use it in this shell: source <(primacy completion)"
    })
final class CompletionCommand implements Runnable {

  private final CommandContext shell;

  CompletionCommand(CommandContext shell) {
    this.shell = shell;
  }

  @Override
  public void run() {
    shell.out().print(AutoComplete.bash("primacy", Main.commandLine(shell)));
  }
}
