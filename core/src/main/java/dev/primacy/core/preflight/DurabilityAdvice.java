package dev.primacy.core.preflight;

/** Advice that weakens durability. It names the risk before the command. */
public final class DurabilityAdvice {

  /** What {@code synchronous.fallback} puts at risk. */
  public static final String FALLBACK_RISK =
      "new commits may then be only on the primary, and are lost with it";

  private DurabilityAdvice() {}

  public static String describeFallback(String cluster) {
    return describe(
        "let commits go on without the missing standbys; " + FALLBACK_RISK,
        "set " + cluster + " synchronous.fallback=10s");
  }

  /**
   * Returns the advice with its command. The command prints how to undo the change, because that
   * depends on the value that is replaced.
   *
   * @param arguments what follows {@code primacy config}
   */
  public static String describe(String changeAndRisk, String arguments) {
    return changeAndRisk
        + "; the change stays until you undo it; to accept that risk and make the change: primacy config "
        + arguments;
  }
}
