package dev.primacy.agent.adoption.othertools;

import dev.primacy.os.linux.RunningProcesses;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How a process was started, or how a systemd unit would start it.
 *
 * @param words the program and its arguments, without an interpreter before them
 * @param environment reads entries of the form NAME=VALUE
 * @param root where the process's absolute paths begin; it may run in a container
 */
record Invocation(
    List<String> words, Supplier<List<String>> environment, Path root, Path workingDirectory) {

  private static final Pattern INTERPRETER =
      Pattern.compile("(.*/)?((platform-)?python[0-9.]*|env|(ba|da)?sh)|-.*");

  Invocation {
    words = words.stream().dropWhile(INTERPRETER.asMatchPredicate()).toList();
  }

  static Invocation ofProcess(int pid) {
    return new Invocation(
        RunningProcesses.readArguments(pid),
        () -> RunningProcesses.readEnvironment(pid),
        RunningProcesses.toRootLink(pid),
        RunningProcesses.toWorkingDirectoryLink(pid));
  }

  /** Takes the link that enables a unit, in a directory such as {@code multi-user.target.wants}. */
  static Invocation ofUnit(Path link) {
    String name = link.getFileName().toString();
    Path own = link.resolve("../..").normalize().resolve(name);
    // A masked unit is a link to /dev/null.
    String main = ForeignFiles.readText(Files.exists(own) ? own : link);
    String text =
        Stream.of(name.replaceFirst("@.*\\.", "@."), name)
            .filter(_ -> !main.isEmpty())
            .flatMap(
                unit -> ForeignFiles.list(own.resolveSibling(unit + ".d"), ".*\\.conf").stream())
            .map(ForeignFiles::readText)
            .collect(Collectors.joining("\n", main + "\n", ""))
            .replace("\\\n", " ")
            .replace("%i", name.replaceAll(".*@|\\.service$", ""))
            .replaceAll("[\"']", "");
    List<String> environment =
        text.lines()
            .filter(line -> line.matches("Environment *=.*"))
            .flatMap(line -> Stream.of(line.split("=", 2)[1].split("\\s+")))
            .toList();
    List<String> words =
        List.of(
            ForeignFiles.findLastMatch("(?m)^ExecStart *= *[-+!]*(.*)", text)
                .orElse("")
                .split("\\s+"));
    return new Invocation(words, () -> environment, Path.of("/"), Path.of("/"));
  }

  String programName() {
    return words.isEmpty() ? "" : words.getFirst().substring(words.getFirst().lastIndexOf('/') + 1);
  }

  /** Returns the value of an option whose name matches a regular expression. */
  Optional<String> findOption(String names) {
    return ForeignFiles.findLastMatch("\n(?:" + names + ")[=\n]?(.+)", String.join("\n", words));
  }

  Optional<String> findEnvironmentVariable(String name) {
    return environment.get().stream()
        .filter(entry -> entry.startsWith(name + "="))
        .map(entry -> entry.substring(name.length() + 1))
        .findFirst();
  }

  /** Returns the file that the process means by a path. */
  Path resolvePath(String path) {
    try {
      return path.startsWith("/")
          ? Path.of(Files.isDirectory(root) ? root.toString() : "/", path)
          : workingDirectory.resolve(path);
    } catch (InvalidPathException e) {
      return Path.of("/dev/null");
    }
  }
}
