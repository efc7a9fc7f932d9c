package dev.primacy.cli.terminal;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Breaks long lines at spaces. The rows of a table stay whole. So does a command, because a line
 * break would run half of it when it is pasted.
 */
public final class LineWrapper {

  private static final Pattern COLOUR = Pattern.compile("\033\\[[0-9;]*m");
  // A gap is two or more spaces. A line with one gap has a label; a line with several gaps is a row
  // of a table.
  private static final Pattern GAP = Pattern.compile("(?<=\\S) {2,}(?=\\S)");
  private static final String PROGRAM =
      "primacy|systemctl|journalctl|nft|ping|psql|ps|ss|tail|touch|echo|chmod|chown|kill|sudo|\\S*pg_ctl"
          + "|select|alter|revoke|reindex|(?:create|drop) (?:role|database)|set \\w+ =";
  // A command up to the end of its clause, or else a word; each with the spaces before it.
  private static final Pattern PIECE =
      Pattern.compile(" *(?:(?<=[:;] |  )(?:" + PROGRAM + ") .*?(?:[.;](?= )|$)|\\S+)");

  private LineWrapper() {}

  public static String wrap(String text, int width) {
    return Pattern.compile("\n")
        .splitAsStream(text)
        .map(line -> wrapLine(line, width))
        .collect(Collectors.joining("\n"));
  }

  private static String wrapLine(String line, int width) {
    String visible = removeColours(line);
    List<MatchResult> gaps = GAP.matcher(visible).results().toList();
    if (visible.length() <= width || gaps.size() > 1) {
      return line;
    }
    int indent =
        gaps.isEmpty() || gaps.getFirst().end() > width / 3
            ? visible.length() - visible.stripLeading().length() + 2
            : gaps.getFirst().end();
    StringBuilder wrapped = new StringBuilder();
    int column = 0;
    for (String piece : PIECE.matcher(line).results().map(MatchResult::group).toList()) {
      boolean breaks = column > indent && column + removeColours(piece).length() > width;
      String placed = breaks ? " ".repeat(indent) + piece.stripLeading() : piece;
      wrapped.append(breaks ? "\n" : "").append(placed);
      column = (breaks ? 0 : column) + removeColours(placed).length();
    }
    return wrapped.toString();
  }

  private static String removeColours(String text) {
    return COLOUR.matcher(text).replaceAll("");
  }
}
