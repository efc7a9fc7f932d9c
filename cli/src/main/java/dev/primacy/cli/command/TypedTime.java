package dev.primacy.cli.command;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a point in time as people type it, or copy it from a log. It never guesses between two. */
public final class TypedTime {

  private static final Pattern RELATIVE =
      Pattern.compile("(?i)(\\d{1,6}) *(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?) +ago");
  private static final Pattern ABSOLUTE =
      Pattern.compile(
          "(?i)(\\d{4}-\\d\\d-\\d\\d|today|yesterday|)[ T]*(\\d?\\d:\\d\\d(?::\\d\\d(?:\\.\\d+)?)?) *(\\S*)");
  private static final DateTimeFormatter ABBREVIATION = DateTimeFormatter.ofPattern("z", Locale.US);

  private TypedTime() {}

  /**
   * Returns the time, in the zone in which it was read.
   *
   * @param now its zone counts if the text names none
   */
  public static ZonedDateTime parse(String text, ZonedDateTime now) {
    Matcher relative = RELATIVE.matcher(text.strip());
    Matcher absolute = ABSOLUTE.matcher(text.strip());
    ZonedDateTime thisSecond = now.truncatedTo(ChronoUnit.SECONDS);
    try {
      if (text.strip().equalsIgnoreCase("now")) {
        return thisSecond;
      }
      if (relative.matches()) {
        return thisSecond.minus(Long.parseLong(relative.group(1)), toUnit(relative.group(2)));
      }
      if (absolute.matches()) {
        return parseAbsolute(absolute, now);
      }
      throw refuse(text, "is no time");
    } catch (DateTimeException e) {
      throw refuse(text, "is no time (%s)".formatted(e.getMessage()));
    }
  }

  private static ChronoUnit toUnit(String word) {
    return switch (Character.toLowerCase(word.charAt(0))) {
      case 's' -> ChronoUnit.SECONDS;
      case 'm' -> ChronoUnit.MINUTES;
      case 'h' -> ChronoUnit.HOURS;
      default -> ChronoUnit.DAYS;
    };
  }

  private static ZonedDateTime parseAbsolute(Matcher parts, ZonedDateTime now) {
    String typedZone = parts.group(3);
    ZoneId zone = findZone(typedZone, now.getZone());
    LocalTime clock = LocalTime.parse(parts.group(2).replaceFirst("^\\d:", "0$0"));
    LocalDateTime local =
        parseDate(parts.group(1), now.withZoneSameInstant(zone).toLocalDate()).atTime(clock);
    List<ZonedDateTime> meanings =
        zone.getRules().getValidOffsets(local).stream()
            .map(offset -> ZonedDateTime.ofStrict(local, offset, zone))
            .filter(time ->
                !isAbbreviation(typedZone) || ABBREVIATION.format(time).equalsIgnoreCase(typedZone))
            .toList();
    if (meanings.size() != 1) {
      throw refuse(
          parts.group(), "is not exactly one moment in %s, so it needs an offset".formatted(zone));
    }
    return meanings.getFirst();
  }

  private static ZoneId findZone(String typed, ZoneId own) {
    if (typed.isEmpty() || isAbbreviation(typed)) {
      return own;
    }
    return ZoneId.of(typed.contains("/") ? typed : typed.toUpperCase(Locale.ROOT));
  }

  /** Several zones share a name such as IST, so only those of the host's zone are understood. */
  private static boolean isAbbreviation(String zone) {
    return zone.matches("(?i)(?!z$|utc$|gmt$)[a-z]+");
  }

  private static LocalDate parseDate(String typed, LocalDate today) {
    return switch (typed.toLowerCase(Locale.ROOT)) {
      case "", "today" -> today;
      case "yesterday" -> today.minusDays(1);
      default -> LocalDate.parse(typed);
    };
  }

  private static CommandFailure refuse(String text, String why) {
    return new CommandFailure(
        Exit.USAGE,
        "'%s' %s; write it like '2027-01-31 14:05:30 +01:00', '14:05', 'yesterday 23:50 UTC' or '20 minutes ago'"
            .formatted(text, why));
  }
}
