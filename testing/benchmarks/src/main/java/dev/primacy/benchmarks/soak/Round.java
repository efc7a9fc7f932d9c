package dev.primacy.benchmarks.soak;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One chore with one fault in the middle of it.
 *
 * @param delay the time from the beginning of the chore to the fault
 * @param length how long the fault lasts at least
 */
public record Round(
    Chore chore,
    Fault fault,
    Victim victim,
    Duration delay,
    Duration length,
    Optional<Complication> complication) {
  private static final Pattern TEXT =
      Pattern.compile("(\\w+):(\\w+):(\\w+):(\\d{1,6})MS:(\\d{1,4})S(?::(\\w+))?");

  /** The host that the fault hits, by its role when the chore begins. */
  enum Victim {
    PRIMARY,
    /** The standby that the chore works on, such as the target of a switchover. */
    STANDBY,
    /** The host of the leading manager, or the primary's if that host has no node. */
    LEADER
  }

  static Round draw(Chore chore, Fault fault, SplittableRandom random) {
    Victim victim =
        random.nextBoolean()
            ? Victim.PRIMARY
            : random.nextBoolean() ? Victim.STANDBY : Victim.LEADER;
    return new Round(
        chore,
        fault,
        victim,
        Duration.ofMillis(random.nextInt(chore.usualMillis)),
        Duration.ofSeconds(random.nextInt(1, fault.longestSeconds() + 1)),
        Optional.empty());
  }

  Round withComplication(Complication added) {
    return new Round(chore, fault, victim, delay, length, Optional.of(added));
  }

  public static Round parse(String text) {
    Matcher parts = TEXT.matcher(text.toUpperCase(Locale.ROOT));
    try {
      if (parts.matches()) {
        return new Round(
            Chore.valueOf(parts.group(1)),
            Fault.valueOf(parts.group(2)),
            Victim.valueOf(parts.group(3)),
            Duration.ofMillis(Long.parseLong(parts.group(4))),
            Duration.ofSeconds(Long.parseLong(parts.group(5))),
            Optional.ofNullable(parts.group(6)).map(Complication::valueOf));
      }
    } catch (IllegalArgumentException e) {
      // The message below lists the known names.
    }
    throw new CommandFailure(
        Exit.USAGE,
        "'%s' is no round; write %s:%s:%s:300ms:8s, and perhaps :%s"
            .formatted(
                text,
                List.of(Chore.values()),
                List.of(Fault.values()),
                List.of(Victim.values()),
                List.of(Complication.values()))
            .toLowerCase(Locale.ROOT));
  }

  /** Whether a passed {@code primacy check} promises writes while the fault lasts. */
  boolean promisesWrites() {
    return chore.keepsRedundancy() && !fault.mayStopWrites();
  }

  /**
   * Returns how soon after the fault's length the promised writes must resume. A promotion that the
   * application blocks times out after a minute, and the next attempt would hide that. A
   * switchover, a gray failure and a forgotten connection have long timeouts of their own.
   */
  Duration findWriteTimeout() {
    return complication.isEmpty()
            || chore == Chore.SWITCHOVER
            || fault.isGrayFailure()
            || fault.forgetsConnections()
        ? Check.WAIT_TIMEOUT
        : Duration.ofSeconds(45);
  }

  boolean has(Complication wanted) {
    return complication.equals(Optional.of(wanted));
  }

  boolean endsComplication(Complication.End point) {
    return complication.filter(each -> each.findEnd(chore) == point).isPresent();
  }

  @Override
  public String toString() {
    return "%s:%s:%s:%dms:%ds%s"
        .formatted(
            chore,
            fault,
            victim,
            delay.toMillis(),
            length.toSeconds(),
            complication.map(each -> ":" + each).orElse(""))
        .toLowerCase(Locale.ROOT);
  }
}
