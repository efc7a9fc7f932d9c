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
      write(
          Main.buildCommandLine(context).setUsageHelpAutoWidth(false).setUsageHelpWidth(ONE_LINE));
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot write the manual pages: " + e);
    }
  }

  private void write(CommandLine command) throws IOException {
    Path file = directory.resolve(command.getCommandSpec().qualifiedName("-") + ".1");
    Files.writeString(file, formatPage(command));
    for (CommandLine part : listVisibleSubcommands(command)) {
      write(part);
    }
  }

  private static List<CommandLine> listVisibleSubcommands(CommandLine command) {
    return command.getSubcommands().values().stream()
        .distinct()
        .filter(part -> !part.getCommandSpec().usageMessage().hidden())
        .toList();
  }

  private static String formatPage(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    Help help = command.getHelp();
    List<String> description =
        Arrays.stream(spec.usageMessage().description()).map(ManualPages::escapeRoff).toList();
    String name = spec.qualifiedName("-");
    StringBuilder page = new StringBuilder();
    page.append(".TH %s 1 \"\" Primacy\n".formatted(name.toUpperCase(Locale.ROOT)));
    appendSection(
        page, "NAME", Stream.of(escapeRoff(name) + " \\- " + extractSummary(description)));
    appendSection(page, "SYNOPSIS", Stream.of(escapeRoff(help.synopsis(0))));
    appendSection(page, "DESCRIPTION", Stream.of(String.join("\n.PP\n", description)));
    appendSection(
        page,
        "OPTIONS",
        Stream.concat(
            spec.positionalParameters().stream()
                .map(parameter ->
                    help.createDefaultParameterRenderer()
                        .render(parameter, help.parameterLabelRenderer(), help.colorScheme()))
                .map(ManualPages::formatArgument),
            spec.options().stream()
                .filter(option -> !option.hidden())
                .map(option ->
                    help.createDefaultOptionRenderer()
                        .render(option, help.parameterLabelRenderer(), help.colorScheme()))
                .map(ManualPages::formatArgument)));
    appendSection(page, "COMMANDS", formatSubcommands(command));
    String examples = escapeRoff(String.join("\n", CommandExamples.list(spec)));
    appendSection(page, "EXAMPLES", Stream.of(".nf", examples.replace("'", "\\(aq"), ".fi"));
    appendSection(
        page,
        "EXIT STATUS",
        spec.root().usageMessage().exitCodeList().entrySet().stream()
            .map(code -> formatEntry(code.getKey(), escapeRoff(code.getValue()))));
    return page.toString();
  }

  private static Stream<String> formatSubcommands(CommandLine command) {
    if (command.getParent() == null) {
      return RootCommand.GROUPS.stream().flatMap(ManualPages::formatGroup);
    }
    return listVisibleSubcommands(command).stream()
        .map(CommandLine::getCommandSpec)
        .map(part ->
            formatEntry(
                part.qualifiedName("-") + "(1)",
                extractSummary(List.of(escapeRoff(part.usageMessage().description()[0])))));
  }

  private static Stream<String> formatGroup(RootCommand.Group group) {
    return Stream.concat(
        Stream.of(".SS " + group.title()),
        group.entries().stream()
            .map(entry ->
                formatEntry("primacy-" + entry.name() + "(1)", escapeRoff(entry.summary()))));
  }

  private static void appendSection(StringBuilder page, String title, Stream<String> contents) {
    String text = contents.collect(Collectors.joining("\n"));
    if (!text.isEmpty()) {
      page.append(".SH ").append(title).append('\n').append(text).append('\n');
    }
  }

  private static String extractSummary(List<String> description) {
    return description.getFirst().split("\\. |\\.$|: ", 2)[0];
  }

  /**
   * Uses the columns of {@code --help}: a mark for required arguments, the short name, a comma, the
   * long name, and the description, which may have several rows.
   */
  private static String formatArgument(Text[][] rows) {
    String names =
        Arrays.stream(rows[0], 1, DESCRIPTION).map(Text::plainString).collect(Collectors.joining());
    String description =
        Arrays.stream(rows)
            .map(row -> row[DESCRIPTION].plainString())
            .collect(Collectors.joining(" "));
    return formatEntry(names.strip().replace(",-", ", -"), escapeRoff(description));
  }

  private static String formatEntry(String name, String text) {
    return ".TP\n.B " + escapeRoff(name) + "\n" + text;
  }

  /** Escapes what the formatter would take for a hyphen, an escape or a request. */
  private static String escapeRoff(String text) {
    String escaped = text.strip().replace("\\", "\\e").replace("-", "\\-");
    return escaped.startsWith(".") || escaped.startsWith("'") ? "\\&" + escaped : escaped;
  }
}
