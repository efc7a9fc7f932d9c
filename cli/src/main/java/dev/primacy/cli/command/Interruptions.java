package dev.primacy.cli.command;

import java.util.List;
import java.util.stream.Stream;

/**
 * Keeps signals from ending a command between two steps that belong together. Output that cannot be
 * written ends no command either, because a {@code PrintStream} throws nothing.
 */
public final class Interruptions implements AutoCloseable {
  private final List<Runnable> restorations;

  private Interruptions(List<Runnable> restorations) {
    this.restorations = restorations;
  }

  /** Lets the command run to its end if its terminal is closed, or its SSH session is lost. */
  public static void outliveTerminal(CommandContext context) {
    if (context.ownsProcess()) {
      var _ = Signals.handle("HUP", () -> {});
    }
  }

  /**
   * Answers Ctrl-C, Ctrl-Z and SIGTERM only with a message, until the result is closed.
   *
   * @param why what an interruption would leave behind
   */
  public static Interruptions defer(CommandContext context, String why) {
    Runnable explain =
        () ->
            context.printMessage(
                "this command goes on, because %s; to end it anyway: kill -9 %d"
                    .formatted(why, ProcessHandle.current().pid()));
    return handle(context, explain, "INT", "TERM", "TSTP");
  }

  /** Answers Ctrl-C and SIGTERM only with this action, so that the command can clean up. */
  public static Interruptions redirect(CommandContext context, Runnable cancel) {
    return handle(context, cancel, "INT", "TERM");
  }

  private static Interruptions handle(CommandContext context, Runnable action, String... signals) {
    return new Interruptions(
        context.ownsProcess()
            ? Stream.of(signals).map(name -> Signals.handle(name, action)).toList()
            : List.of());
  }

  @Override
  public void close() {
    restorations.forEach(Runnable::run);
  }
}
