package dev.primacy.wire;

import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.Throughput;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Converts the measurements of a node's speed to protobuf and back. */
public final class SpeedMapper {
  private SpeedMapper() {}

  /** Rounds times down to the units of the message. */
  public static dev.primacy.api.v1.NodeSpeed write(NodeSpeed speed) {
    var builder = dev.primacy.api.v1.NodeSpeed.newBuilder().setRetransmits(speed.retransmits());
    speed.measurements().forEach(each -> builder.addMeasurements(write(each)));
    speed.commit().map(TimeUnit.MICROSECONDS::convert).ifPresent(builder::setCommitMicros);
    speed.sinceDegraded().map(Duration::toMillis).ifPresent(builder::setDegradedMillisAgo);
    return builder.build();
  }

  private static dev.primacy.api.v1.Measurement write(Measurement found) {
    var builder =
        dev.primacy.api.v1.Measurement.newBuilder()
            .setPart(ApiEnums.MEASURED_PART.write(found.part()))
            .setName(found.name())
            .setState(ApiEnums.MEASURED_STATE.write(found.state()))
            .setLastingMillis(found.lasting().toMillis())
            .setMicros(TimeUnit.MICROSECONDS.convert(found.time()))
            .setUsualMicros(TimeUnit.MICROSECONDS.convert(found.usual()))
            .setLossPercent(found.lossPercent());
    found
        .throughput()
        .ifPresent(work ->
            builder.setOperationsPerSecond(work.operations()).setBytesPerSecond(work.bytes()));
    return builder.build();
  }

  /** Leaves out the measurements that only a newer agent knows. */
  public static NodeSpeed read(dev.primacy.api.v1.NodeSpeed speed) {
    return new NodeSpeed(
        speed.getMeasurementsList().stream().flatMap(each -> read(each).stream()).toList(),
        speed.hasCommitMicros() ? Optional.of(ofMicros(speed.getCommitMicros())) : Optional.empty(),
        speed.hasDegradedMillisAgo()
            ? Optional.of(Duration.ofMillis(speed.getDegradedMillisAgo()))
            : Optional.empty(),
        speed.getRetransmits());
  }

  private static Optional<Measurement> read(dev.primacy.api.v1.Measurement found) {
    Optional<Throughput> work =
        found.hasBytesPerSecond()
            ? Optional.of(new Throughput(found.getOperationsPerSecond(), found.getBytesPerSecond()))
            : Optional.empty();
    return ApiEnums.MEASURED_PART
        .find(found.getPart())
        .flatMap(part ->
            ApiEnums.MEASURED_STATE
                .find(found.getState())
                .map(state ->
                    new Measurement(
                        part,
                        found.getName(),
                        state,
                        Duration.ofMillis(found.getLastingMillis()),
                        ofMicros(found.getMicros()),
                        ofMicros(found.getUsualMicros()),
                        found.getLossPercent(),
                        work)));
  }

  private static Duration ofMicros(long micros) {
    return Duration.ofNanos(TimeUnit.MICROSECONDS.toNanos(micros));
  }
}
