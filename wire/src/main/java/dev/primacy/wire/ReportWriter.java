package dev.primacy.wire;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.LocalFacts;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.NodeSettings;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;

/** Converts agents' reports to protobuf messages. */
public final class ReportWriter {

  private ReportWriter() {}

  public static dev.primacy.api.v1.AgentReport write(AgentReport report) {
    return dev.primacy.api.v1.AgentReport.newBuilder()
        .setNode(report.node().name())
        .setSettings(settings(report.settings()))
        .setIncarnation(SharedValueMapper.write(report.incarnation()))
        .setMemory(AgentMemoryMapper.write(report.memory()))
        .setFacts(facts(report.facts()))
        .setAskedNanos(report.asked().nanos())
        .build();
  }

  public static dev.primacy.api.v1.NodeSettings settings(NodeSettings settings) {
    dev.primacy.api.v1.NodeSettings.Builder builder =
        dev.primacy.api.v1.NodeSettings.newBuilder()
            .setAddress(settings.address())
            .setReplicationAddress(settings.replicationAddress())
            .setAcknowledge(settings.acknowledge())
            .setReads(settings.reads())
            .setCloneSource(settings.cloneSource())
            .setPromotion(ApiEnums.PROMOTION_PRIORITY.write(settings.promotion()))
            .setZone(settings.zone());
    settings.upstream().map(NodeId::name).ifPresent(builder::setUpstream);
    return builder.build();
  }

  private static LocalFacts facts(dev.primacy.core.node.LocalFacts facts) {
    LocalFacts.Builder builder =
        LocalFacts.newBuilder()
            .setIncarnation(facts.incarnation())
            .setFsync(facts.fsync())
            .setServer(server(facts.server()));
    facts.systemId().ifPresent(builder::setSystemId);
    facts.token().ifPresent(builder::setToken);
    facts.trouble().ifPresent(builder::setTrouble);
    facts.exemptions().ifPresent(builder::setExemptions);
    facts
        .shutdown()
        .ifPresent(s ->
            builder
                .getShutdownBuilder()
                .setUnderWay(s.underWay())
                .setSeconds(s.seconds())
                .setHeldUpBy(s.heldUpBy()));
    builder.setSettings(ServerSettingsMapper.write(facts.settings()));
    facts
        .copying()
        .ifPresent(c ->
            builder.setCopying(
                Copying.newBuilder()
                    .setDoneKilobytes(c.doneKilobytes())
                    .setTotalKilobytes(c.totalKilobytes())));
    return builder.build();
  }

  private static dev.primacy.api.v1.Server server(ObservedServer server) {
    dev.primacy.api.v1.Server.Builder builder = dev.primacy.api.v1.Server.newBuilder();
    switch (server) {
      case ObservedServer.Absent _ ->
          builder.setAbsent(dev.primacy.api.v1.Server.Absent.newBuilder());
      case ObservedServer.Unusable(String reason) ->
          builder.setUnusable(dev.primacy.api.v1.Server.Unusable.newBuilder().setReason(reason));
      case ObservedServer.Down(boolean attached, var end) -> {
        dev.primacy.api.v1.Server.Down.Builder down =
            dev.primacy.api.v1.Server.Down.newBuilder().setAttached(attached);
        end.map(SharedValueMapper::write).ifPresent(down::setEnd);
        builder.setDown(down);
      }
      case ObservedServer.Unresponsive(String reason, var following) -> {
        dev.primacy.api.v1.Server.Unresponsive.Builder unresponsive =
            dev.primacy.api.v1.Server.Unresponsive.newBuilder().setReason(reason);
        following.map(ReportWriter::upstream).ifPresent(unresponsive::setFollowing);
        builder.setUnresponsive(unresponsive);
      }
      case ObservedServer.Standby standby -> builder.setStandby(standby(standby));
      case ObservedServer.Primary primary -> builder.setPrimary(primary(primary));
    }
    return builder.build();
  }

  private static dev.primacy.api.v1.Upstream upstream(ObservedServer.Upstream upstream) {
    return dev.primacy.api.v1.Upstream.newBuilder()
        .setAddress(upstream.address())
        .setApplicationName(upstream.applicationName())
        .build();
  }

  private static dev.primacy.api.v1.Server.Standby standby(ObservedServer.Standby standby) {
    dev.primacy.api.v1.Server.Standby.Builder builder =
        dev.primacy.api.v1.Server.Standby.newBuilder()
            .setEnd(SharedValueMapper.write(standby.end()))
            .setLineage(SharedValueMapper.write(standby.lineage()))
            .setSettled(standby.settled())
            .setReceiving(standby.receiving())
            .setReplayed(standby.replayed().value())
            .setMarker(standby.marker().number())
            .setLacksWal(standby.lacksWal())
            .setPace(ReplayMapper.write(standby.pace()));
    standby.upstream().map(ReportWriter::upstream).ifPresent(builder::setUpstream);
    standby.heardMillisAgo().ifPresent(builder::setHeardMillisAgo);
    return builder.build();
  }

  private static dev.primacy.api.v1.Server.Primary primary(ObservedServer.Primary primary) {
    dev.primacy.api.v1.Server.Primary.Builder builder =
        dev.primacy.api.v1.Server.Primary.newBuilder()
            .setLineage(SharedValueMapper.write(primary.lineage()))
            .setFlushed(primary.flushed().value())
            .setStandbyNames(primary.standbyNames())
            .setMarker(primary.marker().number());
    primary
        .loaded()
        .ifPresent(l ->
            builder.setLoaded(
                dev.primacy.api.v1.Loaded.newBuilder()
                    .setRule(l.rule())
                    .setBarrier(l.barrier().value())));
    primary.walsenders().forEach(w -> builder.addWalsenders(walsender(w)));
    builder.setCommitWaitMillis(primary.commitWaitMillis());
    builder.setCheckpointed(primary.checkpointed());
    builder.setOldestWal(primary.oldestWal().value());
    return builder.build();
  }

  private static dev.primacy.api.v1.Walsender walsender(ObservedServer.Walsender walsender) {
    dev.primacy.api.v1.Walsender.Builder builder =
        dev.primacy.api.v1.Walsender.newBuilder()
            .setApplicationName(walsender.applicationName())
            .setStreaming(walsender.streaming())
            .setWritten(walsender.written().value())
            .setFlushed(walsender.flushed().value())
            .setReplayed(walsender.replayed().value());
    walsender.lag().write().ifPresent(builder::setWriteLagMillis);
    walsender.lag().flush().ifPresent(builder::setFlushLagMillis);
    walsender.lag().replay().ifPresent(builder::setLagMillis);
    return builder.build();
  }
}
