package dev.primacy.core.safeguard;

import java.util.EnumSet;
import java.util.Set;

/** The immutable set of safeguards that are switched on. Production has only {@link #ALL}. */
public final class Safeguards {

  public static final Safeguards ALL = new Safeguards(EnumSet.allOf(Safeguard.class));

  private final Set<Safeguard> on;

  private Safeguards(Set<Safeguard> on) {
    this.on = on;
  }

  /** For canaries only. An architecture test fails if production code uses this method. */
  public static Safeguards allBut(Safeguard off) {
    return new Safeguards(EnumSet.complementOf(EnumSet.of(off)));
  }

  public boolean isOn(Safeguard safeguard) {
    return on.contains(safeguard);
  }

  public boolean isOff(Safeguard safeguard) {
    return !isOn(safeguard);
  }

  @Override
  public String toString() {
    return "all but " + EnumSet.complementOf(EnumSet.copyOf(on));
  }
}
