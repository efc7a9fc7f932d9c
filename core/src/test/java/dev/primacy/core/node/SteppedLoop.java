package dev.primacy.core.node;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * The loop of node a's agent, with a server, a state file and a clock that the test controls. A
 * diary records the actions that the loop asks for. Looks are answered at once, and other actions
 * when the test says so.
 */
final class SteppedLoop {

  static final long INCARNATION = 3;

  private final AgentLoop loop;
  private final List<String> diary = new ArrayList<>();
  private final Deque<AgentEvent> looks = new ArrayDeque<>();
  private MonoTime now = new MonoTime(Long.MAX_VALUE - 5); // monotonic clocks may wrap around
  private Optional<MonoTime> wakeAt = Optional.empty();
  private LocalFacts facts;
  private boolean slow;
  private MonoTime reportedAt = now;
  private RecoveryGeneration reportedGeneration = RecoveryGeneration.FIRST;

  SteppedLoop(AgentMemory memory, ObservedServer server) {
    facts = SteppedAgent.facts(server).build();
    NodeController controller =
        new NodeController(
            Texts.node("a"),
            NodeSettings.forAddress("a:5432"),
            memory,
            Optional.empty(),
            INCARNATION,
            NodeController.DATA_TIMEOUT,
            Safeguards.ALL);
    loop = new AgentLoop(controller, AgentLoop.Pace.DEFAULT);
    take(new AgentEvent.TimePassed());
  }

  SteppedLoop finds(ObservedServer server) {
    facts = SteppedAgent.facts(server).build();
    return this;
  }

  SteppedLoop receivesOrder(long epoch, long index, Goal goal) {
    Order order =
        new Order(
            new OrderStamp(new dev.primacy.core.id.Epoch(epoch), 5, index),
            goal,
            Optional.of(new Incarnation(INCARNATION, facts.incarnation())));
    return take(new AgentEvent.OrderReceived(order));
  }

  SteppedLoop isAskedToPromise(RecoveryGeneration generation) {
    return take(new AgentEvent.OrderReceived(Order.forGenerationPromise(generation)));
  }

  /** The generation that the last report promises. */
  RecoveryGeneration reportedGeneration() {
    return reportedGeneration;
  }

  SteppedLoop serverEnds() {
    finds(new ObservedServer.Down(false));
    return take(new AgentEvent.ServerChanged());
  }

  SteppedLoop saved() {
    return take(new AgentEvent.MemorySaved());
  }

  SteppedLoop finished(boolean done) {
    return take(new AgentEvent.EffectFinished(done));
  }

  /** Moves the clock forward, and wakes the loop whenever it asked for that. */
  SteppedLoop pass(long millis) {
    MonoTime end = now.plus(Duration.ofMillis(millis));
    while (wakeAt.filter(at -> !end.isBefore(at)).isPresent()) {
      now = wakeAt.get();
      wakeAt = Optional.empty();
      take(new AgentEvent.TimePassed());
    }
    now = end;
    return this;
  }

  /** The actions that the loop asked for since the last call. */
  List<String> diary() {
    List<String> written = List.copyOf(diary);
    diary.clear();
    return written;
  }

  /** The age of the last report, by the time that it bears. */
  long reportAgeMillis() {
    return now.millisSince(reportedAt);
  }

  /** Answers observations only when the test says so, from now on. */
  SteppedLoop looksSlowly() {
    slow = true;
    return this;
  }

  SteppedLoop looked() {
    slow = false;
    return answerLooks();
  }

  private SteppedLoop take(AgentEvent event) {
    loop.handle(event, now).forEach(this::write);
    return slow ? this : answerLooks();
  }

  private SteppedLoop answerLooks() {
    while (!looks.isEmpty()) {
      loop.handle(looks.remove(), now).forEach(this::write);
    }
    return this;
  }

  private void write(AgentAction action) {
    switch (action) {
      case AgentAction.Observe _ -> {
        diary.add("looks");
        looks.add(new AgentEvent.ObservationFinished(facts));
      }
      case AgentAction.Save(var memory) -> diary.add("saves epoch " + memory.accepted().epoch());
      case AgentAction.Perform(var effect) ->
          diary.add("does " + effect.getClass().getSimpleName());
      case AgentAction.CancelEffect _ -> diary.add("gives up");
      case AgentAction.Publish(var report) -> {
        reportedAt = report.asked();
        reportedGeneration = report.memory().accepted().generation();
        diary.add("says " + report.promisedEpoch() + " " + word(report.server()));
      }
      case AgentAction.AskNodes _ -> diary.add("asks the nodes");
      case AgentAction.KeepLease(var lease) -> diary.add(lease.isPresent() ? "leased" : "unleased");
      case AgentAction.WakeAt(var time) -> wakeAt = Optional.of(time);
    }
  }

  private static String word(ObservedServer server) {
    return server instanceof ObservedServer.Standby s && s.isDetached()
        ? "detached"
        : server.getClass().getSimpleName();
  }
}
