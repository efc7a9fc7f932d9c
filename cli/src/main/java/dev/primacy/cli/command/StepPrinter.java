package dev.primacy.cli.command;

import dev.primacy.os.Deadline;
import java.time.Duration;

/**
 * Prints a new step at once, but new figures of the same step only at intervals, because they
 * change for hours.
 */
public final class StepPrinter {

  private static final Duration PRINT_INTERVAL = Duration.ofSeconds(15);

  private final CommandContext context;
  private String said = "";
  private String saidStep = "";
  private Deadline nextLine = Deadline.after(Duration.ZERO);

  public StepPrinter(CommandContext context) {
    this.context = context;
  }

  public void print(String step, String message) {
    if (!step.equals(saidStep) || (nextLine.hasPassed() && !message.equals(said))) {
      context.printMessage(message);
      said = message;
      saidStep = step;
      nextLine = Deadline.after(PRINT_INTERVAL);
    }
  }
}
