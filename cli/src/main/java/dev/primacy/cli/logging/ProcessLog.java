package dev.primacy.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.status.NopStatusListener;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up this process's log on standard error. Logback finds this class as a service, which is
 * faster than reading XML.
 */
public final class ProcessLog extends ContextAwareBase implements Configurator {

  static final String RATIS = "org.apache.ratis";

  private static final InheritableThreadLocal<Map<String, String>> SOURCE =
      new InheritableThreadLocal<>();
  private static volatile Map<String, String> firstSource = Map.of();
  private static volatile boolean isJson;

  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    loggers.getStatusManager().add(new NopStatusListener());
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(loggers);
    appender.setName("stderr");
    appender.setTarget("System.err");
    appender.setEncoder(createEncoder(false));
    appender.addFilter(new HarmlessRatisErrors());
    appender.start();
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
    setLevels(loggers, Level.WARN);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /** Applies the settings of a manager, an agent or an adapter. May be called again. */
  public static void configure(LogSettings settings, Map<String, String> environment) {
    LoggerContext loggers = (LoggerContext) LoggerFactory.getILoggerFactory();
    isJson = settings.isJson();
    if (loggers.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("stderr")
        instanceof ConsoleAppender<ILoggingEvent> appender) {
      appender.setEncoder(createEncoder(isJournal(environment)));
      if (!(appender.getOutputStream() instanceof LogOutput)) {
        LogOutput output =
            new LogOutput(line -> {
              System.err.writeBytes(line);
              System.err.flush();
            });
        appender.setOutputStream(output);
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(output::drain));
      }
    }
    setLevels(loggers, Level.toLevel(settings.level(), Level.WARN));
    JavaLoggingBridge.install();
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) ->
        loggers
            .getLogger(ProcessLog.class)
            .error("the thread {} has failed", thread.getName(), failure));
  }

  /**
   * Names the source of the lines of this thread, and of the threads that it starts. An empty name
   * is left out.
   */
  public static void setThreadContext(String cluster, String node) {
    Map<String, String> source = Map.of("cluster", cluster, "node", node);
    SOURCE.set(source);
    if (firstSource.isEmpty()) {
      firstSource = source;
    }
  }

  /** Whether a program reads standard error, and expects nothing but JSON. */
  public static boolean isJson() {
    return isJson;
  }

  private static LayoutWrappingEncoder<ILoggingEvent> createEncoder(boolean isJournal) {
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setLayout(
        new LineLayout(
            isJson, isJournal, () -> Objects.requireNonNullElse(SOURCE.get(), firstSource)));
    return encoder;
  }

  static void setLevels(LoggerContext loggers, Level level) {
    loggers.getLogger("dev.primacy").setLevel(level);
    // Hide the libraries' warnings. Ratis warns of each call that a lost manager does not answer,
    // whereas the manager logs that loss once.
    loggers
        .getLogger(Logger.ROOT_LOGGER_NAME)
        .setLevel(level.equals(Level.DEBUG) ? Level.INFO : Level.ERROR);
    for (String disk : List.of(".server.raftlog", ".server.storage")) {
      loggers.getLogger(RATIS + disk).setLevel(level.equals(Level.ERROR) ? level : Level.WARN);
    }
  }

  /**
   * Whether standard error goes to journald. It is not enough that {@code JOURNAL_STREAM} is set,
   * because a process with another standard error inherits the variable.
   */
  static boolean isJournal(Map<String, String> environment) {
    try {
      return RunningProcesses.identifyOwnStandardError().equals(environment.get("JOURNAL_STREAM"));
    } catch (IOException e) {
      return false;
    }
  }
}
