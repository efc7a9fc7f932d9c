package dev.primacy.cli.command;

import com.google.protobuf.Message;
import dev.primacy.cli.output.Format;
import java.util.List;
import java.util.function.Supplier;
import picocli.CommandLine.Option;

/** A command that prints the managers' answer in the format that {@code --output} names. */
public abstract class FormattedCommand extends RemoteCommand {

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      defaultValue = "table",
      description =
          "table for people; json or yaml (the API's messages) for scripts, with 64-bit numbers as strings. Default:"
              + " ${DEFAULT-VALUE}.")
  public Format format = Format.TABLE;

  public FormattedCommand(CommandContext shell) {
    super(shell);
  }

  /** Prints the lines for people, or the answer itself for scripts. */
  public final void print(Message answer, Supplier<List<String>> lines) {
    context.out().println(format.render(answer, lines));
  }

  /** Like {@link #print}, for sentences that may be wider than the terminal. */
  public final void printWrapped(Message answer, Supplier<List<String>> lines) {
    print(answer, () -> List.of(context.wrap(String.join("\n", lines.get()))));
  }
}
