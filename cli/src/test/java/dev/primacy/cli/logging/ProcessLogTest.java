package dev.primacy.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import dev.primacy.cli.config.HostConfiguration;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ProcessLogTest {

  private final LoggerContext loggers = new LoggerContext();

  @Test
  void theJournalGetsAPriorityAndNeitherTimeNorClassName() {
    assertThat(line(false, true, new UncheckedIOException(new AccessDeniedException("/a\n<0>b"))))
        .isEqualTo("<4>orders: cannot \"save\": /a <0>b: access denied\n");
  }

  @Test
  void aBugKeepsItsStackTrace() {
    assertThat(line(false, true, new IllegalStateException()).lines())
        .hasSizeGreaterThan(2)
        .allMatch(line -> line.startsWith("<4>"));
    assertThat(line(true, false, new IllegalStateException()))
        .hasLineCount(1)
        .contains("stack_trace");
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aLogThatHangsBlocksNobodyAndKeepsItsFirstLines() throws InterruptedException {
    CompletableFuture<Boolean> awake = new CompletableFuture<>();
    BlockingQueue<Byte> written = new LinkedBlockingQueue<>();
    LogOutput output =
        new LogOutput(line -> {
          var _ = awake.join();
          written.add(line[0]);
        });

    for (int i = 0; i < 2 * LogOutput.QUEUED_LINES; i++) {
      output.write(i);
    }
    awake.complete(true);

    for (int i = 0; i < LogOutput.QUEUED_LINES; i++) {
      assertThat(written.take()).isEqualTo((byte) i);
    }
    output.drain();
    assertThat(written).isEmpty();
  }

  @Test
  void jsonNamesTheSource() {
    assertThat(line(true, false, new IOException("full")))
        .startsWith("{\"time\":\"2")
        .endsWith(
            "'level':'warning','message':'cannot \\'save\\': full','cluster':'orders','node':'pg1'}\n"
                .replace('\'', '"'));
  }

  @Test
  void anInheritedVariableDoesNotMakeAJournal() {
    assertThat(ProcessLog.isJournal(Map.of("JOURNAL_STREAM", "0:0"))).isFalse();
  }

  @Test
  void ratisMaySpeakOfItsDiskButNotOfLostManagers() {
    ProcessLog.setLevels(loggers, Level.INFO);
    assertThat(
            loggers.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender").getEffectiveLevel())
        .isEqualTo(Level.ERROR);
    assertThat(
            loggers
                .getLogger("org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker")
                .isWarnEnabled())
        .isTrue();
  }

  @Test
  void variablesWorkWithoutAFile() {
    Path none = Path.of("missing.yaml");
    assertThat(
            HostConfiguration.readLogSettings(
                none, Map.of("PRIMACY_LOG_LEVEL", "DEBUG", "PRIMACY_LOG_FORMAT", "json")))
        .isEqualTo(new HostConfiguration.Result.Good<>(new LogSettings("debug", true)));
    assertThat(
            HostConfiguration.readLogSettings(none, Map.of("PRIMACY_LOG_LEVEL", "loud")).toString())
        .contains("write debug, info, warning or error");
  }

  @Test
  void aCallDuringAStopIsNoErrorButAFullDiskIs() {
    assertThat(ofRatis(new ServerNotReadyException("closing"))).isEqualTo(FilterReply.DENY);
    assertThat(ofRatis(new IOException("No space left on device"))).isEqualTo(FilterReply.NEUTRAL);
  }

  private FilterReply ofRatis(Throwable failure) {
    return new HarmlessRatisErrors()
        .decide(
            new LoggingEvent(
                "",
                loggers.getLogger(ProcessLog.RATIS),
                Level.ERROR,
                "failed",
                failure,
                new Object[0]));
  }

  private String line(boolean isJson, boolean isJournal, Throwable failure) {
    LoggingEvent event =
        new LoggingEvent(
            "",
            loggers.getLogger("dev.primacy"),
            Level.WARN,
            "cannot \"save\"",
            failure,
            new Object[0]);
    event.setMDCPropertyMap(Map.of());
    return new LineLayout(isJson, isJournal, () -> Map.of("cluster", "orders", "node", "pg1"))
        .doLayout(event);
  }
}
