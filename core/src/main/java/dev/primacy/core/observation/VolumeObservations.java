package dev.primacy.core.observation;

import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What a manager has heard of one node's volumes (decision 0058). It arrives beside the reports,
 * also while the agent's loop hangs. So it is never evidence for a fence, and renews no lease.
 *
 * <p>A volume is <em>stalled</em> after half of {@code progressTimeout}, and has <em>failed</em>
 * after all of it. So if several volumes hang together, all of them count as stalled before the
 * first counts as failed.
 *
 * @param slow the volumes that the agent last named as slow or failing
 * @param slowAt when it last named any
 * @param stalledAt when one was last stalled
 * @param essentialStalledAt the same for the volumes of the data directory and WAL
 */
public record VolumeObservations(
    List<VolumeSample> slow,
    Optional<MonoTime> slowAt,
    Optional<MonoTime> stalledAt,
    Optional<MonoTime> essentialStalledAt) {
  public static final VolumeObservations NOTHING =
      new VolumeObservations(List.of(), Optional.empty(), Optional.empty(), Optional.empty());

  public VolumeObservations {
    slow = List.copyOf(slow);
  }

  VolumeObservations withSamples(List<VolumeSample> next, MonoTime now, Times times) {
    return new VolumeObservations(
        next,
        next.isEmpty() ? slowAt : Optional.of(now),
        next.stream().anyMatch(volume -> isStalled(volume, times)) ? Optional.of(now) : stalledAt,
        next.stream().anyMatch(volume -> volume.isEssential() && isStalled(volume, times))
            ? Optional.of(now)
            : essentialStalledAt);
  }

  /** Returns the slow or failing volumes, unless the agent has fallen silent. */
  public List<VolumeSample> listSlow(MonoTime now, Times times) {
    return isWithin(times.responseTimeout(), slowAt, now) ? slow : List.of();
  }

  /**
   * Returns the volumes that refuse writes, or have completed none for half of {@code
   * progressTimeout}.
   */
  public List<VolumeSample> listStalled(MonoTime now, Times times) {
    return listSlow(now, times).stream().filter(volume -> isStalled(volume, times)).toList();
  }

  /**
   * Returns the volumes that have hung for {@code progressTimeout}, or refused writes for half of
   * it.
   */
  public List<VolumeSample> listFailed(MonoTime now, Times times) {
    return listSlow(now, times).stream()
        .filter(volume ->
            volume
                    .stalledFor()
                    .compareTo(
                        volume.error().isPresent()
                            ? halveProgressTimeout(times)
                            : times.progressTimeout())
                >= 0)
        .toList();
  }

  /**
   * Returns the failed volumes that harm clients. Clients can go on for a while without the data
   * volume, as during a snapshot, but no checkpoint can end.
   */
  public List<VolumeSample> listHarmful(MonoTime now, Times times) {
    return listFailed(now, times).stream()
        .filter(volume ->
            volume.clientWait().compareTo(halveProgressTimeout(times)) >= 0
                || (volume.isEssential() && volume.isStalledFor(times.busyTimeout())))
        .toList();
  }

  public boolean wasSlowWithin(Duration time, MonoTime now) {
    return isWithin(time, slowAt, now);
  }

  /** Whether any volume was stalled within this time. */
  public boolean wasStalledWithin(Duration time, MonoTime now) {
    return isWithin(time, stalledAt, now);
  }

  /** Whether the volume of the data directory or of WAL was stalled within this time. */
  public boolean wasEssentialStalledWithin(Duration time, MonoTime now) {
    return isWithin(time, essentialStalledAt, now);
  }

  /** Whether a volume was slow so recently that a commit may still queue there. */
  boolean wasJustSlow(MonoTime now, Times times) {
    return isWithin(times.progressTimeout(), slowAt, now);
  }

  /** Whether the test commit has waited too long, and no queue on a volume explains that. */
  public boolean isCommitStuck(long waitMillis, MonoTime now, Times times) {
    return waitMillis >= times.progressTimeout().toMillis() && !wasJustSlow(now, times);
  }

  private static boolean isStalled(VolumeSample volume, Times times) {
    return volume.isStalledFor(halveProgressTimeout(times));
  }

  private static Duration halveProgressTimeout(Times times) {
    return Duration.ofNanos(times.progressTimeout().toNanos() / 2);
  }

  private static boolean isWithin(Duration time, Optional<MonoTime> since, MonoTime now) {
    return since.filter(at -> now.since(at).compareTo(time) <= 0).isPresent();
  }
}
