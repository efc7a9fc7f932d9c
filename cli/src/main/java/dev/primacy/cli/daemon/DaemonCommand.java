package dev.primacy.cli.daemon;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.cli.config.HostConfiguration.Result;
import dev.primacy.cli.logging.LogSettings;
import dev.primacy.cli.logging.ProcessLog;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.FailureText;
import dev.primacy.os.NewerStateException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.security.Security;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The shared start and stop behaviour of the agent and manager daemons. */
final class DaemonCommand {

  static {
    // Keep using expired DNS entries while lookups fail: a firewall that breaks the connections may
    // also block the name server. Java reads this property, in seconds, before its first lookup.
    Security.setProperty("networkaddress.cache.stale.ttl", "86400");
  }

  private DaemonCommand() {}

  static <T> T requireValidSettings(Result<T> result, CommandContext shell) {
    return switch (result) {
      case Result.Good<T>(T settings) -> settings;
      case Result.Bad<T>(List<ConfigurationProblem> problems) -> {
        problems.forEach(problem -> shell.err().println(problem));
        throw new CommandFailure(
            Exit.CONFIGURATION,
            problems.size() == 1
                ? "the configuration has a problem (see above); nothing was started"
                : "the configuration has %d problems (see above); nothing was started"
                    .formatted(problems.size()));
      }
    };
  }

  /**
   * Applies the section {@code log} of the host's file, and its variables. The caller reports their
   * mistakes, with all others.
   */
  static void startLog(Path file, CommandContext shell) {
    if (HostConfiguration.readLogSettings(file, shell.environment())
        instanceof Result.Good<LogSettings>(LogSettings good)) {
      ProcessLog.configure(good, shell.environment());
    }
  }

  /** Returns the failure that ends a daemon. A log in JSON gets its message as one more event. */
  static CommandFailure buildExitFailure(Exit exit, String reason) {
    if (!ProcessLog.isJson()) {
      return new CommandFailure(exit, reason);
    }
    LoggerFactory.getLogger(DaemonCommand.class).error(reason);
    return new CommandFailure(exit, "");
  }

  private static String describeFailure(IOException e) {
    if (e instanceof AccessDeniedException denied) {
      return denied.getFile() + ": permission denied; let this user read and write it";
    }
    String message = e.getMessage();
    return message == null || message.isBlank() ? FailureText.describe(e) : message;
  }

  /** Runs a daemon until it ends, and logs the stack trace if a bug ended it. */
  static void run(Daemon daemon) {
    Logger logger = LoggerFactory.getLogger("dev.primacy");
    try {
      throw buildExitFailure(Exit.FAILED, daemon.run());
    } catch (NewerStateException e) {
      throw buildExitFailure(Exit.CONFIGURATION, describeFailure(e));
    } catch (IOException e) {
      throw buildExitFailure(Exit.FAILED, describeFailure(e));
    } catch (CompletionException e) {
      logger.error("the process exits because of a bug, a failed disk or a limit", e.getCause());
      throw buildExitFailure(
          Exit.FAILED,
          "the process exited because of a bug, a failed disk or a limit: "
              + FailureText.describe(e));
    } catch (CommandFailure e) {
      throw e;
    } catch (RuntimeException e) {
      logger.error("the process exits because of a bug", e);
      throw e;
    }
  }

  /** A daemon's main method: it returns the reason for which the daemon ended. */
  @FunctionalInterface
  interface Daemon {
    String run() throws IOException;
  }

  static void closeOnSignal(AutoCloseable process) {
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(() -> close(process)));
  }

  private static void close(AutoCloseable process) {
    try {
      process.close();
    } catch (Exception e) {
      LoggerFactory.getLogger(DaemonCommand.class).warn("the process did not stop cleanly", e);
    }
  }
}
