package dev.primacy.core.safeguard;

import java.util.List;

/** The immutable set of safeguards that are switched on. Production has only {@link #ALL}. */
public final class Safeguards {

  public static final Safeguards ALL = new Safeguards(List.of());

  private final List<SafeguardSwitch> off;

  private Safeguards(List<SafeguardSwitch> off) {
    this.off = off;
  }

  /** For canaries only. An architecture test fails if production code uses this method. */
  public static Safeguards allBut(SafeguardSwitch off) {
    return new Safeguards(List.of(off));
  }

  public boolean isOn(SafeguardSwitch safeguard) {
    return !isOff(safeguard);
  }

  public boolean isOff(SafeguardSwitch safeguard) {
    return off.contains(safeguard);
  }

  public boolean areAllOn() {
    return off.isEmpty();
  }

  @Override
  public String toString() {
    return "all but " + off;
  }
}
