package dev.primacy.wire;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.decision.WriteGap;
import dev.primacy.core.node.ReplayPace;
import java.time.Duration;
import java.util.OptionalLong;

/** Converts the pace of replay, and the write gap that follows from it, to protobuf messages. */
public final class ReplayMapper {
  private ReplayMapper() {}

  static dev.primacy.api.v1.ReplayPace write(ReplayPace pace) {
    var builder =
        dev.primacy.api.v1.ReplayPace.newBuilder()
            .setDelayMillis((int) pace.delay().toMillis())
            .setPaused(pace.paused());
    pace.bytesPerSecond().ifPresent(builder::setBytesPerSecond);
    return builder.build();
  }

  public static dev.primacy.api.v1.WriteGap write(WriteGap gap) {
    return dev.primacy.api.v1.WriteGap.newBuilder()
        .setMillis(gap.time().toMillis())
        .setUnknown(gap.unknown())
        .setCandidate(gap.candidate().name())
        .setSlowest(gap.slowest().map(NodeId::name).orElse(""))
        .setRequired(gap.required())
        .build();
  }

  static ReplayPace read(dev.primacy.api.v1.ReplayPace pace) {
    return new ReplayPace(
        pace.hasBytesPerSecond() ? OptionalLong.of(pace.getBytesPerSecond()) : OptionalLong.empty(),
        Duration.ofMillis(pace.getDelayMillis()),
        pace.getPaused());
  }
}
