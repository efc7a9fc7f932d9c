package dev.primacy.wire;

import dev.primacy.api.v1.CheckpointStage;
import dev.primacy.api.v1.HighWaterMark;
import dev.primacy.api.v1.Loaded;
import dev.primacy.api.v1.ReportUpdate;
import dev.primacy.api.v1.Server;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Shutdown;
import dev.primacy.api.v1.Upstream;
import dev.primacy.api.v1.Walsender;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Converts agents' reports, and the high-water marks that managers keep of them, to protobuf and
 * back.
 */
public final class ReportMapper {
  private ReportMapper() {}

  public static dev.primacy.api.v1.AgentReport write(AgentReport report, ServerDetails details) {
    return dev.primacy.api.v1.AgentReport.newBuilder()
        .setNode(report.node().name())
        .setSettings(ValueMapper.write(report.settings()))
        .setIncarnation(OrderMapper.write(report.incarnation()))
        .setMemory(AgentMemoryMapper.write(report.memory()))
        .setFacts(writeFacts(report.facts()))
        .setDetails(details)
        .setAskedNanos(report.asked().nanos())
        .build();
  }

  /**
   * Returns empty if the report has a value that this build does not know. Such a report proves
   * nothing.
   */
  public static Optional<AgentReport> read(dev.primacy.api.v1.AgentReport report) {
    try {
      Optional<AgentMemory> memory = AgentMemoryMapper.read(report.getMemory());
      Optional<LocalFacts> facts = readFacts(report.getFacts());
      if (memory.isEmpty() || facts.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(
          new AgentReport(
              new NodeId(report.getNode()),
              readSettings(report.getSettings()),
              OrderMapper.read(report.getIncarnation()),
              memory.get(),
              facts.get(),
              new MonoTime(report.getAskedNanos())));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Like {@link #read}, but takes all that an update cannot change from the report before it. */
  static Optional<AgentReport> readUpdate(AgentReport before, ReportUpdate update) {
    try {
      return readServer(update.getServer())
          .map(server ->
              new AgentReport(
                  before.node(),
                  before.settings(),
                  before.incarnation(),
                  before.memory(),
                  before.facts().withServer(server),
                  new MonoTime(update.getAskedNanos())));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Reads the settings of an agent. A priority that only a newer build knows forbids promotion. */
  private static NodeSettings readSettings(dev.primacy.api.v1.NodeSettings settings) {
    PromotionPriority priority =
        ApiEnums.PROMOTION_PRIORITY
            .find(settings.getPromotion())
            .orElse(
                settings.getPromotionValue() == 0
                    ? PromotionPriority.NEUTRAL
                    : PromotionPriority.MUST_NOT);
    requireAddress(settings.getAddress());
    requireAddress(settings.getReplicationAddress());
    return ValueMapper.read(
        settings.toBuilder().setPromotion(ApiEnums.PROMOTION_PRIORITY.write(priority)).build());
  }

  /**
   * Checks an address that becomes part of connection strings, on standbys and in applications.
   *
   * @throws IllegalArgumentException if it is none
   */
  private static void requireAddress(String text) {
    if (!text.isEmpty() && Address.parse(text).isEmpty()) {
      throw new IllegalArgumentException("not an address");
    }
  }

  private static dev.primacy.api.v1.LocalFacts writeFacts(LocalFacts facts) {
    var builder =
        dev.primacy.api.v1.LocalFacts.newBuilder()
            .setIncarnation(facts.incarnation())
            .setFsync(facts.fsync())
            .setRebuildAdvancing(facts.rebuild().advancing())
            .setServer(writeServer(facts.server()));
    facts.systemId().ifPresent(builder::setSystemId);
    facts.token().ifPresent(builder::setToken);
    facts.wal().storedTimeline().map(ValueMapper::write).ifPresent(builder::setStoredTimeline);
    builder.setArchivedTimeline(facts.wal().archivedTimeline());
    builder.setCheckpoint(
        switch (facts.stop().checkpoint()) {
          case NONE -> CheckpointStage.CHECKPOINT_STAGE_UNSPECIFIED;
          case WRITING -> CheckpointStage.CHECKPOINT_STAGE_WRITING;
          case WRITTEN -> CheckpointStage.CHECKPOINT_STAGE_WRITTEN;
        });
    facts.wal().noCommitAfter().map(Lsn::value).ifPresent(builder::setNoCommitAfter);
    facts.stop().drainedWalEnd().map(ValueMapper::write).ifPresent(builder::setDrainedWalEnd);
    facts
        .trouble()
        .ifPresent(trouble ->
            builder
                .getTroubleBuilder()
                .setKind(ApiEnums.TROUBLE_KIND.write(trouble.kind()))
                .setMessage(trouble.message()));
    if (!facts.condition().equals(HostCondition.UNKNOWN)) {
      builder.setCondition(FitnessMapper.write(facts.condition()));
    }
    facts.source().map(SiteMapper::write).ifPresent(builder::setSource);
    facts.watchdog().map(Duration::toMillis).ifPresent(builder::setWatchdogMillis);
    facts
        .stop()
        .shutdown()
        .ifPresent(s ->
            builder
                .getShutdownBuilder()
                .setUnderWay(s.underWay())
                .setSeconds(s.seconds())
                .setPlanned(s.planned())
                .setByLease(s.byLease())
                .setHeldUpBy(s.heldUpBy())
                .setCrashCause(s.crashCause()));
    return builder
        .putAllLimits(facts.limits().values())
        .setLimitTooLow(facts.limits().tooLow())
        .addAllFailoverSlots(facts.failoverSlots())
        .addAllRefusedServers(facts.refusedServers())
        .build();
  }

  private static Optional<LocalFacts> readFacts(dev.primacy.api.v1.LocalFacts facts) {
    return readServer(facts.getServer())
        .map(server ->
            new LocalFacts(
                facts.hasSystemId() ? OptionalLong.of(facts.getSystemId()) : OptionalLong.empty(),
                facts.hasToken() ? OptionalLong.of(facts.getToken()) : OptionalLong.empty(),
                facts.getIncarnation(),
                facts.getFsync(),
                server,
                facts.hasTrouble()
                    ? Optional.of(readTrouble(facts.getTrouble()))
                    : Optional.empty(),
                new LocalFacts.Limits(new TreeMap<>(facts.getLimitsMap()), facts.getLimitTooLow()),
                new LocalFacts.RebuildStatus(false, false, facts.getRebuildAdvancing()),
                readStopProgress(facts),
                readWalFindings(facts),
                facts.getFailoverSlotsList(),
                facts.getRefusedServersList(),
                facts.hasWatchdogMillis()
                    ? Optional.of(Duration.ofMillis(facts.getWatchdogMillis()))
                    : Optional.empty(),
                facts.hasSource()
                    ? Optional.of(SiteMapper.read(facts.getSource()))
                    : Optional.empty(),
                FitnessMapper.read(facts.getCondition())));
  }

  private static LocalFacts.StopProgress readStopProgress(dev.primacy.api.v1.LocalFacts facts) {
    return new LocalFacts.StopProgress(
        facts.hasShutdown() ? Optional.of(readShutdown(facts.getShutdown())) : Optional.empty(),
        switch (facts.getCheckpoint()) {
          case CHECKPOINT_STAGE_WRITING -> LocalFacts.CheckpointStage.WRITING;
          case CHECKPOINT_STAGE_WRITTEN -> LocalFacts.CheckpointStage.WRITTEN;
          case CHECKPOINT_STAGE_UNSPECIFIED, UNRECOGNIZED -> LocalFacts.CheckpointStage.NONE;
        },
        facts.hasDrainedWalEnd()
            ? Optional.of(ValueMapper.read(facts.getDrainedWalEnd()))
            : Optional.empty());
  }

  private static LocalFacts.WalFindings readWalFindings(dev.primacy.api.v1.LocalFacts facts) {
    return new LocalFacts.WalFindings(
        facts.hasStoredTimeline()
            ? Optional.of(ValueMapper.read(facts.getStoredTimeline()))
            : Optional.empty(),
        facts.getArchivedTimeline(),
        facts.hasNoCommitAfter()
            ? Optional.of(new Lsn(facts.getNoCommitAfter()))
            : Optional.empty());
  }

  private static Trouble readTrouble(dev.primacy.api.v1.Trouble trouble) {
    return new Trouble(
        ApiEnums.TROUBLE_KIND.find(trouble.getKind()).orElse(Trouble.Kind.UNKNOWN),
        trouble.getMessage());
  }

  private static LocalFacts.Shutdown readShutdown(Shutdown shutdown) {
    return new LocalFacts.Shutdown(
        shutdown.getUnderWay(),
        shutdown.getSeconds(),
        shutdown.getHeldUpBy(),
        shutdown.getPlanned(),
        shutdown.getCrashCause(),
        shutdown.getByLease());
  }

  private static Server writeServer(ObservedServer server) {
    var builder = Server.newBuilder();
    switch (server) {
      case ObservedServer.Absent _ -> builder.setAbsent(Server.Absent.newBuilder());
      case ObservedServer.Unusable(String reason) ->
          builder.setUnusable(Server.Unusable.newBuilder().setReason(reason));
      case ObservedServer.Down(boolean attached, var end) -> {
        var down = Server.Down.newBuilder().setAttached(attached);
        end.map(ValueMapper::write).ifPresent(down::setEnd);
        builder.setDown(down);
      }
      case ObservedServer.Unresponsive(String reason, var following) -> {
        var unresponsive = Server.Unresponsive.newBuilder().setReason(reason);
        following.map(ReportMapper::writeUpstream).ifPresent(unresponsive::setFollowing);
        builder.setUnresponsive(unresponsive);
      }
      case ObservedServer.Standby standby -> builder.setStandby(writeStandby(standby));
      case ObservedServer.Primary primary -> builder.setPrimary(writePrimary(primary));
    }
    return builder.build();
  }

  private static Optional<ObservedServer> readServer(Server server) {
    return switch (server.getKindCase()) {
      case ABSENT -> Optional.of(new ObservedServer.Absent());
      case UNUSABLE -> Optional.of(new ObservedServer.Unusable(server.getUnusable().getReason()));
      case DOWN ->
          Optional.of(
              new ObservedServer.Down(
                  server.getDown().getAttached(),
                  server.getDown().hasEnd()
                      ? Optional.of(ValueMapper.read(server.getDown().getEnd()))
                      : Optional.empty()));
      case UNRESPONSIVE ->
          Optional.of(
              new ObservedServer.Unresponsive(
                  server.getUnresponsive().getReason(),
                  server.getUnresponsive().hasFollowing()
                      ? Optional.of(readUpstream(server.getUnresponsive().getFollowing()))
                      : Optional.empty()));
      case STANDBY -> Optional.of(readStandby(server.getStandby()));
      case PRIMARY -> Optional.of(readPrimary(server.getPrimary()));
      case KIND_NOT_SET -> Optional.empty();
    };
  }

  private static Upstream writeUpstream(ObservedServer.Upstream upstream) {
    var builder =
        Upstream.newBuilder()
            .setAddress(upstream.address())
            .setApplicationName(upstream.applicationName());
    upstream.primary().ifPresent(builder::setPrimary);
    return builder.build();
  }

  private static ObservedServer.Upstream readUpstream(Upstream upstream) {
    return new ObservedServer.Upstream(
        upstream.getAddress(),
        upstream.getApplicationName(),
        upstream.hasPrimary() ? Optional.of(upstream.getPrimary()) : Optional.empty());
  }

  private static Server.Standby writeStandby(ObservedServer.Standby standby) {
    var builder =
        Server.Standby.newBuilder()
            .setEnd(ValueMapper.write(standby.end()))
            .setLineage(ValueMapper.write(standby.lineage()))
            .setSettled(standby.settled())
            .setReceiving(standby.receiving())
            .setReplayed(standby.replayed().value())
            .setMarker(standby.marker().number())
            .setLacksWal(standby.lacksWal())
            .setDelayed(standby.delayed());
    standby.upstream().map(ReportMapper::writeUpstream).ifPresent(builder::setUpstream);
    standby.heardMillisAgo().ifPresent(builder::setHeardMillisAgo);
    return builder.build();
  }

  private static ObservedServer readStandby(Server.Standby standby) {
    return new ObservedServer.Standby(
        ValueMapper.read(standby.getEnd()),
        ValueMapper.read(standby.getLineage()),
        standby.getSettled(),
        standby.hasUpstream() ? Optional.of(readUpstream(standby.getUpstream())) : Optional.empty(),
        standby.getReceiving(),
        standby.hasHeardMillisAgo() ? Optional.of(standby.getHeardMillisAgo()) : Optional.empty(),
        new Lsn(standby.getReplayed()),
        new Epoch(standby.getMarker()),
        standby.getLacksWal(),
        standby.getDelayed());
  }

  private static Server.Primary writePrimary(ObservedServer.Primary primary) {
    var builder =
        Server.Primary.newBuilder()
            .setLineage(ValueMapper.write(primary.lineage()))
            .setFlushed(primary.flushed().value())
            .setStandbyNames(primary.standbyNames())
            .setMarker(primary.marker().number());
    primary
        .loaded()
        .ifPresent(l ->
            builder.setLoaded(
                Loaded.newBuilder().setRule(l.rule()).setBarrier(l.barrier().value())));
    primary.walsenders().forEach(w -> builder.addWalsenders(writeWalsender(w)));
    builder.setCommitWaitMillis(primary.commitWaitMillis());
    builder.setCheckpointed(primary.checkpointed());
    builder.setOldestWal(primary.oldestWal().value());
    builder.setDelayed(primary.delayed());
    return builder.build();
  }

  private static ObservedServer readPrimary(Server.Primary primary) {
    return new ObservedServer.Primary(
        ValueMapper.read(primary.getLineage()),
        new Lsn(primary.getFlushed()),
        primary.getStandbyNames(),
        primary.hasLoaded()
            ? Optional.of(
                new ObservedServer.Loaded(
                    primary.getLoaded().getRule(), new Lsn(primary.getLoaded().getBarrier())))
            : Optional.empty(),
        new Epoch(primary.getMarker()),
        primary.getWalsendersList().stream().map(ReportMapper::readWalsender).toList(),
        primary.getCommitWaitMillis(),
        primary.getCheckpointed(),
        new Lsn(primary.getOldestWal()),
        primary.getDelayed());
  }

  private static Walsender writeWalsender(ObservedServer.Walsender walsender) {
    return Walsender.newBuilder()
        .setApplicationName(walsender.applicationName())
        .setStreaming(walsender.streaming())
        .setWritten(walsender.written().value())
        .setFlushed(walsender.flushed().value())
        .setReplayed(walsender.replayed().value())
        .build();
  }

  private static ObservedServer.Walsender readWalsender(Walsender walsender) {
    return new ObservedServer.Walsender(
        walsender.getApplicationName(),
        walsender.getStreaming(),
        new Lsn(walsender.getWritten()),
        new Lsn(walsender.getFlushed()),
        new Lsn(walsender.getReplayed()));
  }

  public static HighWaterMark write(ClusterId cluster, NodeId node, NodeHighWaterMark mark) {
    var message =
        HighWaterMark.newBuilder()
            .setCluster(cluster.name())
            .setNode(node.name())
            .setAccepted(OrderMapper.write(mark.accepted()))
            .setEnrolmentIndex(mark.enrolmentIndex())
            .setHighestVoidGrant(mark.highestVoidGrant())
            .setRebuilt(mark.rebuilt());
    mark.end().map(ValueMapper::write).ifPresent(message::setEnd);
    return message.build();
  }

  /**
   * Returns everything but the names of the cluster and the node.
   *
   * @throws IllegalArgumentException if a value is out of range
   */
  public static NodeHighWaterMark read(HighWaterMark message) {
    Optional<Position> end =
        message.hasEnd() ? Optional.of(ValueMapper.read(message.getEnd())) : Optional.empty();
    return new NodeHighWaterMark(
        OrderMapper.read(message.getAccepted()),
        message.getEnrolmentIndex(),
        message.getHighestVoidGrant(),
        message.getRebuilt(),
        end);
  }
}
