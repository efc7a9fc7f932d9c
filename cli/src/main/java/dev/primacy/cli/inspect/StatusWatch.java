package dev.primacy.cli.inspect;

import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.output.Format;
import dev.primacy.cli.output.HistoryText;
import dev.primacy.cli.output.StatusText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.WallClock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.function.Supplier;

/** Shows the status again and again: in place on a terminal, and one after the other in a pipe. */
record StatusWatch(CommandContext context, Format format, TerminalCapabilities style) {

  private static final String CLEAR_SCREEN = "\033[H\033[J";

  /** Runs until nobody reads the output. */
  void run(Supplier<StatusResponse> question, Duration interval) {
    boolean isFirst = true;
    while (!Thread.currentThread().isInterrupted()) {
      try {
        StatusResponse status = question.get();
        show(
            format.renderEvent(
                status, () -> StatusText.format(status, style, context.isTerminal())));
      } catch (CommandFailure e) {
        if (isFirst && e.exit() != Exit.NO_MANAGER) {
          // At the first query, the cause is probably a wrong name. At a later query, the cause is
          // a manager that has just started.
          throw e;
        }
        showFailure("the status is unknown; trying again: " + e.getMessage());
      }
      if (context.out().checkError()) {
        return;
      }
      isFirst = false;
      try {
        Thread.sleep(interval);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** On a terminal it replaces the last status, which may be wrong by now. */
  private void showFailure(String sentence) {
    if (format == Format.TABLE) {
      show(style.colorize(Tone.BAD, sentence));
    } else {
      context.printMessage(sentence);
    }
  }

  private void show(String text) {
    String time = HistoryText.TIME.format(WallClock.now().atZone(ZoneId.systemDefault()));
    context
        .out()
        .println(
            format == Format.TABLE
                ? (context.isTerminal() ? CLEAR_SCREEN : "")
                    + time
                    + "\n"
                    + context.wrap(text)
                    + "\n"
                : text);
  }
}
