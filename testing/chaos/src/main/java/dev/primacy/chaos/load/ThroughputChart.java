package dev.primacy.chaos.load;

import java.util.List;
import java.util.function.DoubleUnaryOperator;

/** Draws each trial's throughput over time as SVG, in colours that suit light and dark pages. */
final class ThroughputChart {
  private static final List<String> COLOURS = List.of("#2f81f7", "#c26a12", "#8b6fd6");
  private static final int LEFT = 170;
  private static final int WIDTH = 760;
  private static final int FULL_RATE = 44;
  private static final int ROW = 84;
  private static final int TOP = 30;
  private static final int SECONDS_BEFORE = 5;

  private final StringBuilder shapes = new StringBuilder();
  private final double longest;

  private ThroughputChart(List<LoadResult> results) {
    longest =
        1
            + results.stream()
                .map(LoadResult::course)
                .mapToDouble(course -> course.whole() - course.began())
                .max()
                .orElse(0);
  }

  static String draw(List<LoadResult> results) {
    ThroughputChart chart = new ThroughputChart(results);
    List<String> tools = results.stream().map(LoadResult::tool).distinct().toList();
    int base = TOP;
    for (LoadResult result : results) {
      base += ROW;
      chart.drawTrial(result, COLOURS.get(tools.indexOf(result.tool())), base);
    }
    return """
    <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 960 %d" role="img" font-family="sans-serif" font-size="12" fill="#737d89">
    <title>Throughput over time</title>
    <text y="16" font-size="14" font-weight="bold">Throughput, until the cluster is whole</text>
    <text y="34">Grey: requests offered. Colour: answered within 100 ms. Line: all answers. Red: from the fault or the command to its end. Dashed: a new primary.</text>
    %s</svg>
    """
        .formatted(base + TOP, chart.shapes);
  }

  private void drawTrial(LoadResult result, String colour, int base) {
    LoadResult.Course course = result.course();
    RequestLog log = result.log();
    shapes.append(
        """
        <text y='%d' font-weight='bold'>%s</text><text y='%d' fill='%s'>%s</text><text y='%d'>%s lost seconds</text>
        <path fill='#8883' d='%s'/>
        <path fill='%4$s' opacity='.6' d='%s'/>
        <path fill='none' stroke='%4$s' d='%s'/>
        <path stroke='#d1434b' stroke-width='3' d='M%d %dH%d'/>
        """
            .formatted(
                base - 32,
                result.scenario(),
                base - 16,
                colour,
                result.tool(),
                base,
                LoadReport.format(result.computeLostSeconds()),
                formatSteps(course, base, _ -> 1),
                formatSteps(course, base, time -> 1 - log.computeLostSeconds(time, time + 1)),
                formatSteps(course, base, time -> log.computeAnsweredSeconds(time, time + 1)),
                toX(0),
                base + 3,
                toX(course.repaired() - course.began())));
    for (double move : log.listMoves()) {
      shapes.append(
          "<path stroke='#737d89' stroke-dasharray='3' d='M%d %dv-56'/>\n"
              .formatted(toX(move - course.began()), base));
    }
    for (int second = 0; second <= longest; second += 10 * (int) Math.ceil(longest / 150)) {
      shapes.append(
          "<text x='%d' y='%d' text-anchor='middle'>%d s</text>"
              .formatted(toX(second), base + 17, second));
    }
  }

  /** Returns a path with one step for each second. A burst after a gap is cut off. */
  private String formatSteps(LoadResult.Course course, int base, DoubleUnaryOperator shareOfRate) {
    int first = -Math.min(SECONDS_BEFORE, (int) course.began());
    StringBuilder path = new StringBuilder("M%d %d".formatted(toX(first), base));
    for (int second = first; course.began() + second < course.whole(); second++) {
      double share = Math.min(1.25, shareOfRate.applyAsDouble(course.began() + second));
      path.append("V%dH%d".formatted(base - Math.round(FULL_RATE * share), toX(second + 1)));
    }
    return path + "V" + base;
  }

  private long toX(double second) {
    return LEFT + Math.round(WIDTH * (second + SECONDS_BEFORE) / (longest + SECONDS_BEFORE));
  }
}
