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

  private final CommandContext context;

  CompletionCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    context.out().print(AutoComplete.bash("primacy", Main.buildCommandLine(context)));
  }
}
