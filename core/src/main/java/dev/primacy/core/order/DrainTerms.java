package dev.primacy.core.order;

/**
 * Lets a primary stop without a shutdown checkpoint, once its sessions have ended and the target of
 * the switchover has flushed all WAL (decision 0065).
 *
 * @param target the {@code application_name} under which the target streams
 * @param onlyIfBusy whether a server that is not busy, by {@code StopMethod.isBusy}, stops cleanly
 *     instead
 */
public record DrainTerms(String target, boolean onlyIfBusy) {

  public static DrainTerms always(String target) {
    return new DrainTerms(target, false);
  }

  public static DrainTerms ifBusy(String target) {
    return new DrainTerms(target, true);
  }
}
