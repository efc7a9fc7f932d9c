package dev.primacy.agent.local;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Remembers a node's checksum failures until its pages are repaired. PostgreSQL forgets them at a
 * crash, and the damage stays.
 *
 * @param unrepaired how many failures there were at least since the last repair
 * @param counter the sum in {@code pg_stat_database} at the last reading
 * @param lastMillis the time of the newest failure, in milliseconds since 1970
 */
record ChecksumFailures(long unrepaired, long counter, long lastMillis) {

  static final ChecksumFailures NONE = new ChecksumFailures(0, 0, 0);

  /** Only a node with failures has the file, so a damaged one counts as a failure. */
  static ChecksumFailures parse(String text) {
    Matcher numbers = Pattern.compile("(\\d{1,18}) (\\d{1,18}) (\\d{1,18})").matcher(text);
    return numbers.matches()
        ? new ChecksumFailures(
            Long.parseLong(numbers.group(1)),
            Long.parseLong(numbers.group(2)),
            Long.parseLong(numbers.group(3)))
        : new ChecksumFailures(1, 0, 0);
  }

  String format() {
    return unrepaired + " " + counter + " " + lastMillis;
  }

  /** Adds the new failures. After a reset of the counter, only their time may show them. */
  ChecksumFailures withReading(long sum, long newestMillis) {
    long added = Math.max(sum - counter, newestMillis > lastMillis ? 1 : 0);
    return new ChecksumFailures(unrepaired + added, sum, Math.max(lastMillis, newestMillis));
  }

  ChecksumFailures withRepair() {
    return new ChecksumFailures(0, counter, lastMillis);
  }
}
