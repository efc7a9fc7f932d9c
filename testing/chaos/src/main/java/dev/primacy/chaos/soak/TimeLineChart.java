package dev.primacy.chaos.soak;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Draws chores, faults, write gaps and latency over time, as SVG. All times are seconds since the
 * start.
 */
final class TimeLineChart {
  private static final double SHORTEST_GAP = 0.3;
  private static final int LEFT = 150;
  private static final int WIDTH = 780;
  private static final int ROW = 16;
  private static final int DECADE = 28;

  private record Span(double from, double to) {
    double length() {
      return to - from;
    }
  }

  private final Map<Enum<?>, List<Span>> lanes = new LinkedHashMap<>();
  private final List<Span> gaps = new ArrayList<>();
  private final SortedMap<Integer, Double> slowestBySecond = new TreeMap<>();
  private final StringBuilder shapes = new StringBuilder();
  private long startNanos = System.nanoTime();
  private double lastCommit;
  private double end = 1;

  synchronized void start() {
    startNanos = System.nanoTime();
  }

  synchronized double now() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /** Notes a chore, a fault or a complication that ends now. */
  synchronized void addSpan(Enum<?> lane, double from) {
    lanes.computeIfAbsent(lane, _ -> new ArrayList<>()).add(new Span(from, now()));
    end = Math.max(end, now());
  }

  synchronized void addCommit(double sent, double acknowledged) {
    if (lastCommit > 0 && acknowledged - lastCommit >= SHORTEST_GAP) {
      gaps.add(new Span(lastCommit, acknowledged));
    }
    lastCommit = acknowledged;
    end = Math.max(end, acknowledged);
    slowestBySecond.merge((int) acknowledged, acknowledged - sent, Math::max);
  }

  /** Also counts a gap that has not ended. */
  synchronized double findLongestGapSince(double time) {
    return gaps.stream()
        .filter(gap -> gap.to() > time)
        .mapToDouble(Span::length)
        .reduce(now() - lastCommit, Math::max);
  }

  synchronized String draw() {
    shapes.setLength(0);
    int top = drawLanes("Chores", Chore.values(), "#2f81f7", 0);
    top = drawLanes("Faults", Fault.values(), "#c26a12", top);
    top = drawLanes("Complications", Complication.values(), "#8957e5", top);
    int gapBase =
        drawScale("Write gaps, through PgBouncer", List.of("100 s", "10 s", "1 s", "0.1 s"), top);
    for (Span gap : gaps) {
      double height = DECADE * Math.clamp(Math.log10(gap.length() * 10), 0, 3);
      drawBar(gap, gapBase - height, height, "#d1434b");
    }
    int base =
        drawScale(
            "Latency: the slowest commit of each second",
            List.of("10 s", "1 s", "100 ms", "10 ms", "1 ms"),
            gapBase + ROW);
    add("<path stroke='#2da44e' stroke-width='2' stroke-linecap='round' d='");
    slowestBySecond.forEach((second, latency) ->
        add(
            "M%.0f %.0fh0",
            toX(second), base - DECADE * Math.clamp(Math.log10(latency * 1000), 0, 4)));
    add("'/>\n");
    for (int minute = 0; minute * 60 <= end; minute += (int) Math.ceil(end / 600)) {
      add(
          "<text x='%.0f' y='%d' text-anchor='middle'>%d min</text>\n",
          toX(minute * 60), base + ROW + 4, minute);
    }
    return """
    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 960 %d" role="img" font-family="sans-serif" font-size="12" fill="#737d89">
    <title>Chores, faults, write gaps and latency over time</title>
    %s</svg>
    """
        .formatted(base + 2 * ROW, shapes);
  }

  private int drawLanes(String title, Enum<?>[] names, String colour, int top) {
    int y = drawHeading(title, top);
    for (Enum<?> name : names) {
      drawRule(SoakPlan.describe(name), y);
      for (Span span : lanes.getOrDefault(name, List.of())) {
        drawBar(span, y - 5, 10, colour);
      }
      y += ROW;
    }
    return y;
  }

  private int drawScale(String title, List<String> labels, int top) {
    int y = drawHeading(title, top) - DECADE;
    for (String label : labels) {
      y += DECADE;
      drawRule(label, y);
    }
    return y;
  }

  private int drawHeading(String title, int top) {
    add("<text y='%d' font-weight='bold' font-size='14'>%s</text>\n", top + ROW, title);
    return top + 2 * ROW;
  }

  private void drawRule(String label, int y) {
    add(
        "<text x='%d' y='%d' text-anchor='end'>%s</text><path d='M%d %dh%d' stroke='#8884'/>\n",
        LEFT - 8, y + 4, label, LEFT, y, WIDTH);
  }

  private void drawBar(Span span, double y, double height, String colour) {
    add(
        "<rect x='%.1f' y='%.1f' width='%.1f' height='%.1f' fill='%s'><title>%.1f s</title></rect>\n",
        toX(span.from()),
        y,
        Math.max(1.5, WIDTH * span.length() / end),
        height,
        colour,
        span.length());
  }

  private double toX(double time) {
    return LEFT + WIDTH * time / end;
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not a dependency of this module
  private void add(String format, Object... values) {
    shapes.append(String.format(Locale.ROOT, format, values));
  }
}
