package dev.primacy.agent.loop;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.events.NodeEvents;
import dev.primacy.core.node.AgentAction;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.node.NodeControllerResult;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.time.MonoTime;
import dev.primacy.fencing.AgentStateFile;
import dev.primacy.fencing.HostWatchdog;
import dev.primacy.fencing.LeaseTimer;
import dev.primacy.os.TaskSupervisor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the agent's {@link AgentLoop} in one thread, with the real server, state file and clock. The
 * loop takes events one by one, and this class carries out the resulting actions.
 *
 * <p>Only this thread sends reports, so an agent whose loop hangs falls silent. {@link
 * VolumeReporter} goes on.
 */
public final class AgentLoopThread implements Runnable {

  private static final int INBOX = 256;

  private static final Logger LOGGER = LoggerFactory.getLogger(AgentLoopThread.class);

  private final AgentLoop loop;
  private final LocalServer server;
  private final AgentStateFile stateFile;
  private final LeaseTimer leases;
  private final Optional<HostWatchdog> watchdog;
  private final Consumer<AgentReport> publish;
  private final Consumer<AgentAction.AskNodes> askNodes;
  private final Runnable onStateFileFound;
  private final Runnable onIteration;
  private final BlockingQueue<AgentEvent> inbox = new ArrayBlockingQueue<>(INBOX);

  private volatile boolean running = true;
  // The result of the last action that this thread carried out itself. The loop receives it after
  // the events that arrived meanwhile.
  private Optional<AgentEvent> pendingResult = Optional.empty();
  private Optional<CompletableFuture<Boolean>> lengthyEffect = Optional.empty();
  private MonoTime wakeAt = now();
  private Optional<AgentReport> published = Optional.empty();
  private final NodeEvents events =
      new NodeEvents(
          line -> LOGGER.atLevel(line.isWarning() ? Level.WARN : Level.INFO).log(line.text()));
  private NodeControllerResult lastLogged =
      new NodeControllerResult.Rest(NodeControllerResult.Why.NOT_ENROLLED);

  /**
   * @param onStateFileFound called when this agent has no memory and its state file has appeared;
   *     must start the agent again
   * @param onIteration called after each iteration, to show that the loop works
   */
  public AgentLoopThread(
      AgentLoop loop,
      LocalServer server,
      AgentStateFile stateFile,
      LeaseTimer leases,
      Optional<HostWatchdog> watchdog,
      Consumer<AgentReport> publish,
      Consumer<AgentAction.AskNodes> askNodes,
      Runnable onStateFileFound,
      Runnable onIteration) {
    this.loop = loop;
    this.server = server;
    this.stateFile = stateFile;
    this.leases = leases;
    this.watchdog = watchdog;
    this.publish = publish;
    this.askNodes = askNodes;
    this.onStateFileFound = onStateFileFound;
    this.onIteration = onIteration;
  }

  /**
   * Adds an event, from any thread. An event without content is not added while an equal one waits,
   * so that such events never crowd out an order. If orders alone fill the inbox, more are dropped:
   * managers repeat them. The results of the loop's own actions do not pass through the inbox.
   */
  public void post(AgentEvent event) {
    if (event instanceof AgentEvent.OrderReceived || !inbox.contains(event)) {
      boolean _ = inbox.offer(event);
    }
  }

  public void stop() {
    running = false;
    post(new AgentEvent.ServerChanged());
  }

  /** Returns whether the goal needs no effect. Only the loop's thread may call it. */
  public boolean isAtGoal() {
    return loop.step() instanceof NodeControllerResult.Rest(var why)
        && (why == NodeControllerResult.Why.AS_ORDERED || why == NodeControllerResult.Why.PAUSED);
  }

  @Override
  public void run() {
    try {
      AgentEvent event = new AgentEvent.TimePassed();
      while (running || lengthyEffect.isPresent()) {
        if (!running) {
          server.cancelEffect();
        }
        if (!loop.memory().enrolled() && isStateFileFound()) {
          onStateFileFound.run();
          return;
        }
        loop.handle(event, now()).forEach(this::execute);
        if (event instanceof AgentEvent.ObservationFinished) {
          logStep();
        }
        onIteration.run();
        event = takeNextEvent();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether the state file has appeared since the start: its volume was mounted late. */
  private boolean isStateFileFound() {
    try {
      return stateFile.isReplaced();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the agent's state file", e);
    }
  }

  private void execute(AgentAction action) {
    switch (action) {
      case AgentAction.Observe _ -> {
        passGoalToServer();
        pendingResult = Optional.of(new AgentEvent.ObservationFinished(observe()));
      }
      case AgentAction.Save(AgentMemory memory) -> {
        save(memory);
        watchdog.ifPresent(device -> device.onGoalAccepted(memory));
        pendingResult = Optional.of(new AgentEvent.MemorySaved());
      }
      case AgentAction.Perform(LocalEffect effect) when LongRunningEffects.includes(effect) ->
          startEffect(effect);
      case AgentAction.Perform(LocalEffect effect) -> {
        passGoalToServer();
        pendingResult = Optional.of(new AgentEvent.EffectFinished(server.perform(effect)));
      }
      case AgentAction.CancelEffect _ -> server.cancelEffect();
      case AgentAction.Publish(AgentReport report) -> {
        published = Optional.of(report);
        publish.accept(report);
      }
      case AgentAction.KeepLease(var lease) -> {
        leases.setLease(lease);
        watchdog.ifPresent(device -> device.setLease(lease));
      }
      case AgentAction.AskNodes round -> askNodes.accept(round);
      case AgentAction.WakeAt(MonoTime time) -> wakeAt = time;
    }
  }

  /**
   * Observes the server, and arms or disarms the watchdog accordingly. Other threads may call this
   * only after the loop's thread has ended.
   */
  public LocalFacts observe() {
    LocalFacts facts = server.observeAndMaintain();
    return watchdog
        .map(device -> facts.withWatchdog(device.armOrDisarm(loop.memory(), facts.server())))
        .orElse(facts);
  }

  private void passGoalToServer() {
    server.setGoal(loop.memory().enrolled() ? loop.memory().goal() : new Goal.Enrol(0));
  }

  private void save(AgentMemory memory) {
    try {
      stateFile.save(memory);
    } catch (IOException e) {
      // Without a durable promise the agent must not answer, so the process ends.
      throw new UncheckedIOException("cannot save the accepted epoch to its state file", e);
    }
  }

  private void startEffect(LocalEffect effect) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    lengthyEffect = Optional.of(done);
    TaskSupervisor.spawn(
        "effect",
        () -> {
          try {
            done.complete(server.perform(effect));
          } catch (Throwable e) { // also errors, because no other thread would notice them
            done.completeExceptionally(new IllegalStateException("a bug in " + effect, e));
          }
          post(new AgentEvent.ServerChanged());
        });
  }

  /** Returns the next event. Events that arrived while this thread was busy come first. */
  private AgentEvent takeNextEvent() throws InterruptedException {
    AgentEvent waiting = inbox.poll();
    if (waiting != null) {
      return waiting;
    }
    if (pendingResult.isPresent()) {
      AgentEvent given = pendingResult.get();
      pendingResult = Optional.empty();
      return given;
    }
    if (lengthyEffect.filter(CompletableFuture::isDone).isPresent()) {
      boolean done = awaitResult(lengthyEffect.get());
      lengthyEffect = Optional.empty();
      return new AgentEvent.EffectFinished(done);
    }
    long nanos = Math.max(0, wakeAt.since(now()).toNanos());
    AgentEvent event = inbox.poll(nanos, TimeUnit.NANOSECONDS);
    return event == null ? new AgentEvent.TimePassed() : event;
  }

  private static boolean awaitResult(CompletableFuture<Boolean> effect)
      throws InterruptedException {
    try {
      return effect.get();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }

  // Logs only changes, not every round.
  private void logStep() {
    published.ifPresent(report -> events.logReport(report, loop.step(), now()));
    if (!loop.step().equals(lastLogged)) {
      lastLogged = loop.step();
      LOGGER.debug("epoch={} step={}", loop.memory().accepted().epoch(), lastLogged);
    }
  }
}
