package dev.primacy.cli.document;

import dev.primacy.api.v1.ChangeConfigurationRequest;
import dev.primacy.api.v1.ChangeConfigurationResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** A command that lets the managers check a change of the configuration, shows it, and makes it. */
abstract class ChangeCommand extends FormattedCommand {

  private static final int CHECK_SECONDS = 15;

  @Option(names = "--dry-run", description = "Only check the change, and show it.")
  boolean dryRun;

  @Option(
      names = "--yes",
      description =
          "Do not ask for confirmation. Without a terminal, a change with a warning needs this.")
  private boolean yes;

  ChangeCommand(CommandContext context) {
    super(context);
  }

  static ChangeConfigurationRequest.Builder buildReplaceRequest(
      String cluster, DocumentReader.Document document) {
    var request =
        ChangeConfigurationRequest.newBuilder()
            .setCluster(cluster)
            .setReplaceAll(true)
            .addAllSettings(DocumentReader.toRequestSettings(document.settings()));
    document.version().ifPresent(request::setIfVersion);
    return request;
  }

  final void previewAndApply(ManagerClient managers, ChangeConfigurationRequest.Builder request) {
    ChangeConfigurationRequest trial = request.clone().setDryRun(true).build();
    ChangeConfigurationResponse checked =
        managers.query(
            o -> o.withDeadlineAfter(CHECK_SECONDS, TimeUnit.SECONDS).changeConfiguration(trial));
    int mistakes = checked.getProblemsCount();
    if (mistakes > 0) {
      throw DocumentReader.buildFailure(
          (mistakes == 1 ? "" : "there are " + mistakes + " mistakes\n  ")
              + String.join("\n  ", checked.getProblemsList()));
    }
    if (dryRun || !checked.getChanged()) {
      printResult(checked, describeChange(checked));
      return;
    }
    boolean asks =
        !yes
            && (checked.getWarningsCount() > 0
                || (request.getReplaceAll() && context.isTerminal()));
    if (asks) {
      describeChange(checked).forEach(context.err()::println);
      ConfirmationPrompt.ask(context, false, "Change " + request.getCluster() + "?");
    }
    // The change must fail if the version has changed meanwhile. A confirmation holds only for the
    // diff that was shown. Replacing a whole document or list would undo somebody else's change.
    if (asks
        || request.getReplaceAll()
        || request.getSettingsList().stream()
            .anyMatch(s -> ConfigurationKeys.hasLines(s.getKey()))) {
      request.setIfVersion(checked.getVersion());
    }
    ChangeConfigurationResponse made = send(managers, request.build());
    List<String> late =
        new AppliedVersion(managers, made.getCluster(), made.getVersion())
            .await(made.getSilentNodesList());
    printResult(made, asks ? List.of() : describeChange(made));
    late.forEach(context::printMessage);
  }

  private static ChangeConfigurationResponse send(
      ManagerClient managers, ChangeConfigurationRequest request) {
    try {
      return managers.sendChange(o -> o.changeConfiguration(request));
    } catch (CommandFailure e) {
      throw e.exit() != Exit.STILL_RUNNING
          ? e
          : new CommandFailure(
              e.exit(),
              "the managers did not confirm the change in time. They apply the whole change or none of it; to see the result: primacy config show "
                  + request.getCluster());
    }
  }

  private static List<String> describeChange(ChangeConfigurationResponse answer) {
    List<String> lines = new ArrayList<>(answer.getDiffList());
    answer.getWarningsList().forEach(warning -> lines.add("warning: " + warning));
    answer.getNotesList().forEach(note -> lines.add("note: " + note));
    return lines;
  }

  private void printResult(ChangeConfigurationResponse answer, List<String> description) {
    print(
        answer,
        () -> Stream.concat(description.stream(), Stream.of(describeOutcome(answer))).toList());
  }

  private String describeOutcome(ChangeConfigurationResponse answer) {
    if (answer.getChanged() && !dryRun) {
      return "the configuration of %s is now version %d"
          .formatted(answer.getCluster(), answer.getVersion());
    }
    return "%s: the configuration of %s stays at version %d"
        .formatted(
            answer.getChanged() ? "dry run" : "nothing to change",
            answer.getCluster(),
            answer.getVersion());
  }
}
