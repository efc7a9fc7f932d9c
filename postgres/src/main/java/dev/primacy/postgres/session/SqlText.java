package dev.primacy.postgres.session;

/** Quotes values for SQL statements. */
public final class SqlText {

  private SqlText() {}

  /** Returns a string literal, whatever {@code standard_conforming_strings} says. */
  public static String quoteLiteral(String value) {
    String quoted = "'" + value.replace("\\", "\\\\").replace("'", "''") + "'";
    return value.indexOf('\\') >= 0 ? "E" + quoted : quoted;
  }

  /** Returns a quoted name of a role, a database or another object. */
  public static String quoteIdentifier(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }
}
