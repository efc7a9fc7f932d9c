package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.Diagnostic;
import java.util.Optional;

/**
 * A diagnostic that no other explains.
 *
 * @param cause has the severity of its most urgent effect, and the remedies of all of them
 * @param effect what it means for writes or for a failover, if its own message does not say that
 */
public record RootCause(Diagnostic cause, Optional<String> effect) {

  /** Returns the cause, with the effect in front of its message. */
  public Diagnostic toOneLine() {
    return effect
        .map(worst -> cause.toBuilder().setMessage(worst + "; " + cause.getMessage()).build())
        .orElse(cause);
  }
}
