package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.Diagnostic;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A diagnostic that no other explains.
 *
 * @param cause has the severity of its most urgent effect, and the remedies of all of them
 * @param effect what it means for writes or for a failover, if its own message does not say that
 */
public record RootCause(Diagnostic cause, Optional<Diagnostic> effect) {

  /** Returns the cause, with the effect in front of its message. */
  public Diagnostic toOneLine() {
    return effect
        .map(worst ->
            cause.toBuilder().setMessage(worst.getMessage() + "; " + cause.getMessage()).build())
        .orElse(cause);
  }

  /** Returns the effect, if there is one, and then the cause. */
  public List<Diagnostic> listEffectFirst() {
    return Stream.concat(effect.stream(), Stream.of(cause)).toList();
  }
}
