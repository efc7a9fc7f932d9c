package dev.primacy.benchmarks.load;

import java.util.List;

/**
 * Draws what the clients saw as SVG: a panel for each scenario, with the median trial of each tool.
 * The colours suit light and dark pages.
 */
final class ThroughputChart {
  private static final String TEXT = "#737d89";
  private static final String SERVED = "fill='#2f81f7' opacity='.35'";
  private static final String LOST = "fill='#e5484d'";
  private static final int COLUMN = 374;
  private static final int LEFT = 108;
  private static final int WIDTH = 236;
  private static final int TOP = 104;
  private static final int FULL_RATE = 38;
  private static final int STRIP = 52;
  private static final int TITLE_AND_AXIS = 58;
  private static final int SECONDS_BEFORE = LoadResult.SAMPLE_SECONDS;

  private final StringBuilder shapes = new StringBuilder();
  private final int window;

  private ThroughputChart(int window) {
    this.window = window;
  }

  static String draw(List<LoadSeries> all) {
    List<LoadResult> medians = all.stream().map(LoadSeries::median).toList();
    List<LoadScenario> scenarios = medians.stream().map(LoadResult::scenario).distinct().toList();
    long height =
        TITLE_AND_AXIS + STRIP * medians.stream().map(LoadResult::tool).distinct().count();
    StringBuilder panels = new StringBuilder();
    for (int i = 0; i < scenarios.size(); i++) {
      LoadScenario scenario = scenarios.get(i);
      List<LoadSeries> tools =
          all.stream().filter(each -> each.median().scenario() == scenario).toList();
      panels.append(
          "<g transform='translate(%d %d)'>\n<text font-size='14' font-weight='bold'>%s</text>\n%s</g>\n"
              .formatted(
                  i % 2 * COLUMN,
                  TOP + i / 2 * height,
                  scenario.title,
                  new ThroughputChart(tools.getFirst().median().course().window())
                      .drawPanel(tools)));
    }
    return """
    <svg xmlns="http://www.w3.org/2000/svg" width="720" height="%1$d" viewBox="0 0 720 %1$d" role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="%2$s">
    <title>What an application sees</title>
    <text y='16'><tspan font-size='16' font-weight='bold'>What an application sees</tspan> of its requests, second by second</text>
    <path %3$s d='M0 32h14v14h-14z'/><text x='20' y='44'>answered within 100 ms</text>
    <path %4$s d='M190 32h14v14h-14z'/><text x='210' y='44'>lost: failed or slower</text>
    %5$s<text x='390' y='44'>new primary</text>
    %6$s<text x='516' y='44'>the test ends the fault</text>
    <text y='68' font-size='12'>Each strip is the median trial, with the range of all trials. "Over": it had not recovered when the strip ends.</text>
    %7$s</svg>
    """
        .formatted(
            TOP + Math.ceilDiv(scenarios.size(), 2) * height - 30,
            TEXT,
            SERVED,
            LOST,
            formatMove(379, 43),
            formatRepair(505, 43),
            panels);
  }

  private String drawPanel(List<LoadSeries> tools) {
    int base = 4;
    for (LoadSeries series : tools) {
      base += STRIP;
      drawStrip(series, base);
    }
    int step = 10 * Math.ceilDiv(window, 50);
    // The last label must fit into the panel.
    for (int second = 0; toX(second) < LEFT + WIDTH - 14; second += step) {
      shapes.append(
          "<path d='M%1$d %2$dh1v4h-1z'/><text x='%1$d' y='%3$d' font-size='12' text-anchor='middle'>%4$d s</text>\n"
              .formatted(toX(second), base, base + 16, second));
    }
    return shapes.toString();
  }

  private void drawStrip(LoadSeries series, int base) {
    LoadResult result = series.median();
    LoadResult.Course course = result.course();
    shapes.append(
        """
        <text y='%d'>%s</text><text y='%d' font-weight='bold' %s>%s</text><text y='%d' font-size='10'>%s</text>
        <path %s d='%s'/>
        <path %4$s d='%s'/>
        """
            .formatted(
                base - 28,
                result.tool(),
                base - 13,
                LOST,
                result.describeLoss() + (result.isLostUntilRepaired() ? "" : " s lost"),
                base - 1,
                series.describeRange(),
                SERVED,
                formatSteps(course, base, base),
                formatSteps(course, base, base - FULL_RATE)));
    course.moves().stream()
        .filter(move -> move <= window)
        .forEach(move -> shapes.append(formatMove(toX(move), base - FULL_RATE)));
    if (result.scenario().kind != LoadScenario.Kind.MOVE && course.repaired() <= window) {
      shapes.append(formatRepair(toX(course.repaired()), base - FULL_RATE));
    }
  }

  private static String formatMove(long x, int bottom) {
    return "<path d='M%d %dl-5 -8h10z'/>".formatted(x, bottom);
  }

  private static String formatRepair(long x, int bottom) {
    return "<circle cx='%d' cy='%d' r='3.5' fill='none' stroke='%s' stroke-width='1.5'/>"
        .formatted(x, bottom - 4, TEXT);
  }

  /** Returns the area between an edge of the strip and a curve with one step for each second. */
  private String formatSteps(LoadResult.Course course, int base, int edge) {
    StringBuilder path = new StringBuilder("M%d %d".formatted(toX(-SECONDS_BEFORE), edge));
    for (int second = -SECONDS_BEFORE; second < window; second++) {
      double share = 1 - course.sumLost(second, second + 1);
      path.append("V%dH%d".formatted(base - Math.round(FULL_RATE * share), toX(second + 1)));
    }
    return path + "V" + edge;
  }

  private long toX(double second) {
    return LEFT + Math.round(WIDTH * (second + SECONDS_BEFORE) / (window + SECONDS_BEFORE));
  }
}
