package dev.primacy.wire;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Handover;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lsn;

/** Converts what one site knows of another to protobuf and back. */
public final class SiteMapper {
  private SiteMapper() {}

  public static dev.primacy.api.v1.SiteDrill write(SiteDrill drill) {
    return dev.primacy.api.v1.SiteDrill.newBuilder()
        .setNode(drill.node().name())
        .setPort(drill.port())
        .build();
  }

  public static SiteDrill read(dev.primacy.api.v1.SiteDrill drill) {
    return new SiteDrill(new NodeId(drill.getNode()), drill.getPort());
  }

  public static dev.primacy.api.v1.Handover write(Handover handover) {
    return dev.primacy.api.v1.Handover.newBuilder()
        .setSuccessor(handover.successor())
        .setEpoch(handover.epoch().number())
        .setLineage(ValueMapper.write(handover.lineage()))
        .setEnd(handover.end().value())
        .setLastTimeline(handover.lastTimeline())
        .build();
  }

  public static Handover read(dev.primacy.api.v1.Handover handover) {
    return new Handover(
        handover.getSuccessor(),
        new Epoch(handover.getEpoch()),
        ValueMapper.read(handover.getLineage()),
        new Lsn(handover.getEnd()),
        handover.getLastTimeline());
  }

  static dev.primacy.api.v1.ObservedSource write(ObservedSource source) {
    var builder =
        dev.primacy.api.v1.ObservedSource.newBuilder()
            .addAllStarting(source.starting())
            .setArchive(ApiEnums.ARCHIVE_STATE.write(source.archive()));
    for (ObservedSource.Server server : source.servers()) {
      builder
          .addServersBuilder()
          .setAddress(server.address())
          .setPrimary(server.primary())
          .setSystemId(server.systemId())
          .setLineage(ValueMapper.write(server.lineage()))
          .setEnd(server.end().value())
          .setCountsAnyStandby(server.countsAnyStandby());
    }
    source
        .refusals()
        .forEach(r -> builder.addRefusalsBuilder().setAddress(r.address()).setReason(r.reason()));
    return builder.build();
  }

  static ObservedSource read(dev.primacy.api.v1.ObservedSource source) {
    return new ObservedSource(
        source.getServersList().stream().map(SiteMapper::read).toList(),
        source.getRefusalsList().stream()
            .map(r -> new ObservedSource.Refusal(r.getAddress(), r.getReason()))
            .toList(),
        source.getStartingList(),
        ApiEnums.ARCHIVE_STATE
            .find(source.getArchive())
            .orElse(ObservedSource.Archive.NOTHING_NEWER));
  }

  private static ObservedSource.Server read(dev.primacy.api.v1.ObservedSource.Host server) {
    return new ObservedSource.Server(
        server.getAddress(),
        server.getPrimary(),
        server.getSystemId(),
        ValueMapper.read(server.getLineage()),
        new Lsn(server.getEnd()),
        server.getCountsAnyStandby());
  }
}
