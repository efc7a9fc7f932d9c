package dev.primacy.chaos.bench;

import dev.primacy.chaos.bench.Series.Load;
import dev.primacy.chaos.bench.Series.Tool;
import java.util.List;
import java.util.Locale;

/**
 * Draws the median write gaps as bars in SVG, on one linear scale. The background is transparent,
 * and all colours are of medium brightness, so the chart suits light and dark pages.
 */
final class WriteGapChart {

  private static final String TEXT = "#737d89";
  private static final int WIDTH = 720;
  private static final int LEFT = 180;
  private static final int TOOL_LEFT = 110;
  private static final int LONGEST_BAR = 480;
  private static final int ROW = 19;
  private static final int BAR = 14;
  private static final int BASELINE = 12;
  private static final int SPACE = 8;

  private final StringBuilder shapes = new StringBuilder();
  private final double pixelsPerMilli;
  private int top;

  private WriteGapChart(List<Series> all) {
    long longest = all.stream().mapToLong(s -> Series.median(s.millis())).max().orElse(0);
    this.pixelsPerMilli = (double) LONGEST_BAR / Math.max(1, longest);
  }

  /**
   * @param scale pgbench's scale in the busy series
   */
  static String svg(List<Series> all, int scale) {
    WriteGapChart chart = new WriteGapChart(all);
    String title = "Seconds without an acknowledged write (median; shorter is better)";
    chart.heading(title);
    for (Load load : all.stream().map(Series::load).distinct().sorted().toList()) {
      chart.top += 2 * SPACE;
      chart.heading(load == Load.BUSY ? "Busy: pgbench at scale " + scale : "Idle: one writer");
      chart.bars(all.stream().filter(s -> s.load() == load).sorted(Series.ORDER).toList());
    }
    return """
    <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d" role="img" font-family="sans-serif" font-size="14">
    <title>%3$s</title>
    %4$s</svg>
    """
        .formatted(WIDTH, chart.top + SPACE, title, chart.shapes);
  }

  private void heading(String words) {
    text(0, TEXT, "bold", words);
    top += ROW;
  }

  private void bars(List<Series> ofOneLoad) {
    for (Series series : ofOneLoad) {
      if (series.tool() == Tool.PRIMACY) {
        top += SPACE;
        text(0, TEXT, "normal", series.scenario().toString());
      }
      String colour = series.tool() == Tool.PRIMACY ? "#2f81f7" : "#c26a12";
      long millis = Series.median(series.millis());
      int length = (int) Math.round(millis * pixelsPerMilli);
      text(TOOL_LEFT, colour, "normal", series.tool().toString());
      shapes.append(
          "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n"
              .formatted(LEFT, top, length, BAR, colour));
      text(LEFT + length + SPACE, colour, "bold", seconds(millis));
      top += ROW;
    }
  }

  private static String seconds(long millis) {
    return String.format(Locale.ROOT, millis < 1000 ? "%.2f" : "%.1f", millis / 1000.0);
  }

  private void text(int left, String colour, String weight, String words) {
    shapes.append(
        "<text x=\"%d\" y=\"%d\" fill=\"%s\" font-weight=\"%s\">%s</text>\n"
            .formatted(left, top + BASELINE, colour, weight, words));
  }
}
