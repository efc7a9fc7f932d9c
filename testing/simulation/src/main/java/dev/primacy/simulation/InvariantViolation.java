package dev.primacy.simulation;

/** Thrown when an invariant does not hold in a simulated run. It ends the run. */
final class InvariantViolation extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final String invariant;

  InvariantViolation(Class<?> invariant, String what) {
    this(invariant.getSimpleName(), what);
  }

  InvariantViolation(String invariant, String what) {
    super(what);
    this.invariant = invariant;
  }

  String invariant() {
    return invariant;
  }
}
