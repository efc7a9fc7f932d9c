package dev.primacy.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import dev.primacy.os.FailureText;
import java.util.Set;

/**
 * Drops the errors that Ratis logs for calls that arrive while a manager starts, stops or belongs
 * to another group.
 */
final class HarmlessRatisErrors extends Filter<ILoggingEvent> {

  // By name, because only the module consensus may use Ratis' classes.
  private static final Set<String> HARMLESS =
      Set.of("ServerNotReadyException", "GroupMismatchException", "InterruptedException");

  @Override
  public FilterReply decide(ILoggingEvent event) {
    return event.getLoggerName().startsWith(ProcessLog.RATIS)
            && event.getThrowableProxy() instanceof ThrowableProxy thrown
            && HARMLESS.contains(
                FailureText.findRootCause(thrown.getThrowable()).getClass().getSimpleName())
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }
}
