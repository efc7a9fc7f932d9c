package dev.primacy.cli;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Lets operators type the words of {@code patronictl}. A word with the same meaning as one of ours
 * is replaced by it. Any other one ends the command with advice.
 */
final class PatronictlHints {

  private static final Map<String, List<String>> SAME_COMMANDS =
      Map.of(
          "list",
          List.of("status"),
          "show-config",
          List.of("config", "show"),
          "edit-config",
          List.of("config", "edit"));

  private static final Map<String, String> SAME_OPTIONS =
      Map.of(
          "--config-file",
          "--config",
          "--candidate",
          "--to",
          "--leader",
          "--from",
          "--primary",
          "--from",
          "--master",
          "--from",
          "--force",
          "--yes",
          "-f",
          "--output",
          "--format",
          "--output",
          "-W",
          "--watch");

  private PatronictlHints() {}

  /** Returns the arguments with our name of the command in the first place. */
  static List<String> translateCommand(List<String> arguments) {
    int at = countLeadingFileArguments(arguments);
    if (at >= arguments.size()) {
      return arguments;
    }
    String command = arguments.get(at);
    refuse(command, adviseOnCommand(command));
    return Stream.of(
            SAME_COMMANDS.getOrDefault(command, List.of(command)),
            arguments.subList(at + 1, arguments.size()),
            arguments.subList(0, at))
        .flatMap(List::stream)
        .toList();
  }

  /** {@code patronictl} takes its file before the command. */
  private static int countLeadingFileArguments(List<String> arguments) {
    String[] first = (arguments.isEmpty() ? "" : arguments.getFirst()).split("=", 2);
    if (!List.of("-c", "--config", "--config-file").contains(first[0])) {
      return 0;
    }
    return first.length == 1 ? 2 : 1;
  }

  /**
   * Returns the arguments with our names of the options. A command's own options keep their
   * meaning.
   */
  static List<String> translateOptions(List<String> arguments, CommandLine root) {
    Deque<String> rest = new ArrayDeque<>(arguments);
    List<String> ours = new ArrayList<>();
    CommandLine command = root;
    while (!rest.isEmpty()) {
      String word = rest.removeFirst();
      command = command.getSubcommands().getOrDefault(word, command);
      ours.addAll(
          word.startsWith("-")
              ? translateOption(word, rest, command.getCommandSpec())
              : List.of(word));
    }
    return ours;
  }

  private static List<String> translateOption(
      String word, Deque<String> rest, CommandSpec command) {
    String name = word.split("=", 2)[0];
    Set<String> known = command.optionsMap().keySet();
    boolean timeFollows = !rest.isEmpty() && rest.getFirst().matches("[0-9.]+(ms|s|m|min|h|d)?");
    if (timeFollows && List.of("-w", "--watch").contains(word) && known.contains("--watch")) {
      String time = rest.removeFirst();
      return known.contains("--interval")
          ? List.of("--watch", "--interval", time)
          : List.of("--watch");
    }
    if (known.contains(name) && !word.equals("--wait")) {
      return List.of(word);
    }
    if (!timeFollows && isDefault(command.name() + " " + word)) {
      return List.of();
    }
    String ours = SAME_OPTIONS.getOrDefault(name, name);
    if (ours.equals("--output") && "pretty".equals(rest.peekFirst())) {
      rest.removeFirst(); // the table, which is the default
      return List.of();
    }
    if (known.contains(ours)) {
      return List.of(ours + word.substring(name.length()));
    }
    refuse(name, adviseOnOption(name));
    return List.of(word);
  }

  /** Whether our command does anyway what the option asks for. */
  private static boolean isDefault(String commandAndOption) {
    return switch (commandAndOption) {
      case "status -e",
          "status --extended",
          "reinit --wait",
          "reinit --from-leader",
          "pause --wait",
          "resume --wait",
          "reload --force" ->
          true;
      default -> false;
    };
  }

  private static String adviseOnCommand(String command) {
    return switch (command) {
      case "query" -> "to run SQL on the primary: psql \"$(primacy dsn CLUSTER)\" -c 'SELECT ...'";
      case "flush" ->
          "Primacy schedules nothing, so there is nothing to discard; to see what is under way: primacy status";
      case "remove" ->
          "to take a node or a cluster out of service, follow docs/guides/maintenance.md; see also: primacy cluster --help";
      case "scaffold" -> "to create a cluster: primacy cluster create NAME";
      case "configure" ->
          "write the managers' addresses into ~/.config/primacy/client.yaml; see docs/guides/command-line.md";
      case "demote-cluster", "promote-cluster" ->
          "to move the writes between two sites: primacy site switchover; after a disaster: primacy site promote, and later primacy site follow";
      default -> "";
    };
  }

  private static String adviseOnOption(String option) {
    return switch (option) {
      case "--scheduled" ->
          "Primacy schedules nothing. Leave it out to act now, or use a timer: systemd-run --on-calendar=TIME primacy ... --yes";
      case "-d", "--dcs", "--dcs-url" ->
          "the managers take the place of the DCS: primacy COMMAND --managers HOST:7400";
      case "-k", "--insecure" ->
          "certificates are always verified; to give yours: primacy COMMAND --certificates DIR";
      case "--group" -> "Primacy has no Citus groups; leave it out";
      case "--cluster" -> "the cluster is the first argument: primacy COMMAND CLUSTER";
      case "-t", "--timestamp" -> "to see the time with each status: primacy status --watch";
      case "-r", "--role", "-m", "--member", "--any", "--pending", "--pg-version" ->
          "primacy status shows the address, the role and any pending restart of each node; restart and reload take one with --node NODE";
      case "--leader", "--primary", "--master" ->
          "to replace a primary that runs: primacy switchover CLUSTER --from NODE";
      case "-s", "--set" -> "to change a key: primacy config set CLUSTER KEY=VALUE";
      case "-p", "--pg" ->
          "to change a parameter: primacy config set CLUSTER parameters.NAME=VALUE";
      case "--apply" ->
          "to change some keys and keep the others: primacy config set CLUSTER KEY=VALUE...";
      case "--replace" ->
          "to replace the whole configuration: primacy config apply CLUSTER --file FILE";
      case "-q", "--quiet" -> "leave it out; for scripts, there is --output json";
      default -> "";
    };
  }

  /** Returns advice for a command that got more names than it takes. */
  static Optional<String> adviseOnExtraNames(CommandSpec command) {
    if (command.optionsMap().containsKey("--node")) {
      return Optional.of(
          "to name a node: %s CLUSTER --node NODE".formatted(command.qualifiedName()));
    }
    return switch (command.name()) {
      case "switchover" -> Optional.of("to name the new primary: --to NODE");
      case "version" -> Optional.of("for the versions of the managers: primacy managers");
      case "status", "topology" -> Optional.of("name one cluster, or none to see all");
      case "reinit" -> Optional.of("name one node at a time");
      default -> Optional.empty();
    };
  }

  private static void refuse(String word, String advice) {
    if (!advice.isEmpty()) {
      throw new CommandFailure(
          Exit.USAGE, "there is no '%s' here, so nothing was done; %s".formatted(word, advice));
    }
  }
}
