package dev.primacy.agent.server;

import dev.primacy.agent.lifecycle.ServerLogRotation;
import dev.primacy.agent.lifecycle.UpstreamLogin;
import dev.primacy.agent.lifecycle.Promoting;
import dev.primacy.agent.lifecycle.InterruptedPromotion;
import dev.primacy.agent.settings.WalRetention;
import dev.primacy.agent.copy.CloneSlots;
import dev.primacy.agent.lifecycle.ClosedStandbyPromotion;
import dev.primacy.agent.settings.ChangedBack;
import dev.primacy.agent.settings.OwnedSettingsWatch;
import dev.primacy.agent.settings.HostSettingsWatch;
import dev.primacy.agent.lifecycle.SplitRecord;
import dev.primacy.agent.rebuild.Rebuilding;
import dev.primacy.agent.lifecycle.BlockedReplay;
import dev.primacy.agent.lifecycle.HangingShutdown;
import dev.primacy.agent.settings.CatalogWatch;
import dev.primacy.agent.settings.DurabilityRuleLoading;
import dev.primacy.agent.lifecycle.Attaching;
import dev.primacy.agent.lifecycle.ServerLogExcerpt;
import dev.primacy.agent.lifecycle.Bootstrapping;
import dev.primacy.agent.lifecycle.UpstreamIpAddress;
import dev.primacy.agent.lifecycle.Starting;
import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.node.LocalEffect;
import dev.primacy.core.node.LocalEffect.Attach;
import dev.primacy.core.node.LocalEffect.Checkpoint;
import dev.primacy.core.node.LocalEffect.Clone;
import dev.primacy.core.node.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.node.LocalEffect.Detach;
import dev.primacy.core.node.LocalEffect.LoadRule;
import dev.primacy.core.node.LocalEffect.Promote;
import dev.primacy.core.node.LocalEffect.Rewind;
import dev.primacy.core.node.LocalEffect.StartDetached;
import dev.primacy.core.node.LocalEffect.Stop;
import dev.primacy.core.node.LocalEffect.StopCleanly;
import dev.primacy.core.node.LocalEffect.WriteMarker;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.LocalServer;
import dev.primacy.core.node.LongRunningEffects;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.fencing.Detaching;
import dev.primacy.agent.lifecycle.Stopping;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.LocalFactsCollector;
import dev.primacy.monitor.WalEnd;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.session.Checkpoints;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.ServerStateLock;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link LocalServer} for the real PostgreSQL server of this host. The server keeps running
 * when the agent restarts, and the new agent takes it over with its first observation.
 *
 * <p>One thread observes the server and acts on it. During a long effect, another may observe.
 */
public final class LocalPostgres implements LocalServer, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LocalPostgres.class);

  private final LocalServerSettings config;
  private final LocalInstance instance;
  private final IncarnationObservations notes = new IncarnationObservations();
  private final EpochMarkerTable marker;
  private final Checkpoints checkpoints;
  private final LocalFactsCollector look;
  private final ChangedBack changedBack = new ChangedBack();
  private final OwnedSettingsWatch settings;

  private final WalRetention retention;
  private final BlockedReplay blockedReplay;
  private final SplitRecord splitRecord;
  private final HostSettingsWatch hostSettings;
  private final CatalogWatch catalog;
  private final UpstreamLogin login;
  private final UpstreamIpAddress ipAddress;
  private final ServerLogRotation log;
  private final CloneSlots cloneSlots;
  private final Rebuilding rebuilding;
  private final Promoting promoting;
  private Optional<HangingShutdown> shutdown = Optional.empty();
  private volatile long askedToStop; // an incarnation
  private volatile Optional<Copying> copying = Optional.empty();
  private volatile ServerDetails details = ServerDetails.getDefaultInstance();
  private volatile Optional<String> trouble = Optional.empty();

  /**
   * Opens access to the server, without starting or changing anything.
   *
   * @param onServerEnd called within milliseconds after the end of the postmaster that the last
   *     observation found, from a separate thread
   * @param acknowledges whether the node may be a synchronous standby
   * @param committed receives the duration of each probe commit on a primary, from a separate
   *     thread
   */
  public LocalPostgres(
      LocalServerSettings config,
      Runnable onServerEnd,
      boolean acknowledges,
      Consumer<Duration> committed) {
    this(config, onServerEnd, acknowledges, committed, new HostNames());
  }

  public LocalPostgres(
      LocalServerSettings config,
      Runnable onServerEnd,
      boolean acknowledges,
      Consumer<Duration> committed,
      HostNames names) {
    this.config = config;
    this.instance = new LocalInstance(config);
    this.marker = new EpochMarkerTable(instance);
    this.cloneSlots = new CloneSlots(config);
    this.rebuilding =
        new Rebuilding(instance, notes, cloneSlots, done -> copying = Optional.of(done));
    this.promoting = new Promoting(instance);
    this.checkpoints = new Checkpoints(config);
    this.settings = new OwnedSettingsWatch(instance, notes, changedBack);
    this.hostSettings = new HostSettingsWatch(instance, changedBack);
    this.catalog = new CatalogWatch(config, marker);
    this.retention = new WalRetention(instance);
    this.blockedReplay = new BlockedReplay(instance, acknowledges);
    this.splitRecord = new SplitRecord(instance);
    this.login = new UpstreamLogin(config);
    this.ipAddress = new UpstreamIpAddress(instance, names);
    this.log = new ServerLogRotation(config.serverLog());
    this.look =
        new LocalFactsCollector(instance, notes, marker, checkpoints, onServerEnd, committed);
  }

  @Override
  public LocalFacts look() {
    ServerStateLock turn = instance.turn();
    turn.lock();
    try {
      instance.beginLook(turn.isEffectWaiting());
      Optional<String> failure = trouble;
      LocalFacts seen = look.now();
      LocalFacts facts = rebuilding.tell(failure.map(seen::withTrouble).orElse(seen));
      if (!turn.isEffectWaiting() && facts.token().isPresent()) {
        facts = withShutdown(kept(facts));
      }
      ServerDetails.Builder found = look.details().toBuilder();
      copying.ifPresent(found::setCopying);
      details = found.addAllFindings(hostSettings.findings(facts)).build();
      return hostSettings.withLimits(facts);
    } finally {
      instance.endLook();
      turn.unlock();
    }
  }

  /** Returns what the last observation has found only for operators. May be called from any thread. */
  public ServerDetails details() {
    return details;
  }

  /**
   * Restores the settings that protect commits, and reports other changes. Called only when no
   * effect is in progress and the data belong to this node.
   */
  private LocalFacts kept(LocalFacts facts) {
    try {
      log.keepOn();
      Optional<String> found = Optional.empty();
      switch (facts.server()) {
        case ObservedServer.Down _ -> settings.keepDown();
        case ObservedServer.Standby _ when closedEnd().isPresent() -> {}
        case ObservedServer.Standby standby -> {
          cloneSlots.keepOn(standby.end().lsn());
          settings.keep(standby);
          retention.end();
          blockedReplay.keepOn(standby);
          ipAddress.keepOn();
          splitRecord.keepOn(standby);
          found = login.keepOn(standby.upstream());
          hostSettings.keep(facts);
        }
        case ObservedServer.Primary primary -> {
          cloneSlots.keepOn(primary.flushed());
          settings.keep(primary);
          retention.keepOn(primary);
          for (ServerState.Sender stale : look.mayCountTwice()) {
            DurabilityRuleLoading.end(instance.session(), stale.pid());
          }
          found = catalog.keepOn(notes.life());
          hostSettings.keep(facts);
        }
        case ObservedServer.Unresponsive _ -> {}
        case ObservedServer.Absent _ -> stopVoidServer();
        case ObservedServer.Unusable _ -> {}
      }
      return facts.trouble().isPresent() ? facts : found.map(facts::withTrouble).orElse(facts);
    } catch (IOException | SQLException e) {
      return facts.withTrouble(
          "cannot restore the PostgreSQL settings that Primacy needs: " + e.getMessage());
    }
  }

  /** Notices a shutdown, helps it to its end, and reports it until the next start. */
  private LocalFacts withShutdown(LocalFacts facts) {
    long life = facts.incarnation();
    if (life != 0 && shutdown.filter(s -> s.incarnation() == life).isEmpty()) {
      boolean asked = askedToStop == life; // a frozen postmaster would not say so
      try {
        shutdown =
            instance
                .recentPostmaster()
                .filter(p -> asked || p.status().equals("stopping"))
                .map(p -> new HangingShutdown(instance, p, asked, look.goneStandbys()));
      } catch (IOException e) {
        return facts.withTrouble("cannot read postmaster.pid: " + e.getMessage());
      }
    }
    return shutdown.map(s -> s.keepOn(facts)).orElse(facts);
  }

  /** Stops a server whose data no longer count. No order would, because it is reported absent. */
  private void stopVoidServer() throws IOException, SQLException {
    if (!instance.hasEnded()) {
      EffectOutcome _ = new Stopping(instance).run(Deadline.in(config.times().effect()));
    }
  }

  /**
   * Takes over the parameters and client rules of a changed configuration. The next observation brings
   * them to the running server, without a restart. May be called from any thread.
   */
  public void reconfigure(LocalServerSettings changed) {
    hostSettings.refuse(Optional.empty());
    instance.reconfigure(changed);
  }

  /** Takes over a changed tag {@code acknowledge}. May be called from any thread. */
  public void mayAcknowledge(boolean may) {
    blockedReplay.mayAcknowledge(may);
  }

  /**
   * Reports from now on that a changed configuration was refused, and why. May be called from any
   * thread.
   */
  public void refuseConfiguration(String problem) {
    hostSettings.refuse(Optional.of(problem));
  }

  @Override
  public void giveUp() {
    instance.turn().giveUp();
  }

  /**
   * Requests an immediate stop, whatever else is in progress, and returns without waiting. A later
   * {@link Stop} completes it. May be called from any thread.
   */
  public void quit() {
    new Stopping(instance).quit();
  }

  /**
   * Begins a clean end of the server, if it still is the given incarnation. Returns whether it has.
   * May be called from any thread.
   */
  public boolean endCleanly(long incarnation) {
    boolean begun = new Stopping(instance).endCleanly(incarnation);
    if (begun) {
      askedToStop = incarnation;
    }
    return begun;
  }

  @Override
  public boolean perform(LocalEffect effect) {
    instance.turn().begin();
    EffectOutcome outcome = attempt(effect);
    Optional<String> before = trouble;
    trouble =
        switch (outcome) {
          case EffectOutcome.Done _ -> Optional.empty();
          case EffectOutcome.Failed failed ->
              Optional.of(EffectFailureMessage.failure(effect, failed.reason()));
        };
    if (!trouble.equals(before)) {
      trouble.ifPresent(words -> LOG.warn("{}", words));
    }
    return outcome instanceof EffectOutcome.Done;
  }

  private EffectOutcome attempt(LocalEffect effect) {
    Duration time = timeFor(effect);
    Deadline deadline =
        LongRunningEffects.is(effect) ? instance.turn().deadline(time) : Deadline.in(time);
    try {
      return instance.turn().effect(() -> carryOutAlone(effect, deadline));
    } catch (IOException | SQLException e) {
      return EffectOutcome.failed(String.valueOf(e.getMessage()));
    } finally {
      copying = Optional.empty();
    }
  }

  private Duration timeFor(LocalEffect effect) {
    return switch (effect) {
      case CreateDatabaseCluster _ -> config.times().bootstrap();
      case Promote _, StartDetached _ -> config.times().patience();
      case Clone _, Rewind _ -> config.times().copy();
      case Stop _, StopCleanly _, Checkpoint _, Detach _, Attach _, LoadRule _, WriteMarker _ ->
          config.times().effect();
    };
  }

  /**
   * Returns the time limit for single answers during an effect. A copy takes hours, but its queries
   * must not, because observations wait for them.
   */
  private Duration answerFor(LocalEffect effect) {
    return effect instanceof CreateDatabaseCluster ? timeFor(effect) : config.times().effect();
  }

  private EffectOutcome carryOutAlone(LocalEffect effect, Deadline deadline)
      throws IOException, SQLException {
    instance.answerWithin(answerFor(effect));
    try {
      noticeLife();
      return carryOut(effect, deadline);
    } finally {
      instance.answerWithin(config.times().look());
      instance.endAside();
    }
  }

  private EffectOutcome carryOut(LocalEffect effect, Deadline deadline)
      throws IOException, SQLException {
    return switch (effect) {
      case CreateDatabaseCluster order ->
          new Bootstrapping(instance, notes).run(order.token(), deadline);
      case StartDetached _ -> start(deadline);
      case Stop _ -> new Stopping(instance).run(deadline);
      case StopCleanly _ -> {
        askedToStop = notes.life();
        yield new Stopping(instance).beginCleanly();
      }
      case Checkpoint order -> checkpoints.begin(order.number(), notes.life());
      case Detach _ -> new Detaching(instance, notes).run(deadline);
      case Attach order -> new Attaching(instance, ipAddress).run(order, notes, deadline);
      case Promote order -> promote(order, deadline);
      case LoadRule order -> load(order, deadline);
      case WriteMarker order -> mark(order);
      case Rewind order -> rebuilding.rewind(order, deadline);
      case Clone order -> rebuilding.clone(order, deadline);
    };
  }

  /**
   * A start whose postmaster runs has not failed: recovery may take hours, and observations show its end.
   */
  private EffectOutcome start(Deadline deadline) throws IOException, SQLException {
    EffectOutcome started = new Starting(instance, notes).detached(deadline);
    return instance.postmaster().filter(Postmaster::isStarting).isPresent()
        ? EffectOutcome.DONE
        : started;
  }

  private void noticeLife() throws IOException {
    notes.turnTo(instance.postmaster().map(Postmaster::incarnation).orElse(0L));
  }

  private EffectOutcome promote(Promote order, Deadline deadline) throws IOException, SQLException {
    if (notes.proven().filter(p -> p.number() == order.number()).isPresent()) {
      return EffectOutcome.DONE;
    }
    catalog.postpone();
    ServerLogExcerpt log = ServerLogExcerpt.begin(config);
    try {
      return new InterruptedPromotion(instance)
          .checkBeforePromotion(order.timeline(), finalEnd(), deadline)
          .then(() -> promoteNow(order, deadline));
    } catch (SQLException e) {
      return EffectOutcome.failed("PostgreSQL ended: " + log.failedRecovery().orElseThrow(() -> e));
    }
  }

  private EffectOutcome promoteNow(Promote order, Deadline deadline)
      throws IOException, SQLException {
    Optional<Position> closedEnd = closedEnd();
    if (closedEnd.isPresent()) {
      return new ClosedStandbyPromotion(instance).run(order, closedEnd.get(), deadline);
    }
    boolean waiting = promoting.state().inRecovery();
    EffectOutcome promoted = promoting.run(order, deadline);
    // If the server was a primary already, the rule that its processes use is unknown. A later
    // LoadRule proves it.
    if (waiting && promoted instanceof EffectOutcome.Done) {
      // The rule was set in recovery and read back, so each process that started since then uses
      // it.
      Lsn barrier = WalEnd.flushed(instance.directory(), promoting.state());
      notes.loaded(new IncarnationObservations.Proven(order.number(), order.rule(), barrier));
      new DurabilityRuleLoading(instance).noteProven(order.rule());
    }
    return promoted;
  }

  /** Returns the WAL end of a standby that receives no more WAL; empty if it is not known. */
  private Optional<Position> finalEnd() throws IOException, SQLException {
    if (closedEnd().isPresent()) {
      return closedEnd();
    }
    ServerState state = promoting.state();
    Optional<Lsn> end = state.inRecovery() ? notes.settledEnd(state) : Optional.empty();
    return end.isEmpty() ? Optional.empty() : WalEnd.at(instance.directory(), end.get(), state);
  }

  /** Returns the WAL end of a standby that lets nobody in; empty if the server is another one. */
  private Optional<Position> closedEnd() throws IOException {
    return instance.recentPostmaster().flatMap(notes::closedEnd);
  }

  private EffectOutcome load(LoadRule order, Deadline deadline) throws IOException, SQLException {
    // If somebody else has changed the setting, it is unknown which rule each process uses.
    String current = instance.state().settings().standbyNames();
    Optional<IncarnationObservations.Proven> known =
        notes.proven().filter(p -> p.rule().standbyNames().equals(current));
    if (known.filter(p -> p.number() == order.number()).isPresent()) {
      return EffectOutcome.DONE;
    }
    notes.loading();
    DurabilityRuleLoading.Result result =
        new DurabilityRuleLoading(instance)
            .run(order.rule(), known.map(IncarnationObservations.Proven::rule), deadline);
    if (result.outcome() instanceof EffectOutcome.Done) {
      notes.loaded(
          new IncarnationObservations.Proven(order.number(), order.rule(), result.barrier()));
    }
    return result.outcome();
  }

  private EffectOutcome mark(WriteMarker order) throws IOException, SQLException {
    if (notes.proven().isEmpty()) {
      return EffectOutcome.failed("the server has not loaded its durability rule yet");
    }
    return instance.state().inRecovery()
        ? EffectOutcome.failed("the server runs as a standby")
        : marker.begin(order, notes.life());
  }

  /** Closes the sessions and the watch. The server keeps running. */
  @Override
  public void close() {
    look.close();
    catalog.close();
    marker.close();
    checkpoints.close();
    instance.close();
  }
}
