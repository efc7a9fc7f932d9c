package dev.primacy.agent.local;

import static dev.primacy.core.upkeep.ChangeKind.PAUSE;
import static dev.primacy.core.upkeep.ChangeKind.REPLICATION;
import static dev.primacy.core.upkeep.ChangeKind.ROLE;
import static dev.primacy.core.upkeep.ChangeKind.SETTINGS;
import static dev.primacy.core.upkeep.ChangeKind.UNLOGGED_TABLES;

import dev.primacy.agent.server.lifecycle.IncompleteWalRecordRemover;
import dev.primacy.agent.server.lifecycle.ReplayUnblocker;
import dev.primacy.agent.server.lifecycle.ServerStopper;
import dev.primacy.agent.server.lifecycle.ShutdownSupervisor;
import dev.primacy.agent.server.lifecycle.SourceArchive;
import dev.primacy.agent.server.lifecycle.UpstreamLogin;
import dev.primacy.agent.server.settings.DurabilityRuleLoader;
import dev.primacy.agent.server.settings.OwnedSettingsWatch;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.order.Goal;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.ApplyDelay;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ServerState;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * The step after an observation: repairs what the controller gives no order for, and starts the
 * background work that is due. It asks for the same changes in a pause, and the gate refuses them.
 */
final class ServerUpkeep {
  private final ServerParts parts;
  private final LocalInstance instance;
  private final ChangeGate gate;
  private final OwnedSettingsWatch settings;
  private final ReplayUnblocker replayUnblocker;
  private final UpstreamLogin login;
  private final PausedStandbySignal standbySignal;
  private Optional<ShutdownSupervisor> shutdown = Optional.empty();

  ServerUpkeep(ServerParts parts, ReplayUnblocker replayUnblocker) {
    this.parts = parts;
    this.instance = parts.instance;
    this.gate = instance.gate();
    this.settings = new OwnedSettingsWatch(instance, parts.observations, parts.reverted);
    this.replayUnblocker = replayUnblocker;
    this.login = new UpstreamLogin(instance.config());
    this.standbySignal = new PausedStandbySignal(instance.directory());
  }

  /** Returns the facts with what it has found. The caller has held the lock since it read them. */
  LocalFacts run(LocalFacts seen, Goal goal) {
    LocalFacts facts = seen;
    // Nothing is repaired in the middle of an effect, or in data that are not this node's.
    if (!instance.lock().isEffectWaiting() && facts.token().isPresent()) {
      facts = superviseShutdown(repair(facts, goal));
      parts.backlog.startRoundIfDue(facts);
      parts.timelines.checkIfDue(facts);
    }
    if (facts.server() instanceof ObservedServer.Standby || facts.incarnation() == 0) {
      parts.catalog.clearFindings();
    }
    parts.tls.checkIfDue(facts.server());
    return parts.logicalSlots.observe(facts);
  }

  /**
   * Does only what commits wait for in an adoption. A standby gets its settings when it is
   * detached.
   */
  LocalFacts runUrgentSteps(LocalFacts facts) {
    try {
      if (facts.server() instanceof ObservedServer.Standby standby) {
        gate.run(REPLICATION, () -> replayUnblocker.unblockIfNeeded(standby));
      } else {
        gate.run(SETTINGS, () -> settings.revertChanges(facts.server()));
      }
      maintainSlots(facts);
      return facts;
    } catch (IOException | SQLException e) {
      return facts.withTrouble("cannot check the adopted server: " + e.getMessage());
    }
  }

  private LocalFacts repair(LocalFacts facts, Goal goal) {
    try {
      if (goal instanceof Goal.Paused paused) {
        gate.run(PAUSE, () -> standbySignal.removeOnce(paused, facts.server()));
        gate.run(PAUSE, () -> new ApplyDelay(instance).setSuspended(false));
      }
      gate.run(ROLE, standbySignal::restore);
      Optional<String> found = Optional.empty();
      switch (facts.server()) {
        case ObservedServer.Down _ -> gate.run(SETTINGS, settings::ensureStandbyStart);
        case ObservedServer.Standby _ when parts.findClosedStandbyWalEnd().isPresent() -> {}
        case ObservedServer.Standby standby -> found = repairStandby(facts, standby, goal);
        case ObservedServer.Primary primary -> found = repairPrimary(facts, primary);
        case ObservedServer.Absent _ -> gate.run(ROLE, this::stopVoidServer);
        case ObservedServer.Unresponsive _, ObservedServer.Unusable _ -> {}
      }
      maintainSlots(facts);
      gate.run(UNLOGGED_TABLES, () -> parts.unlogged.cleanUpIfDue(facts.server()));
      return facts.trouble().isPresent() ? facts : found.map(facts::withTrouble).orElse(facts);
    } catch (IOException | SQLException e) {
      return facts.withTrouble(
          "cannot check or restore the PostgreSQL settings that Primacy needs: " + e.getMessage());
    }
  }

  private Optional<String> repairStandby(
      LocalFacts facts, ObservedServer.Standby standby, Goal goal)
      throws IOException, SQLException {
    // A rewind brings the data up to date anyway.
    boolean catchesUp =
        goal.suspendsApplyDelay()
            || (goal instanceof Goal.Rebuild && replayUnblocker.acknowledges());
    parts.cloneSlots.releaseIfDue(standby.end().lsn(), gate);
    if ((goal instanceof Goal.BeStandby || goal.followsOtherSite()) && standby.receiving()) {
      parts.rebuilder.deleteRemainsIfDue();
    }
    gate.run(SETTINGS, () -> settings.revertChanges(standby));
    gate.run(SETTINGS, () -> new ApplyDelay(instance).setSuspended(standby.delayed() && catchesUp));
    gate.run(REPLICATION, () -> replayUnblocker.unblockIfNeeded(standby));
    gate.run(SETTINGS, parts.ipAddress::refreshIfDue);
    if (goal instanceof Goal.FollowSource && standby.upstream().isPresent()) {
      gate.run(SETTINGS, () -> new SourceArchive(instance).refresh(standby.upstream().get()));
    } else if (standby.isDetached()
        && !standby.settled()
        && instance.config().source().isConfigured()) {
      gate.run(REPLICATION, new SourceArchive(instance)::terminateCommand);
    }
    gate.run(REPLICATION, () -> new IncompleteWalRecordRemover(instance).removeIfNeeded(standby));
    Optional<String> refusal =
        gate.call(
                SETTINGS,
                () -> login.testIfDue(standby.upstream().filter(upstream -> !upstream.isSource())))
            .orElse(Optional.empty());
    loadOrReviewHostSettings(facts);
    return refusal;
  }

  private Optional<String> repairPrimary(LocalFacts facts, ObservedServer.Primary primary)
      throws IOException, SQLException {
    parts.cloneSlots.releaseIfDue(primary.flushed(), gate);
    gate.run(SETTINGS, () -> settings.revertChanges(primary));
    gate.run(SETTINGS, () -> new ApplyDelay(instance).setSuspended(false));
    for (ServerState.Sender stale : parts.collector.mayCountTwice()) {
      gate.run(
          REPLICATION,
          () -> DurabilityRuleLoader.terminateWalsender(instance.session(), stale.pid()));
    }
    Optional<String> found = parts.catalog.checkIfDue(parts.observations.incarnation());
    loadOrReviewHostSettings(facts);
    return found;
  }

  private void loadOrReviewHostSettings(LocalFacts facts) throws IOException, SQLException {
    if (!gate.run(SETTINGS, () -> parts.hostSettings.reconcile(facts))) {
      parts.hostSettings.reviewIfDue(facts);
    }
  }

  private void maintainSlots(LocalFacts facts) throws IOException, SQLException {
    if (parts.findClosedStandbyWalEnd().isEmpty()) {
      parts.slots.startRoundIfDue(facts);
    }
  }

  /** Notices a shutdown, helps it to its end, and reports it until the next start. */
  private LocalFacts superviseShutdown(LocalFacts facts) {
    try {
      return gate.call(ROLE, () -> advanceShutdown(facts)).orElse(facts);
    } catch (IOException | SQLException e) {
      return facts.withTrouble("cannot read postmaster.pid: " + e.getMessage());
    }
  }

  private LocalFacts advanceShutdown(LocalFacts facts) throws IOException {
    long incarnation = facts.incarnation();
    if (incarnation != 0 && shutdown.filter(s -> s.incarnation() == incarnation).isEmpty()) {
      boolean asked = parts.askedToStop == incarnation; // a frozen postmaster would not say so
      shutdown =
          instance
              .recentPostmaster()
              .filter(p -> asked || p.status().equals("stopping"))
              .map(p ->
                  new ShutdownSupervisor(
                      instance,
                      p,
                      asked,
                      parts.collector.listLostWalsenderPids(),
                      parts.logicalSlots.listResumableSenders(incarnation)));
    }
    return shutdown.map(s -> s.advance(facts)).orElse(facts);
  }

  /** Stops a server whose data no longer count. No order would, because it is reported absent. */
  private void stopVoidServer() throws IOException, SQLException {
    if (!instance.hasEnded()) {
      EffectOutcome _ =
          new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
    }
  }
}
