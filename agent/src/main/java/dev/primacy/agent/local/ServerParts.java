package dev.primacy.agent.local;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.ArchiverHandover;
import dev.primacy.agent.archive.backlog.BacklogKeeper;
import dev.primacy.agent.archive.health.ArchiverWatch;
import dev.primacy.agent.archive.timeline.TimelineWatch;
import dev.primacy.agent.rebuild.StandbyRebuilder;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.logical.LogicalSlotWatch;
import dev.primacy.agent.replication.slots.SlotKeeper;
import dev.primacy.agent.server.lifecycle.UnloggedTables;
import dev.primacy.agent.server.lifecycle.UpstreamIpAddress;
import dev.primacy.agent.server.settings.CatalogReconciler;
import dev.primacy.agent.server.settings.HostSettingsWatch;
import dev.primacy.agent.server.settings.RevertedSettings;
import dev.primacy.agent.server.tls.TlsWatch;
import dev.primacy.core.wal.Position;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.LocalFactsCollector;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.Checkpoints;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The objects that observations, upkeep and effects share. A release replaces them all, because the
 * data may then be exchanged.
 */
final class ServerParts implements AutoCloseable {
  final LocalInstance instance;
  final IncarnationObservations observations = new IncarnationObservations();
  final CopyProgress copying = new CopyProgress();
  final RevertedSettings reverted = new RevertedSettings();
  final EpochMarkerTable marker;
  final Checkpoints checkpoints;
  final LocalFactsCollector collector;
  final SlotKeeper slots;
  final HostSettingsWatch hostSettings;
  final CatalogReconciler catalog;
  final TlsWatch tls;
  final ArchiverWatch archiver;
  final LogicalSlotWatch logicalSlots;
  final UpstreamIpAddress ipAddress;
  final CloneSlots cloneSlots;
  final StandbyRebuilder rebuilder;
  final UnloggedTables unlogged;
  final BacklogKeeper backlog;
  final TimelineWatch timelines;
  final ArchiverHandover handover;

  /** The incarnation of the server whose fast shutdown the agent has requested. */
  volatile long askedToStop;

  ServerParts(
      LocalInstance instance, Runnable observeSoon, Consumer<Duration> committed, HostNames names) {
    this.instance = instance;
    marker = new EpochMarkerTable(instance);
    checkpoints = new Checkpoints(instance.config(), observeSoon);
    collector =
        new LocalFactsCollector(
            instance, observations, marker, checkpoints, observeSoon, committed);
    slots = new SlotKeeper(instance, observeSoon);
    hostSettings = new HostSettingsWatch(instance, reverted);
    catalog = new CatalogReconciler(instance, marker);
    tls = new TlsWatch(instance);
    archiver = new ArchiverWatch(instance);
    logicalSlots = new LogicalSlotWatch(instance);
    ipAddress = new UpstreamIpAddress(instance, names);
    cloneSlots = new CloneSlots(instance::config);
    rebuilder =
        new StandbyRebuilder(
            instance, observations, cloneSlots, done -> copying.record(done, System.nanoTime()));
    unlogged = new UnloggedTables(instance);
    WalArchive archive = WalArchive.of(instance);
    backlog = new BacklogKeeper(instance, archive);
    timelines = new TimelineWatch(instance, archive);
    handover = new ArchiverHandover(instance, archive);
  }

  /** Returns the WAL end of a standby that lets nobody in; empty if the server is another one. */
  Optional<Position> findClosedStandbyWalEnd() throws IOException {
    return instance.recentPostmaster().flatMap(observations::findClosedStandbyWalEnd);
  }

  /** Ends all tasks and sessions. */
  @Override
  public void close() {
    tls.close();
    logicalSlots.close();
    slots.close();
    collector.close();
    catalog.close();
    marker.close();
    archiver.close();
    checkpoints.close();
    backlog.close();
    timelines.stop();
    instance.close();
  }
}
