package dev.primacy.postgres.wal;

import dev.primacy.core.wal.Timeline;
import java.math.BigInteger;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads and writes the timeline IDs in a history file. Each is one comment line, which PostgreSQL
 * ignores and copies. If a number has two lines, the later one counts.
 */
final class HistoryFileTimelineIds {

  private static final Pattern LINE =
      Pattern.compile("# primacy: timeline ([1-9]\\d{0,8}) has the id (\\d{1,19})");

  private HistoryFileTimelineIds() {}

  static String formatLine(Timeline timeline) {
    return "# primacy: timeline %d has the id %d\n".formatted(timeline.number(), timeline.id());
  }

  static SortedMap<Integer, Long> parse(String text) {
    SortedMap<Integer, Long> ids = new TreeMap<>();
    text.lines()
        .map(LINE::matcher)
        .filter(Matcher::matches)
        .filter(line -> new BigInteger(line.group(2)).bitLength() < Long.SIZE)
        .forEach(line -> ids.put(Integer.parseInt(line.group(1)), Long.parseLong(line.group(2))));
    return ids;
  }

  /** Returns the text with its IDs replaced by these. */
  static String replaceIds(String text, SortedMap<Integer, Long> ids) {
    String lines =
        ids.entrySet().stream()
            .map(id -> formatLine(new Timeline(id.getKey(), id.getValue())))
            .collect(Collectors.joining());
    return lines
        + text.lines()
            .filter(line -> !LINE.matcher(line).matches())
            .map(line -> line + "\n")
            .collect(Collectors.joining());
  }

  /** Returns the text without what was appended for later timelines, even a part of a line. */
  static String removeAppended(int own, String text) {
    int begin = text.lastIndexOf('\n', text.length() - 2) + 1;
    String last = text.substring(begin);
    boolean appended =
        last.endsWith("\n") ? !parse(last).tailMap(own + 1).isEmpty() : last.startsWith("#");
    return appended ? removeAppended(own, text.substring(0, begin)) : text;
  }

  /** Returns the text without the IDs of timelines above {@code highest}. */
  static String removeIdsAbove(int highest, String text) {
    return replaceIds(text, parse(text).headMap(highest + 1));
  }
}
