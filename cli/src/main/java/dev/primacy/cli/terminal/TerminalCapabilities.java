package dev.primacy.cli.terminal;

import dev.primacy.manager.overview.Rating;
import dev.primacy.manager.overview.Statement;

/**
 * What the terminal can display.
 *
 * @param hasColours whether escape sequences for colours are written
 * @param hasUnicode whether characters beyond ASCII are written
 */
public record TerminalCapabilities(boolean hasColours, boolean hasUnicode) {

  /** For pipes, files and tests. */
  public static final TerminalCapabilities PLAIN = new TerminalCapabilities(false, false);

  /** The meaning of a text, which determines its colour. */
  public enum Tone {
    PLAIN(""),
    GOOD("32"),
    UNSETTLED("33"),
    BAD("1;31"),
    STRONG("1"),
    FAINT("2");

    private final String code;

    Tone(String code) {
      this.code = code;
    }

    public static Tone of(Rating rating) {
      return switch (rating) {
        case NEUTRAL -> FAINT;
        case GOOD -> GOOD;
        case UNSETTLED -> UNSETTLED;
        case BAD -> BAD;
      };
    }
  }

  public String colorize(Statement statement) {
    return colorize(Tone.of(statement.rating()), statement.words());
  }

  public String colorize(Tone tone, String text) {
    return hasColours && !tone.code.isEmpty() && !text.isBlank()
        ? "\033[" + tone.code + "m" + text + "\033[0m"
        : text;
  }

  /** Returns a horizontal line. */
  public String drawHorizontalLine(int width) {
    return (hasUnicode ? "─" : "-").repeat(width);
  }

  public String arrowSymbol() {
    return hasUnicode ? "→" : "->";
  }

  /** Returns the sign for an unknown value. */
  public String unknownSymbol() {
    return hasUnicode ? "–" : "-";
  }

  /** Replaces characters that the terminal cannot display. Names and addresses contain none. */
  public String replaceUnsupportedCharacters(String text) {
    return hasUnicode ? text : text.replaceAll("[^\\x20-\\x7e\\n]", "?");
  }
}
