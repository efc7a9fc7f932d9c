package dev.primacy.core.units;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stands for the entries that a truncated list leaves out, as its last entry. Decisions ask whether
 * one node has all entries of another. With the checksum, this entry matches only if both nodes
 * have left out the same, so truncation never hides a difference.
 *
 * @param checksum does not depend on the order of the entries
 */
public record Omitted(long count, long checksum) {

  public static final Omitted NONE = new Omitted(0, 0);

  private static final Pattern DESCRIBED = Pattern.compile("(\\d{1,12}) more \\(checksum \\w+\\)");

  public static Omitted of(List<String> entries) {
    return entries.stream()
        .map(entry ->
            new Omitted(
                countEntries(entry),
                UUID.nameUUIDFromBytes(entry.getBytes(UTF_8)).getMostSignificantBits()))
        .reduce(NONE, Omitted::plus);
  }

  /**
   * Returns how many entries this entry stands for. That may be several, because the list may have
   * been truncated before.
   */
  private static long countEntries(String entry) {
    Matcher earlier = DESCRIBED.matcher(entry);
    return earlier.matches() ? Long.parseLong(earlier.group(1)) : 1;
  }

  public Omitted plus(Omitted other) {
    return new Omitted(count + other.count, checksum + other.checksum);
  }

  public String describe() {
    return count + " more (checksum " + Long.toHexString(checksum) + ")";
  }
}
