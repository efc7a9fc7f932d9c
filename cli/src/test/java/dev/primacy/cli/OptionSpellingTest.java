package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandContext;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** What an operator has learned about an option of one command holds for all commands. */
final class OptionSpellingTest {
  private final List<CommandLine> commands =
      listCommands(
              Main.buildCommandLine(CommandContext.of(System.out, System.err, Map.of(), false)))
          .toList();
  private final List<OptionSpec> options =
      commands.stream().flatMap(command -> command.getCommandSpec().options().stream()).toList();

  @Test
  void anOptionHasTheSameShortAndLongNameEverywhere() {
    Map<String, Set<Set<String>>> spellings = new TreeMap<>();
    for (OptionSpec option : options) {
      for (String name : option.names()) {
        spellings.computeIfAbsent(name, _ -> new HashSet<>()).add(Set.of(option.names()));
      }
    }

    assertThat(spellings.values()).filteredOn(all -> all.size() > 1).isEmpty();
  }

  @Test
  void everyCommandHasHelp() {
    assertThat(commands)
        .filteredOn(command -> command.getCommandSpec().findOption("-h") == null)
        .extracting(CommandLine::getCommandName)
        .isEmpty();
  }

  static Stream<CommandLine> listCommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(OptionSpellingTest::listCommands));
  }
}
