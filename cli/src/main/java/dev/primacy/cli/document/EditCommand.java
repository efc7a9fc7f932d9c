package dev.primacy.cli.document;

import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code config edit} command. The edited text is kept until the managers have taken it. */
@Command(
    name = "edit",
    description = {
      "Opens the configuration in your editor (VISUAL, EDITOR, or else vi), and applies it.",
      "If it is refused, for example after somebody else's change, your text is kept in a file."
    })
final class EditCommand extends ChangeCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  EditCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String editor = findEditor();
    String name = cluster.resolveName(managers);
    GetConfigurationResponse current = ConfigCommand.fetchConfiguration(managers, name);
    try {
      // Only its owner can read a temporary file.
      Path file = Files.createTempFile("primacy-" + name + "-", ".yaml");
      Files.writeString(file, DocumentWriter.formatYaml(current));
      String kept =
          "your text is kept; to go on with it: primacy config apply %s --file %s"
              .formatted(name, file);
      try {
        runEditor(editor, file);
        // The request uses the version that was read, even if the operator has changed or removed
        // the version line.
        previewAndApply(
            managers,
            buildReplaceRequest(name, DocumentReader.readFile(file.toString()))
                .setIfVersion(current.getVersion()));
      } catch (CommandFailure e) {
        throw new CommandFailure(e.exit(), e.getMessage() + "\n" + kept);
      }
      if (dryRun) {
        context.printMessage(kept);
      } else {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.CONFIGURATION, "cannot use a temporary file for the editor: " + e.getMessage());
    }
  }

  private String findEditor() {
    return Stream.of("VISUAL", "EDITOR")
        .map(variable -> context.environment().getOrDefault(variable, ""))
        .filter(command -> !command.isBlank())
        .findFirst()
        .or(() -> context.isTerminal() ? Optional.of("vi") : Optional.empty())
        .orElseThrow(() ->
            new CommandFailure(
                Exit.USAGE,
                "an editor needs a terminal; in a script, use primacy config set or apply"));
  }

  private static void runEditor(String editor, Path file) throws IOException {
    // The shell splits a command with options, such as "code --wait".
    int code =
        new ProgramRunner(List.of("sh", "-c", editor + " \"$1\"", "sh", file.toString()))
            .runOnTerminal();
    if (code != 0) {
      throw DocumentReader.buildFailure(
          "the editor '%s' exited with code %d".formatted(editor, code));
    }
  }
}
