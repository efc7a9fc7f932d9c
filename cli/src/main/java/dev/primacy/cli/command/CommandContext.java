package dev.primacy.cli.command;

import dev.primacy.cli.terminal.LineWrapper;
import dev.primacy.operatorclient.Progress;
import java.io.Console;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * The environment of a command: its output streams, its environment variables, and what the
 * terminal can display.
 *
 * @param out standard output, for results only
 * @param err standard error, for progress, warnings and errors
 * @param isTerminal whether {@code out} is a terminal
 * @param hasColours whether {@code out} can display colours
 * @param hasUnicode whether {@code out} can display more than ASCII
 * @param progress prints the messages, and why the command waits
 */
public record CommandContext(
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    boolean isTerminal,
    boolean hasColours,
    boolean hasUnicode,
    Progress progress) {

  public CommandContext {
    environment = Collections.unmodifiableMap(new TreeMap<>(environment));
  }

  /** Shows the progress on {@code err}. */
  public CommandContext(
      PrintStream out,
      PrintStream err,
      Map<String, String> environment,
      boolean isTerminal,
      boolean hasColours,
      boolean hasUnicode) {
    this(
        out,
        err,
        environment,
        isTerminal,
        hasColours,
        hasUnicode,
        new Progress(sentence -> {
          err.println("primacy: " + sentence);
          err.flush();
        }));
  }

  @SuppressWarnings("SystemConsoleNull") // in JDK 25, it is null again without a terminal
  public static CommandContext ofProcess() {
    Console console = System.console();
    boolean terminal = console != null && console.isTerminal();
    return of(System.out, System.err, System.getenv(), terminal);
  }

  public static CommandContext of(
      PrintStream out, PrintStream err, Map<String, String> environment, boolean isTerminal) {
    String term = environment.getOrDefault("TERM", "dumb");
    // https://no-color.org: any value except the empty one disables colours.
    boolean colourless = !environment.getOrDefault("NO_COLOR", "").isEmpty();
    return new CommandContext(
        out,
        err,
        environment,
        isTerminal && !term.equals("dumb"),
        isTerminal && !term.equals("dumb") && !colourless,
        canEncode(out.charset()));
  }

  private static boolean canEncode(Charset charset) {
    return charset.canEncode() && charset.newEncoder().canEncode('─');
  }

  /** Whether the command is the whole process, and not called within another program. */
  boolean ownsProcess() {
    return err.equals(System.err);
  }

  /** Fits text for people into the terminal. Pipes get whole lines, for grep and for cron. */
  public String wrap(String text) {
    String columns = environment.getOrDefault("COLUMNS", "");
    if (isTerminal && columns.matches("[1-9][0-9]{1,3}")) {
      return LineWrapper.wrap(text, Integer.parseInt(columns));
    }
    // picocli measures the terminal, as it does for the help.
    return isTerminal && ownsProcess()
        ? LineWrapper.wrap(text, new UsageMessageSpec().autoWidth(true).width())
        : text;
  }

  /** Prints a message to standard error, apart from the results. */
  public void printMessage(String sentence) {
    progress.print(sentence);
  }
}
