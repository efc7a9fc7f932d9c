package dev.primacy.simulation.postgres;

import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.shutdown.ShutdownPlan;
import dev.primacy.core.reconciliation.shutdown.ShutdownProgress;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.Optional;

/**
 * Notices a shutdown of a simulated server, and carries out the steps of the {@link ShutdownPlan}.
 */
final class SimulatedShutdownSupervisor implements Resource<ShutdownPlan.Facts, ShutdownPlan.Step> {

  private final SimulatedHost host;
  private Optional<ShutdownProgress> progress = Optional.empty();
  private long askedToStop;
  // The agent observes no walsender during a drain, so it remembers what it saw before.
  private Optional<List<Integer>> lostBeforeDrain = Optional.empty();

  SimulatedShutdownSupervisor(SimulatedHost host) {
    this.host = host;
  }

  void requestFastShutdown() {
    host.running().filter(i -> !i.isRecovering()).ifPresent(SimulatedInstance::beginToStop);
    findShutdown()
        .ifPresent(shutdown -> {
          askedToStop = host.starts();
          shutdown.makeFast();
        });
  }

  void onDrainBegun(SimulatedInstance primary) {
    lostBeforeDrain = Optional.of(listLostWalsenders(primary));
  }

  private static List<Integer> listLostWalsenders(SimulatedInstance server) {
    return server.links().stream()
        .filter(l -> l.isSilent() && !l.isSynchronous())
        .map(SimulatedReplicationConnection::pid)
        .toList();
  }

  /** Adds a shutdown to the facts, until the next start. */
  LocalFacts addShutdown(LocalFacts facts, MonoTime now) {
    progress = progress.filter(last -> last.belongsTo(facts));
    lostBeforeDrain = lostBeforeDrain.filter(_ -> host.isStopping());
    SimulatedInstance server = host.instance();
    if (progress.isEmpty() && facts.incarnation() != 0 && server != null && server.isStopping()) {
      List<Integer> gone = lostBeforeDrain.orElseGet(() -> listLostWalsenders(server));
      progress =
          Optional.of(
              new ShutdownProgress(
                  facts.incarnation(),
                  askedToStop == facts.incarnation(),
                  c -> gone.contains(c.pid()),
                  now));
    }
    return progress.map(shutdown -> shutdown.addTo(facts)).orElse(facts);
  }

  @Override
  public ShutdownPlan.Facts read(Turn turn) {
    return progress.orElseThrow().measure(findShutdown().orElseThrow().readWait(), turn.now());
  }

  @Override
  public void apply(ShutdownPlan.Step step) {
    host.trace().say(() -> "%s helps its shutdown: %s".formatted(host, step));
    Optional<String> _ = progress.orElseThrow().recordStep(step);
    if (step.action() == ShutdownPlan.Action.STOP_IMMEDIATELY) {
      progress.orElseThrow().setFailed(host.survivesSignals());
    }
    if (!host.survivesSignals()) {
      switch (step.action()) {
        case MAKE_FAST -> findShutdown().orElseThrow().makeFast();
        case TERMINATE -> step.processes().forEach(findShutdown().orElseThrow()::terminate);
        case RESUME -> host.thaw();
        case STOP_IMMEDIATELY -> host.killServer();
      }
    }
  }

  private Optional<SimulatedShutdown> findShutdown() {
    return Optional.ofNullable(host.instance()).flatMap(SimulatedInstance::shutdown);
  }
}
