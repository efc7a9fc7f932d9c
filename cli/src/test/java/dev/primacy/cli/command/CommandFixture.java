package dev.primacy.cli.command;

import dev.primacy.cli.FakeOperators;
import dev.primacy.cli.Main;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Runs commands as an operator does, against a fake manager, and keeps what they print. */
public abstract class CommandFixture {

  public FakeOperators manager;
  public String columns = "";
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @BeforeEach
  void startManager() throws IOException {
    manager = FakeOperators.start();
  }

  @AfterEach
  void stopManager() {
    manager.close();
  }

  public int run(String... arguments) {
    return run(false, arguments);
  }

  public int runOnTerminal(String... arguments) {
    return run(true, arguments);
  }

  private int run(boolean isTerminal, String[] arguments) {
    CommandContext shell =
        CommandContext.of(
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            Map.of(
                "PRIMACY_MANAGERS",
                manager.address(),
                "PRIMACY_CLIENT_FILE",
                "none",
                "TERM",
                "xterm",
                "COLUMNS",
                columns),
            isTerminal);
    shell.progress().hideWaits(); // otherwise the output would depend on the load of the machine
    return Main.run(arguments, shell);
  }

  public String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  public String err() {
    return err.toString(StandardCharsets.UTF_8);
  }
}
