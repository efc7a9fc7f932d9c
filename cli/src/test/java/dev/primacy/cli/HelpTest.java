package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The help is quick to read, and its examples can be typed as they are. */
final class HelpTest {

  private static final Pattern WORD = Pattern.compile("'[^']*'|\\S+");

  private final CommandLine primacy =
      Main.buildCommandLine(CommandContext.of(System.out, System.err, Map.of(), false))
          .setUsageHelpAutoWidth(false);

  @Test
  void theCommandsAreListedByTaskWithOneLineEach() {
    String help = primacy.getUsageMessage();

    assertThat(help).contains("\n\nChange the primary:\n  switchover ");
    assertThat(help.lines()).allMatch(line -> line.length() <= 80);
    primacy
        .getSubcommands()
        .forEach((name, command) ->
            assertThat(help.lines().filter(line -> line.startsWith("  " + name + " ")))
                .as(name)
                .hasSize(command.getCommandSpec().usageMessage().hidden() ? 0 : 1));
  }

  @Test
  void eachCommandShowsExamplesThatTheParserAccepts() {
    assertThat(OptionSpellingTest.listCommands(primacy))
        .allSatisfy(command ->
            assertThat(
                    command
                        .getUsageMessage()
                        .lines()
                        .dropWhile(line -> !line.matches("Examples?:"))
                        .skip(1))
                .as(
                    "the examples of %s in CommandExamples",
                    command.getCommandSpec().qualifiedName())
                .isNotEmpty()
                .allMatch(example -> example.length() <= 100)
                .allSatisfy(example -> assertThat(parse(example)).contains(command)));
  }

  @Test
  void theManualPagesHaveTheGroupsAndTheExamples(@TempDir Path pages) {
    assertThat(primacy.execute("manual-pages", pages.toString())).isZero();

    assertThat(pages.resolve("primacy.1")).content().contains(".SS Change the primary");
    assertThat(pages.resolve("primacy-config-show.1"))
        .content()
        .contains(".SH EXAMPLES\n.nf\nprimacy config show orders\n.fi");
  }

  private List<CommandLine> parse(String example) {
    String[] words =
        WORD.matcher(example.replaceFirst(" [#>] .*", ""))
            .results()
            .skip(1)
            .map(word -> word.group().replace("'", ""))
            .toArray(String[]::new);
    List<CommandLine> path = primacy.parseArgs(words).asCommandLineList();
    if (path.getLast().getCommandSpec().userObject() instanceof RemoteCommand command) {
      command.checkArguments();
    }
    return path;
  }
}
