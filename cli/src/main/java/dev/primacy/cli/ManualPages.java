package dev.primacy.cli;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi.Text;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;

/**
 * The hidden {@code manual-pages} command: writes a manual page for each command, with the same
 * texts as {@code --help}. The build of the package calls it.
 */
@Command(
    name = "manual-pages",
    hidden = true,
    mixinStandardHelpOptions = true,
    description = "Writes the manual pages of all commands into a directory.")
final class ManualPages implements Runnable {

  private static final int ONE_LINE = 1000;
  private static final int DESCRIPTION = 4;

  @Parameters(paramLabel = "DIRECTORY", description = "The directory. It is created if necessary.")
  private Path directory = Path.of("");

  private final CommandContext context;

  ManualPages(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    try {
      Files.createDirectories(directory);
      write(Main.commandLine(context).setUsageHelpAutoWidth(false).setUsageHelpWidth(ONE_LINE));
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot write the manual pages: " + e);
    }
  }

  private void write(CommandLine command) throws IOException {
    Path file = directory.resolve(command.getCommandSpec().qualifiedName("-") + ".1");
    Files.writeString(file, page(command));
    for (CommandLine part : visibleParts(command)) {
      write(part);
    }
  }

  private static List<CommandLine> visibleParts(CommandLine command) {
    return command.getSubcommands().values().stream()
        .distinct()
        .filter(part -> !part.getCommandSpec().usageMessage().hidden())
        .toList();
  }

  private static String page(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    Help help = command.getHelp();
    List<String> description =
        Arrays.stream(spec.usageMessage().description()).map(ManualPages::roff).toList();
    String name = spec.qualifiedName("-");
    StringBuilder page = new StringBuilder();
    page.append(".TH %s 1 \"\" Primacy\n".formatted(name.toUpperCase(Locale.ROOT)));
    section(page, "NAME", Stream.of(roff(name) + " \\- " + summary(description)));
    section(page, "SYNOPSIS", Stream.of(roff(help.synopsis(0))));
    section(page, "DESCRIPTION", Stream.of(String.join("\n.PP\n", description)));
    section(
        page,
        "OPTIONS",
        Stream.concat(
            spec.positionalParameters().stream()
                .map(parameter ->
                    help.createDefaultParameterRenderer()
                        .render(parameter, help.parameterLabelRenderer(), help.colorScheme()))
                .map(ManualPages::argument),
            spec.options().stream()
                .filter(option -> !option.hidden())
                .map(option ->
                    help.createDefaultOptionRenderer()
                        .render(option, help.parameterLabelRenderer(), help.colorScheme()))
                .map(ManualPages::argument)));
    section(
        page,
        "COMMANDS",
        visibleParts(command).stream()
            .map(part -> part.getCommandSpec())
            .map(part ->
                entry(
                    part.qualifiedName("-") + "(1)",
                    summary(List.of(roff(part.usageMessage().description()[0]))))));
    section(
        page,
        "EXIT STATUS",
        spec.root().usageMessage().exitCodeList().entrySet().stream()
            .map(code -> entry(code.getKey(), roff(code.getValue()))));
    return page.toString();
  }

  private static void section(StringBuilder page, String title, Stream<String> contents) {
    String text = contents.collect(Collectors.joining("\n"));
    if (!text.isEmpty()) {
      page.append(".SH ").append(title).append('\n').append(text).append('\n');
    }
  }

  private static String summary(List<String> description) {
    return description.getFirst().split("\\. |\\.$|: ", 2)[0];
  }

  /**
   * Uses the columns of {@code --help}: a mark for required arguments, the short name, a comma, the
   * long name, and the description, which may have several rows.
   */
  private static String argument(Text[][] rows) {
    String names =
        Arrays.stream(rows[0], 1, DESCRIPTION).map(Text::plainString).collect(Collectors.joining());
    String description =
        Arrays.stream(rows)
            .map(row -> row[DESCRIPTION].plainString())
            .collect(Collectors.joining(" "));
    return entry(names.strip().replace(",-", ", -"), roff(description));
  }

  private static String entry(String name, String text) {
    return ".TP\n.B " + roff(name) + "\n" + text;
  }

  /** Escapes what the formatter would take for a hyphen, an escape or a request. */
  private static String roff(String text) {
    String escaped = text.strip().replace("\\", "\\e").replace("-", "\\-");
    return escaped.startsWith(".") || escaped.startsWith("'") ? "\\&" + escaped : escaped;
  }
}
