package dev.primacy.core.speed;

import dev.primacy.core.speed.Measurement.Part;
import dev.primacy.core.speed.Measurement.State;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Keeps the recent tests of one volume or link, and judges them. Not thread-safe. */
final class SpeedHistory {

  /** One test. A handshake without an answer has no time. */
  record Sample(MonoTime at, Optional<Duration> time, Optional<Throughput> throughput) {}

  private static final Duration SLOW_MARGIN = Duration.ofMillis(50);
  private static final Duration HEALTHY_MARGIN = Duration.ofMillis(20);
  // A volume with a higher write latency was already degraded at the start, so that latency is not
  // learned as usual. Links have no such limit, because a distant node may be slow by nature.
  private static final Duration MAX_USUAL_WRITE_LATENCY = Duration.ofMillis(25);
  private static final int MIN_SAMPLES = 6;
  private static final int MIN_LOSSES = 5;
  // This many lost handshakes in a row mean that the host stalls or is down. The failure detector
  // judges that.
  private static final int OUTAGE = 5;
  private static final int MINUTES_OF_A_DAY = 1440;

  private final Part part;
  private final String name;
  private final Duration window;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private final List<Sample> lostInARow = new ArrayList<>();
  private final Deque<Duration> timeByMinute = new ArrayDeque<>();
  private Duration usual = Duration.ZERO;
  private Throughput highest = Throughput.NONE;
  private State state = State.UNCLEAR;
  private MonoTime stateSince;
  private MonoTime nextMinute;

  SpeedHistory(Part part, String name, Duration window, MonoTime now) {
    this.part = part;
    this.name = name;
    this.window = window;
    stateSince = now;
    nextMinute = now;
  }

  /**
   * Adds a test. Lost handshakes count only when the next answer has shown that they were no
   * outage.
   */
  void add(Sample sample) {
    sample.throughput().ifPresent(work -> highest = highest.max(work));
    if (sample.time().isPresent()) {
      samples.addAll(isDown() ? List.of() : lostInARow);
      samples.add(sample);
      lostInARow.clear();
    } else if (!isDown()) {
      lostInARow.add(sample);
    }
  }

  private boolean isDown() {
    return lostInARow.size() >= OUTAGE;
  }

  /** Whether frequent tests would tell more than rare ones. */
  boolean needsCloserLook() {
    return !isDown()
        && (!lostInARow.isEmpty()
            || timeByMinute.isEmpty()
            || (state != State.HEALTHY && !samples.isEmpty())
            || (!samples.isEmpty() && isBad(samples.getLast())));
  }

  /** Whether it was busy by its own work when it was last measured. */
  boolean isWorkingHard() {
    return state == State.BUSY
        && averageWorkWhileBad().filter(work -> !work.isLittle(part, highest)).isPresent();
  }

  /**
   * Returns empty if there is no recent answer.
   *
   * @param isExcused whether other work may have used up a limit that this part shares
   */
  Optional<Measurement> measure(MonoTime now, boolean isExcused) {
    samples.removeIf(sample -> now.since(sample.at()).compareTo(window) > 0);
    List<Duration> times =
        samples.stream().flatMap(sample -> sample.time().stream()).sorted().toList();
    if (times.isEmpty()) {
      state = State.UNCLEAR;
      return Optional.empty();
    }
    Duration median = times.get((times.size() - 1) / 2);
    if (times.size() >= MIN_SAMPLES || !timeByMinute.isEmpty()) {
      learnUsualTime(median, now);
    }
    int lost = samples.size() - times.size();
    State found = judge(times, median, lost, isExcused);
    stateSince = found == state ? stateSince : now;
    state = found;
    return Optional.of(
        new Measurement(
            part,
            name,
            state,
            computeLasting(now),
            median,
            usual,
            100 * lost / samples.size(),
            averageWorkWhileBad()));
  }

  private State judge(List<Duration> times, Duration median, int lost, boolean isExcused) {
    if (samples.size() >= MIN_SAMPLES
        && (lost >= MIN_LOSSES || exceedsUsual(median, SLOW_MARGIN))) {
      return averageWorkWhileBad()
          .map(work -> work.isLittle(part, highest) && !isExcused ? State.DEGRADED : State.BUSY)
          .orElse(State.SLOW);
    }
    long late = times.stream().filter(time -> exceedsUsual(time, HEALTHY_MARGIN)).count();
    return lost == 0 && late * 5 <= times.size() ? State.HEALTHY : State.UNCLEAR;
  }

  /**
   * Returns how long tests have confirmed the state. Any state but healthy counts only up to the
   * last bad test, because bad tests stay in the window after a degradation has ended.
   */
  private Duration computeLasting(MonoTime now) {
    MonoTime confirmed =
        state == State.HEALTHY
            ? now
            : samples.reversed().stream()
                .filter(this::isBad)
                .map(Sample::at)
                .findFirst()
                .orElse(now);
    return stateSince.isBefore(confirmed) ? confirmed.since(stateSince) : Duration.ZERO;
  }

  /** The usual time is the lower quartile of a day, so that hours of load do not raise it. */
  private void learnUsualTime(Duration median, MonoTime now) {
    // A degraded latency is learned as usual only after a day. A link that stays slow for so long
    // has probably got another route.
    boolean isNewlyDegraded = state == State.DEGRADED && now.since(stateSince).toDays() < 1;
    if (now.isBefore(nextMinute)
        || isNewlyDegraded
        || (part == Part.VOLUME && median.compareTo(MAX_USUAL_WRITE_LATENCY) > 0)) {
      return;
    }
    nextMinute = now.plus(Duration.ofMinutes(1));
    timeByMinute.add(median);
    if (timeByMinute.size() > MINUTES_OF_A_DAY) {
      timeByMinute.remove();
    }
    usual = timeByMinute.stream().sorted().toList().get((timeByMinute.size() - 1) / 4);
  }

  private boolean exceedsUsual(Duration time, Duration margin) {
    return time.compareTo(usual.plus(usual).plus(margin)) >= 0;
  }

  private boolean isBad(Sample sample) {
    return sample.time().map(time -> exceedsUsual(time, SLOW_MARGIN)).orElse(true);
  }

  private Optional<Throughput> averageWorkWhileBad() {
    List<Throughput> all =
        samples.stream()
            .filter(this::isBad)
            .flatMap(sample -> sample.throughput().stream())
            .toList();
    return all.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Throughput(
                all.stream().mapToLong(Throughput::operations).sum() / all.size(),
                all.stream().mapToLong(Throughput::bytes).sum() / all.size()));
  }
}
