package dev.primacy.cli;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.GrpcPreloader;
import dev.primacy.os.InstalledProgram;
import java.io.PrintWriter;
import java.net.ProxySelector;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the program {@code primacy}. */
public final class Main {

  // Kept in fields, because a logger without references loses its level. gRPC would log each
  // refused connection.
  private static final Logger GRPC = Logger.getLogger("io.grpc");
  private static final Logger RATIS = Logger.getLogger("org.apache.ratis");
  // `topology --watch` reports the loss of the managers itself.
  private static final Logger CLIENT = Logger.getLogger("dev.primacy.client");

  // These use gRPC only through a ManagerClient, which waits for the preloader.
  private static final List<String> QUERIES =
      List.of("status", "list", "check", "explain", "history", "dsn");

  private Main() {}

  public static void main(String[] arguments) {
    InstalledProgram.recordStart();
    ignoreLanguageAndProxies();
    CLIENT.setLevel(Level.SEVERE);
    GRPC.setLevel(Level.OFF);
    RATIS.setLevel(Level.WARNING);
    LibraryLogLimit.install();
    if (arguments.length > 0 && QUERIES.contains(arguments[0])) {
      GrpcPreloader.start();
    }
    int code = run(arguments, CommandContext.ofProcess());
    GrpcPreloader.await();
    System.exit(code);
  }

  /**
   * Primacy matches the messages of libraries, and writes numbers for other programs. Through a
   * proxy, a probe would judge that proxy instead of the server.
   */
  private static void ignoreLanguageAndProxies() {
    Locale.setDefault(Locale.US);
    ProxySelector.setDefault(ProxySelector.of(null));
    System.clearProperty("socksProxyHost"); // with it, the JDBC driver resolves no name
  }

  /** Runs one command, and returns its exit code. */
  public static int run(String[] arguments, CommandContext shell) {
    int code = execute(List.of(arguments), shell);
    shell.out().flush();
    // If the output could not be written (full disk, closed pipe), the command has failed.
    return code == ExitCode.OK && shell.out().checkError() ? Exit.FAILED.code() : code;
  }

  private static int execute(List<String> typed, CommandContext shell) {
    try {
      List<String> words = PatronictlHints.translateCommand(typed);
      CommandLine line = buildCommandLine(shell, RootCommand.selectSubcommands(words));
      return line.execute(PatronictlHints.translateOptions(words, line).toArray(String[]::new));
    } catch (CommandFailure e) {
      return reportFailure(e, shell);
    }
  }

  static CommandLine buildCommandLine(CommandContext shell) {
    return buildCommandLine(shell, RootCommand.SUBCOMMANDS);
  }

  private static CommandLine buildCommandLine(CommandContext shell, List<Class<?>> subcommands) {
    CommandLine line = new CommandLine(new RootCommand(), new CommandFactory(shell));
    subcommands.forEach(line::addSubcommand);
    HelpLayout.install(line);
    line.setOut(new PrintWriter(shell.out(), true, shell.out().charset()));
    line.setErr(new PrintWriter(shell.err(), true, shell.err().charset()));
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setUsageHelpAutoWidth(true);
    line.setColorScheme(
        CommandLine.Help.defaultColorScheme(
            shell.hasColours() ? CommandLine.Help.Ansi.ON : CommandLine.Help.Ansi.OFF));
    line.setParameterExceptionHandler((e, _) -> reportUsageError(e, shell));
    line.setExecutionExceptionHandler((e, _, _) -> reportFailure(e, shell));
    return line;
  }

  private static int reportUsageError(ParameterException e, CommandContext shell) {
    String command = e.getCommandLine().getCommandSpec().qualifiedName();
    shell.printMessage(describeUsageError(e));
    shell.err().println("Try: " + command + " --help");
    return Exit.USAGE.code();
  }

  private static String describeUsageError(ParameterException e) {
    String message = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    if (e instanceof UnmatchedArgumentException unmatched && !unmatched.getUnmatched().isEmpty()) {
      return UnknownWord.describe(
          unmatched.getUnmatched().getFirst(), e.getCommandLine().getCommandSpec());
    }
    return message;
  }

  private static int reportFailure(Exception e, CommandContext shell) {
    if (e instanceof CommandFailure failure) {
      if (!"".equals(failure.getMessage())) {
        shell.printMessage(String.valueOf(failure.getMessage()));
      }
      return failure.exit().code();
    }
    shell.printMessage(
        "this is a bug in Primacy: %s; please report it with this line: %s"
            .formatted(e, findOwnStackFrame(e)));
    return Exit.FAILED.code();
  }

  private static String findOwnStackFrame(Exception e) {
    return Arrays.stream(e.getStackTrace())
        .filter(frame -> frame.getClassName().startsWith("dev.primacy"))
        .findFirst()
        .map(StackTraceElement::toString)
        .orElse("unknown place");
  }
}
