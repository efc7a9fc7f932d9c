package dev.primacy.core.safeguard;

/**
 * A check that a canary can switch off: a {@link Safeguard} of the product, or a check in the
 * simulator's own model.
 */
public interface SafeguardSwitch {

  /** The name in {@code docs/design/safety-rules.md}. */
  String name();
}
