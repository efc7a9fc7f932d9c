package dev.primacy.cli.terminal;

import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A text table. Each column is as wide as its widest cell, with two spaces between columns. */
public final class Columns {

  private static final String GAP = "  ";

  private final TerminalCapabilities style;
  private final String indent;
  private final List<List<Cell>> rows = new ArrayList<>();

  public record Cell(String text, Tone tone, boolean isNumber) {

    public static Cell of(String text) {
      return new Cell(text, Tone.PLAIN, false);
    }

    public static Cell of(String text, Tone tone) {
      return new Cell(text, tone, false);
    }

    /** Returns a cell whose column is aligned to the right. */
    public static Cell ofNumber(String text) {
      return new Cell(text, Tone.PLAIN, true);
    }
  }

  public Columns(TerminalCapabilities style, String indent) {
    this.style = style;
    this.indent = indent;
  }

  public Columns addHeader(String... titles) {
    rows.add(Arrays.stream(titles).map(title -> Cell.of(title, Tone.FAINT)).toList());
    return this;
  }

  public Columns addRow(Cell... cells) {
    rows.add(List.of(cells));
    return this;
  }

  public List<String> render() {
    int[] widths = new int[rows.stream().mapToInt(List::size).max().orElse(0)];
    boolean[] numbers = new boolean[widths.length];
    for (List<Cell> row : rows) {
      for (int i = 0; i < row.size(); i++) {
        widths[i] = Math.max(widths[i], row.get(i).text().length());
        numbers[i] |= row.get(i).isNumber();
      }
    }
    return rows.stream().map(row -> renderRow(row, widths, numbers)).toList();
  }

  private String renderRow(List<Cell> row, int[] widths, boolean[] numbers) {
    StringBuilder line = new StringBuilder(indent);
    for (int i = 0; i < row.size(); i++) {
      Cell cell = row.get(i);
      String blanks = " ".repeat(widths[i] - cell.text().length());
      String text = style.colorize(cell.tone(), cell.text());
      line.append(i == 0 ? "" : GAP).append(numbers[i] ? blanks + text : text + blanks);
    }
    return line.toString().stripTrailing();
  }
}
