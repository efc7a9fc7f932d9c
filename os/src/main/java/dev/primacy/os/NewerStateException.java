package dev.primacy.os;

import java.io.IOException;

/** Thrown if a newer version of Primacy has written a file. Another start would not help. */
public final class NewerStateException extends IOException {

  private static final long serialVersionUID = 1;

  public NewerStateException(String what, String reason) {
    super(
        "a newer version of Primacy wrote %s, and this version cannot read it (%s). Nothing was changed, and PostgreSQL was not stopped. This process takes no part in failovers until you install the newer version again"
            .formatted(what, reason));
  }
}
