package dev.primacy.cli.daemon;

import dev.primacy.agent.Agent;
import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.loop.HostShutdown;
import dev.primacy.cli.logging.ProcessLog;
import dev.primacy.core.events.LogLine;
import dev.primacy.manager.config.BuildVersion;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One agent of this process. If the agent has to start again, it does so within the process, with
 * the configuration that was read last.
 */
final class RunningAgent implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(RunningAgent.class);

  private final CompletableFuture<String> ended = new CompletableFuture<>();
  private final Runnable onLoopPass;
  private final Runnable readHostFile;
  private AgentSettings settings;
  private @Nullable Agent agent;
  private boolean servesLoopback;

  private RunningAgent(AgentSettings settings, Runnable onLoopPass, Runnable readHostFile) {
    this.readHostFile = readHostFile;
    this.onLoopPass = onLoopPass;
    this.settings = settings;
  }

  static RunningAgent start(AgentSettings settings, Runnable onLoopPass, Runnable readHostFile)
      throws IOException {
    RunningAgent running = new RunningAgent(settings, onLoopPass, readHostFile);
    running.startAgent();
    return running;
  }

  /** Completes with the reason when the agent ends for good. */
  CompletableFuture<String> ended() {
    return ended;
  }

  private synchronized void startAgent() throws IOException {
    setLogContext();
    Agent started = Agent.start(settings, onLoopPass, readHostFile);
    agent = started;
    if (servesLoopback) {
      started.serveHealthOnLoopback();
    }
    LOGGER.info(
        "the agent of {} (version {}) connects to the managers at {}",
        settings.node(),
        BuildVersion.TEXT,
        LogLine.joinWithAnd(settings.managers()));
    started
        .ended()
        .thenAcceptAsync(this::onAgentEnded)
        .exceptionally(failure -> {
          ended.completeExceptionally(failure);
          return null;
        });
  }

  private void setLogContext() {
    ProcessLog.setThreadContext(settings.cluster().name(), settings.node().name());
  }

  synchronized void serveHealthOnLoopback() {
    servesLoopback = true;
    if (agent != null) {
      agent.serveHealthOnLoopback();
    }
  }

  private void onAgentEnded(Agent.End end) {
    if (end.startsAgain()) {
      startAgain(end.reason());
    } else {
      ended.complete(end.reason());
    }
  }

  private synchronized void startAgain(String reason) {
    if (agent == null) {
      return; // closed meanwhile
    }
    setLogContext();
    LOGGER.warn("the agent of {} starts again: {}", settings.node(), reason);
    try {
      close();
      startAgent();
    } catch (IOException e) {
      ended.completeExceptionally(e);
    }
  }

  /** Lets the agent apply what a changed configuration file says. */
  synchronized void reconfigure(List<AgentSettings> all) {
    if (agent != null) {
      setLogContext();
      if (!agent.reconfigure(all)) {
        return;
      }
      all.stream()
          .filter(s -> s.cluster().equals(settings.cluster()) && s.node().equals(settings.node()))
          .findFirst()
          .ifPresent(changed -> settings = changed);
    }
  }

  /** Reports that a changed configuration file was refused. */
  synchronized void refuseConfiguration(String problem) {
    if (agent != null) {
      setLogContext();
      agent.refuseConfiguration(problem);
    }
  }

  /**
   * Ends the agent on SIGTERM. If the host is shutting down, the agent first moves the primary to
   * another host if it is here, and stops PostgreSQL.
   */
  void stop() throws Exception {
    Agent running;
    synchronized (this) {
      running = agent;
      setLogContext();
    }
    if (running != null && HostShutdown.isUnderWay()) {
      running.prepareHostShutdown(SystemdNotifier::extendTimeout);
    }
    close();
  }

  @Override
  public synchronized void close() throws IOException {
    Agent closing = agent;
    agent = null;
    if (closing != null) {
      closing.close();
    }
  }
}
