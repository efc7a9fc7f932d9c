package dev.primacy.wire;

import dev.primacy.core.cluster.Address;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.Lsn;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.NodeSettings;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.node.AgentMemory;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts protobuf messages to agents' reports. */
public final class ReportReader {

  private ReportReader() {}

  /**
   * Returns empty if the report has a value that this build does not know. Such a report proves
   * nothing.
   */
  public static Optional<AgentReport> read(dev.primacy.api.v1.AgentReport report) {
    try {
      Optional<AgentMemory> memory = AgentMemoryMapper.read(report.getMemory());
      Optional<LocalFacts> facts = facts(report.getFacts());
      if (memory.isEmpty() || facts.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(
          new AgentReport(
              new NodeId(report.getNode()),
              settings(report.getSettings()),
              SharedValueMapper.read(report.getIncarnation()),
              memory.get(),
              facts.get(),
              new MonoTime(report.getAskedNanos())));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  public static NodeSettings settings(dev.primacy.api.v1.NodeSettings settings) {
    return new NodeSettings(
        address(settings.getAddress()),
        address(settings.getReplicationAddress()),
        settings.getAcknowledge(),
        settings.getReads(),
        settings.hasUpstream() ? Optional.of(new NodeId(settings.getUpstream())) : Optional.empty(),
        settings.getCloneSource(),
        switch (settings.getPromotion()) {
          case PROMOTION_PRIORITY_PREFER -> PromotionPriority.PREFER;
          case PROMOTION_PRIORITY_UNSPECIFIED, PROMOTION_PRIORITY_NEUTRAL ->
              PromotionPriority.NEUTRAL;
          case PROMOTION_PRIORITY_PREFER_NOT -> PromotionPriority.PREFER_NOT;
          case PROMOTION_PRIORITY_MUST_NOT, UNRECOGNIZED -> PromotionPriority.MUST_NOT;
        },
        settings.getZone());
  }

  /**
   * Checks an address that becomes part of connection strings, on standbys and in applications.
   *
   * @throws IllegalArgumentException if it is none
   */
  private static String address(String text) {
    if (!text.isEmpty() && Address.parse(text).isEmpty()) {
      throw new IllegalArgumentException("not an address");
    }
    return text;
  }

  private static Optional<LocalFacts> facts(dev.primacy.api.v1.LocalFacts facts) {
    return server(facts.getServer())
        .map(server ->
            new LocalFacts(
                facts.hasSystemId() ? OptionalLong.of(facts.getSystemId()) : OptionalLong.empty(),
                facts.hasToken() ? OptionalLong.of(facts.getToken()) : OptionalLong.empty(),
                facts.getIncarnation(),
                facts.getFsync(),
                server,
                facts.hasCopying()
                    ? Optional.of(
                        new LocalFacts.Copying(
                            facts.getCopying().getDoneKilobytes(),
                            facts.getCopying().getTotalKilobytes()))
                    : Optional.empty(),
                facts.hasTrouble() ? Optional.of(facts.getTrouble()) : Optional.empty(),
                facts.hasExemptions() ? Optional.of(facts.getExemptions()) : Optional.empty(),
                ServerSettingsMapper.read(facts.getSettings()),
                false,
                facts.hasShutdown()
                    ? Optional.of(shutdown(facts.getShutdown()))
                    : Optional.empty()));
  }

  private static LocalFacts.Shutdown shutdown(dev.primacy.api.v1.Shutdown shutdown) {
    return new LocalFacts.Shutdown(
        shutdown.getUnderWay(), shutdown.getSeconds(), shutdown.getHeldUpBy());
  }

  private static Optional<ObservedServer> server(dev.primacy.api.v1.Server server) {
    return switch (server.getKindCase()) {
      case ABSENT -> Optional.of(new ObservedServer.Absent());
      case UNUSABLE -> Optional.of(new ObservedServer.Unusable(server.getUnusable().getReason()));
      case DOWN ->
          Optional.of(
              new ObservedServer.Down(
                  server.getDown().getAttached(),
                  server.getDown().hasEnd()
                      ? Optional.of(SharedValueMapper.read(server.getDown().getEnd()))
                      : Optional.empty()));
      case UNRESPONSIVE ->
          Optional.of(
              new ObservedServer.Unresponsive(
                  server.getUnresponsive().getReason(),
                  server.getUnresponsive().hasFollowing()
                      ? Optional.of(upstream(server.getUnresponsive().getFollowing()))
                      : Optional.empty()));
      case STANDBY -> Optional.of(standby(server.getStandby()));
      case PRIMARY -> Optional.of(primary(server.getPrimary()));
      case KIND_NOT_SET -> Optional.empty();
    };
  }

  private static ObservedServer.Upstream upstream(dev.primacy.api.v1.Upstream upstream) {
    return new ObservedServer.Upstream(upstream.getAddress(), upstream.getApplicationName());
  }

  private static ObservedServer standby(dev.primacy.api.v1.Server.Standby standby) {
    return new ObservedServer.Standby(
        SharedValueMapper.read(standby.getEnd()),
        SharedValueMapper.read(standby.getLineage()),
        standby.getSettled(),
        standby.hasUpstream() ? Optional.of(upstream(standby.getUpstream())) : Optional.empty(),
        standby.getReceiving(),
        standby.hasHeardMillisAgo() ? Optional.of(standby.getHeardMillisAgo()) : Optional.empty(),
        new Lsn(standby.getReplayed()),
        new Epoch(standby.getMarker()),
        standby.getLacksWal(),
        ReplayMapper.read(standby.getPace()));
  }

  private static ObservedServer primary(dev.primacy.api.v1.Server.Primary primary) {
    return new ObservedServer.Primary(
        SharedValueMapper.read(primary.getLineage()),
        new Lsn(primary.getFlushed()),
        primary.getStandbyNames(),
        primary.hasLoaded()
            ? Optional.of(
                new ObservedServer.Loaded(
                    primary.getLoaded().getRule(), new Lsn(primary.getLoaded().getBarrier())))
            : Optional.empty(),
        new Epoch(primary.getMarker()),
        primary.getWalsendersList().stream().map(ReportReader::walsender).toList(),
        primary.getCommitWaitMillis(),
        primary.getCheckpointed(),
        new Lsn(primary.getOldestWal()));
  }

  private static ObservedServer.Walsender walsender(dev.primacy.api.v1.Walsender walsender) {
    return new ObservedServer.Walsender(
        walsender.getApplicationName(),
        walsender.getStreaming(),
        new Lsn(walsender.getWritten()),
        new Lsn(walsender.getFlushed()),
        new Lsn(walsender.getReplayed()),
        new ObservedServer.Lag(
            present(walsender.hasWriteLagMillis(), walsender.getWriteLagMillis()),
            present(walsender.hasFlushLagMillis(), walsender.getFlushLagMillis()),
            present(walsender.hasLagMillis(), walsender.getLagMillis())));
  }

  private static Optional<Long> present(boolean has, long value) {
    return has ? Optional.of(value) : Optional.empty();
  }
}
