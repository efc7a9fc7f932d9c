package dev.primacy.wire;

import dev.primacy.api.v1.RebuildRecord;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.rebuild.Rebuilds;
import dev.primacy.core.wal.DivergedWal;
import java.util.Optional;

/** Converts the record of a rebuild to protobuf and back. */
public final class RebuildMapper {
  private RebuildMapper() {}

  /** Converts an entry of the history. */
  public static RebuildRecord write(Rebuilds.Ordered entry) {
    var builder =
        RebuildRecord.newBuilder()
            .setOrder(entry.order())
            .setAtMillis(entry.atMillis())
            .setNode(entry.node().name())
            .setReason(ApiEnums.REBUILD_REASON.write(entry.reason()))
            .setJustification(ApiEnums.REBUILD_JUSTIFICATION.write(entry.justification()));
    entry.wal().map(RebuildMapper::write).ifPresent(builder::setWal);
    return builder.build();
  }

  /** Converts a node's own WAL. */
  public static dev.primacy.api.v1.DivergedWal write(DivergedWal wal) {
    return dev.primacy.api.v1.DivergedWal.newBuilder()
        .setFork(ValueMapper.write(wal.fork()))
        .setBytes(wal.bytes())
        .setOtherBytes(wal.otherBytes())
        .build();
  }

  /** Reads an entry of the history. */
  public static Rebuilds.Ordered read(RebuildRecord entry) {
    return new Rebuilds.Ordered(
        entry.getOrder(),
        entry.getAtMillis(),
        new NodeId(entry.getNode()),
        ApiEnums.REBUILD_REASON.read(entry.getReason()),
        ApiEnums.REBUILD_JUSTIFICATION.read(entry.getJustification()),
        entry.hasWal() ? Optional.of(read(entry.getWal())) : Optional.empty());
  }

  /** Reads a node's own WAL. */
  public static DivergedWal read(dev.primacy.api.v1.DivergedWal wal) {
    return new DivergedWal(ValueMapper.read(wal.getFork()), wal.getBytes(), wal.getOtherBytes());
  }
}
