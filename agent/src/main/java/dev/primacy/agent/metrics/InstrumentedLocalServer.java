package dev.primacy.agent.metrics;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.metrics.AgentMetric;
import dev.primacy.metrics.Metrics;
import java.time.Duration;
import java.util.Optional;

/** Wraps the {@link LocalServer} and measures the duration and the result of its operations. */
public final class InstrumentedLocalServer implements LocalServer {

  /**
   * An effect in progress.
   *
   * @param since when it began, in nanoseconds of the monotonic clock
   */
  public record Running(String effect, long since) {}

  private final LocalServer server;
  private final Metrics metrics;
  private volatile Optional<Running> running = Optional.empty();

  public InstrumentedLocalServer(LocalServer server, Metrics metrics) {
    this.server = server;
    this.metrics = metrics;
  }

  @Override
  public LocalFacts observe() {
    return server.observe();
  }

  @Override
  public LocalFacts observeAndMaintain() {
    long since = System.nanoTime();
    LocalFacts facts = server.observeAndMaintain();
    metrics.recordDuration(AgentMetric.OBSERVATION, Duration.ofNanos(System.nanoTime() - since));
    return facts;
  }

  @Override
  public boolean perform(LocalEffect effect) {
    String effectName = effectName(effect);
    long since = System.nanoTime();
    running = Optional.of(new Running(effectName, since));
    boolean done = false;
    try {
      done = server.perform(effect);
      return done;
    } finally {
      running = Optional.empty();
      metrics.recordDuration(
          AgentMetric.EFFECT,
          Duration.ofNanos(System.nanoTime() - since),
          effectName,
          done ? "done" : "failed");
    }
  }

  @Override
  public void cancelEffect() {
    server.cancelEffect();
  }

  @Override
  public void setGoal(Goal goal) {
    server.setGoal(goal);
  }

  public Optional<Running> running() {
    return running;
  }

  private static String effectName(LocalEffect effect) {
    return switch (effect) {
      case LocalEffect.CreateDatabaseCluster _ -> "bootstrap";
      case LocalEffect.StartDetached _ -> "start_detached";
      case LocalEffect.Stop _ -> "stop";
      case LocalEffect.StopCleanly _ -> "stop_cleanly";
      case LocalEffect.Drain _ -> "drain";
      case LocalEffect.Checkpoint _ -> "checkpoint";
      case LocalEffect.Detach _ -> "detach";
      case LocalEffect.Attach _ -> "attach";
      case LocalEffect.Promote _ -> "promote";
      case LocalEffect.LoadRule _ -> "load_rule";
      case LocalEffect.WriteMarker _ -> "write_marker";
      case LocalEffect.TakeOver _ -> "take_over";
      case LocalEffect.OpenDrill _ -> "open_drill";
      case LocalEffect.LetGo _ -> "let_go";
      case LocalEffect.Rewind _ -> "rewind";
      case LocalEffect.Clone _ -> "clone";
    };
  }
}
