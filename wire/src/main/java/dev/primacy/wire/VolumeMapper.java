package dev.primacy.wire;

import dev.primacy.api.v1.SlowVolumes;
import dev.primacy.core.report.VolumeSample;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Converts the samples of slow volumes to protobuf and back, without their counters. */
public final class VolumeMapper {
  private VolumeMapper() {}

  /** Converts samples to the agent's message. */
  public static SlowVolumes write(List<VolumeSample> samples) {
    SlowVolumes.Builder all = SlowVolumes.newBuilder();
    for (VolumeSample one : samples) {
      all.addVolumesBuilder()
          .setContent(one.content())
          .setPath(one.path())
          .setWriteMillis(one.writeTime().toMillis())
          .setStalledMillis(one.stalledFor().toMillis())
          .setClientWaitMillis(one.clientWait().toMillis())
          .setError(one.error().orElse(""));
    }
    return all.build();
  }

  /** Converts the agent's message to samples. */
  public static List<VolumeSample> read(SlowVolumes message) {
    return message.getVolumesList().stream()
        .map(one ->
            new VolumeSample(
                one.getContent(),
                one.getPath(),
                readMillis(one.getWriteMillis()),
                readMillis(one.getStalledMillis()),
                Optional.of(one.getError()).filter(text -> !text.isEmpty()),
                Optional.empty(),
                readMillis(one.getClientWaitMillis())))
        .toList();
  }

  private static Duration readMillis(long millis) {
    return Duration.ofMillis(Math.max(0, millis));
  }
}
