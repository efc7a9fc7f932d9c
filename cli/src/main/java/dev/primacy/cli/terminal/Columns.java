package dev.primacy.cli.terminal;

import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.manager.overview.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    public static Cell of(Statement statement) {
      return of(statement.words(), Tone.of(statement.rating()));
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

  /**
   * Renders a table with a header in at most {@code width} characters a line. The cells that do not
   * fit into their row follow below it, each after its column's title. Nothing is cut off.
   */
  public List<String> render(int width) {
    List<List<Cell>> fitting = selectFittingCells(width);
    Columns narrow = new Columns(style, indent);
    narrow.rows.addAll(fitting);
    List<String> firstLines = narrow.render();
    List<String> lines = new ArrayList<>(List.of(firstLines.getFirst()));
    for (int row = 1; row < rows.size(); row++) {
      lines.add(firstLines.get(row));
      for (int column = fitting.get(row).size(); column < rows.get(row).size(); column++) {
        lines.addAll(renderBelow(rows.getFirst().get(column), rows.get(row).get(column), width));
      }
    }
    return lines;
  }

  /**
   * Returns the first cells of each row, as many as fit. A column without cells loses its title.
   */
  private List<List<Cell>> selectFittingCells(int width) {
    List<List<Cell>> fitting = rows.stream().<List<Cell>>map(_ -> new ArrayList<>()).toList();
    int room = width - indent.length();
    for (int column = 0; column < rows.getFirst().size(); column++) {
      Cell title = rows.getFirst().get(column);
      int widest = 0;
      for (int row = 1; row < rows.size(); row++) {
        Cell cell = rows.get(row).get(column);
        int needed = Math.max(title.text().length(), cell.text().length());
        if (fitting.get(row).size() == column && needed <= room && !cell.text().contains("\n")) {
          fitting.get(row).add(cell);
          widest = Math.max(widest, needed);
        }
      }
      if (widest > 0) {
        fitting.getFirst().add(title);
      }
      room -= widest + GAP.length();
    }
    return fitting;
  }

  private List<String> renderBelow(Cell title, Cell cell, int width) {
    String label = indent + "%11s".formatted(title.text().toLowerCase(Locale.ROOT)) + GAP;
    // Breaks at a space. Only a word that is longer than a line is split.
    Pattern piece =
        Pattern.compile("\\S.{0,%1$d}(?!\\S)|\\S.{0,%1$d}".formatted(width - label.length() - 1));
    List<String> lines = new ArrayList<>();
    for (Matcher found = piece.matcher(cell.text()); found.find(); ) {
      String start =
          lines.isEmpty() ? style.colorize(Tone.FAINT, label) : " ".repeat(label.length());
      lines.add(start + style.colorize(cell.tone(), found.group().stripTrailing()));
    }
    return lines;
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
