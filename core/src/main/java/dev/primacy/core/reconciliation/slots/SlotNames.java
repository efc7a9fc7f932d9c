package dev.primacy.core.reconciliation.slots;

/**
 * The names of Primacy's own replication slots. No node's name begins with a hyphen, so a name with
 * a second underscore after the prefix never belongs to a node.
 */
public final class SlotNames {

  public static final String PREFIX = "primacy_";

  /** Keeps the WAL that is not archived yet. */
  public static final String ARCHIVE = PREFIX + "_archive";

  /** Begins the name of the slot that keeps the WAL for a clone or a rewind. */
  public static final String CLONE_PREFIX = PREFIX + "_clone_";

  private SlotNames() {}

  /**
   * Returns the name of a node's slot. Slot names contain no hyphens, and node names contain no
   * underscores.
   */
  public static String forNode(String node) {
    return PREFIX + node.replace('-', '_');
  }

  /** Returns the slot of the standby with this {@code application_name}, such as {@code n2_17}. */
  public static String forApplicationName(String applicationName) {
    return forNode(applicationName.replaceFirst("_\\d+$", ""));
  }

  /** Whether the slot belongs to Primacy, and not to another tool. */
  public static boolean isOwn(String slot) {
    return slot.startsWith(PREFIX);
  }

  public static boolean isOfNode(String slot) {
    return isOwn(slot) && !slot.startsWith(PREFIX + "_");
  }
}
