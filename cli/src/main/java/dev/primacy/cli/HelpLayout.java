package dev.primacy.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_FOOTER;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;

/** Makes {@code --help} list the commands by task, and end with examples. */
final class HelpLayout {

  private HelpLayout() {}

  /** Changes the help of {@code primacy} and of the subcommands that it has by now. */
  static void install(CommandLine primacy) {
    Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(primacy.getHelpSectionMap());
    sections.put(
        SECTION_KEY_COMMAND_LIST_HEADING, help -> isRoot(help) ? "" : help.commandListHeading());
    sections.put(
        SECTION_KEY_COMMAND_LIST, help -> isRoot(help) ? formatGroups() : help.commandList());
    sections.put(SECTION_KEY_FOOTER, HelpLayout::formatExamples);
    primacy.setHelpSectionMap(sections);
  }

  private static boolean isRoot(Help help) {
    return help.commandSpec().parent() == null;
  }

  private static String formatGroups() {
    StringBuilder text = new StringBuilder();
    for (RootCommand.Group group : RootCommand.GROUPS) {
      text.append('\n').append(group.title()).append(":\n");
      for (RootCommand.Entry entry : group.entries()) {
        text.append("  %-12s  %s\n".formatted(entry.name(), entry.summary()));
      }
    }
    return text.toString();
  }

  /** Wraps no example, because it could no longer be copied. */
  private static String formatExamples(Help help) {
    List<String> examples = CommandExamples.list(help.commandSpec());
    return (examples.size() == 1 ? "\nExample:\n" : "\nExamples:\n")
        + String.join("\n", examples).indent(2);
  }
}
