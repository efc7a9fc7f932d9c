package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.Diagnostic;
import java.util.regex.Pattern;

/**
 * The errors of PostgreSQL, its driver and the system that a diagnostic may quote. A log has no
 * codes, so their words must tell. No words that Primacy itself writes belong here.
 */
enum QuotedError {
  NO_SPACE("No space left"),
  READ_ONLY_VOLUME("Read-only file system"),
  ROLE_REFUSED("password authentication failed|not permitted to log in"),
  NO_CLIENT_RULE("no pg_hba\\.conf entry"),
  CONNECTION_FAILED("[cC]onnection");

  private final Pattern words;

  QuotedError(String words) {
    this.words = Pattern.compile(words);
  }

  boolean isQuotedIn(Diagnostic diagnostic) {
    return words.matcher(diagnostic.getMessage()).find();
  }
}
