package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.VolumeSample;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * A simulated agent's connection to one manager. While it exists, it delivers messages in order and
 * without loss.
 *
 * <p>If the network is cut, the connection breaks after a while, loses the messages under way, and
 * is opened again later.
 */
final class SimulatedAgentConnection {

  private final World world;
  private final SimulatedAgent agent;
  private final long incarnation;
  private final SimulatedManager manager;
  private final Deque<Runnable> up = new ArrayDeque<>();
  private final Deque<Runnable> down = new ArrayDeque<>();

  // A manager that reconnects receives the latest report at once.
  private Optional<AgentReport> latest = Optional.empty();
  private boolean stands;
  private long managerIncarnation;
  private long opened;
  private long openedAt;
  private long cutSince = -1;
  private long lastUp;
  private long lastDown;

  SimulatedAgentConnection(
      World world, SimulatedAgent agent, long incarnation, SimulatedManager manager) {
    this.world = world;
    this.agent = agent;
    this.incarnation = incarnation;
    this.manager = manager;
  }

  /** Opens and checks the connection regularly, as long as its agent's process lives. */
  void keep() {
    if (!agent.isIncarnation(incarnation)) {
      end();
      return;
    }
    boolean open = world.network().isOpenBothWays(agent.node().name(), manager.name());
    if (!stands && open && manager.runs()) {
      open();
    } else if (stands && !manager.isIncarnation(managerIncarnation)) {
      stands = false;
    } else if (stands) {
      watch(open);
    }
    long next = world.scenario().heartbeat();
    world.clock().after(world.random().between(next / 4, next), this::keep);
  }

  /**
   * Time since which the connection carries messages; far in the future while it is closed or the
   * network is cut.
   */
  long standsSince() {
    return stands
        ? Math.max(openedAt, world.network().openSince(agent.node().name(), manager.name()))
        : Long.MAX_VALUE;
  }

  private void open() {
    stands = true;
    openedAt = world.clock().micros();
    managerIncarnation = manager.incarnation();
    opened++;
    up.clear();
    down.clear();
    carryUp(() -> manager.arrive(new ControllerInput.Connection(agent.node(), true, false)));
    latest.ifPresent(this::carry);
  }

  private void watch(boolean open) {
    boolean lost = world.random().chance(world.scenario().loss());
    long now = world.clock().micros();
    cutSince = open ? -1 : cutSince < 0 ? now : cutSince;
    if (lost || (cutSince >= 0 && now - cutSince > world.scenario().keepAlive())) {
      end();
    }
  }

  /** Ends the connection. Each end notices it in its own time. */
  void end() {
    if (!stands) {
      return;
    }
    stands = false;
    cutSince = -1;
    long of = managerIncarnation;
    world
        .clock()
        .after(
            world.network().latency(),
            () -> {
              if (manager.isIncarnation(of)) {
                manager.arrive(new ControllerInput.Connection(agent.node(), false, false));
              }
            });
  }

  void report(AgentReport report) {
    latest = Optional.of(report);
    if (stands) {
      carry(report);
    }
  }

  void reportVolumes(List<VolumeSample> slow) {
    if (stands) {
      carryUp(() -> manager.arrive(new ControllerInput.VolumesReported(agent.node(), slow)));
    }
  }

  private void carry(AgentReport report) {
    carryUp(() -> {
      manager.arrive(new ControllerInput.Reported(report));
      if (world.raft().knowsLeader(manager)) {
        ClusterState known = manager.controller().state();
        OrderStamp obeyed = report.memory().accepted();
        boolean isCurrent =
            !known.generation().isBefore(obeyed.generation()) && known.revision() >= obeyed.index();
        down.add(() -> {
          agent.managerHeard(incarnation, known);
          if (isCurrent) {
            agent.learnNodes(known, incarnation);
            agent.learnPrimary(known, incarnation);
          }
        });
        pumpDown();
      }
    });
  }

  void order(Order order) {
    if (stands && agent.isIncarnation(incarnation)) {
      down.add(() -> agent.receive(order, incarnation));
      pumpDown();
    }
  }

  private void carryUp(Runnable message) {
    up.add(message);
    pumpUp();
  }

  private void pumpUp() {
    lastUp = pump(up, agent.node().name(), manager.name(), lastUp, this::pumpUp);
  }

  private void pumpDown() {
    lastDown = pump(down, manager.name(), agent.node().name(), lastDown, this::pumpDown);
  }

  private long pump(Deque<Runnable> queue, String from, String to, long last, Runnable again) {
    long of = opened;
    long at = last;
    if (!world.network().isOpen(from, to)) {
      world.clock().after(world.scenario().heartbeat() / 4, () -> ifStands(of, again));
      return at;
    }
    while (!queue.isEmpty()) {
      Runnable message = queue.remove();
      at = Math.max(world.clock().micros() + world.network().latency(), at + 1);
      world.clock().after(at - world.clock().micros(), () -> ifStands(of, message));
    }
    return at;
  }

  private void ifStands(long of, Runnable action) {
    if (stands && opened == of && manager.isIncarnation(managerIncarnation)) {
      action.run();
    }
  }
}
