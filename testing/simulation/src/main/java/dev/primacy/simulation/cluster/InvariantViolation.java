package dev.primacy.simulation.cluster;

/** Thrown when an invariant does not hold in a simulated run. It ends the run. */
public final class InvariantViolation extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final String invariant;

  public InvariantViolation(Class<?> invariant, String what) {
    this(invariant.getSimpleName(), what);
  }

  public InvariantViolation(String invariant, String what) {
    super(what);
    this.invariant = invariant;
  }

  public String invariant() {
    return invariant;
  }
}
