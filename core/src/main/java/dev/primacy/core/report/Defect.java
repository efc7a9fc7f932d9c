package dev.primacy.core.report;

/**
 * Something that makes a node a worse primary, whatever WAL it holds.
 *
 * @param subject what is affected, in words that are the same on each host; may be empty
 * @param fix the statements that adapt the database to this host; empty if there are none
 */
public record Defect(Kind kind, String subject, String fix) {
  /** How much a defect counts. A node with more than minor ones is unfit. */
  public enum Weight {
    /** As primary, the node would damage data or crash. */
    CRITICAL,
    /** Some applications would fail. */
    SERIOUS,
    /** It only decides between nodes with equal tags. */
    MINOR
  }

  /** The kinds of defects, the worst first. */
  public enum Kind {
    COLLATION_MISMATCH(
        Weight.CRITICAL, "sorts text by another collation version than a database has recorded"),
    VOLUME_HUNG(Weight.CRITICAL, "has a volume that hangs or refuses writes"),
    REFUSES_CLIENTS(Weight.CRITICAL, "accepts no new connections"),
    DISK_FULL(Weight.CRITICAL, "has a full disk"),
    DAMAGED_PAGES(Weight.CRITICAL, "has damaged pages"),
    MISSING_SOFTWARE(Weight.SERIOUS, "lacks a locale, an extension or a library"),
    CERTIFICATE_EXPIRED(Weight.SERIOUS, "has a certificate that is not valid now"),
    SLOW(Weight.SERIOUS, "has a slow volume or network"),
    HEALTH_PORT_TAKEN(Weight.MINOR, "cannot answer the health checks of load balancers"),
    MISSING_FEATURE(Weight.MINOR, "lacks a feature of the primary"),
    MISSING_CLIENT_RULE(Weight.MINOR, "lacks pg_hba.conf rules of the primary"),
    OTHER_FAILOVER_TOOL(Weight.MINOR, "is also controlled by another failover tool"),
    ARCHIVE_AT_RISK(Weight.MINOR, "cannot read the archive, or lacks WAL that is not archived yet"),
    CANNOT_RESTART(Weight.MINOR, "would not start again after a stop"),
    CONFIGURATION_REFUSED(Weight.MINOR, "cannot use its newest configuration"),
    CANNOT_BE_COPIED(Weight.MINOR, "has an unreadable file, which prevents clones"),
    WATCHDOG_UNUSABLE(Weight.MINOR, "cannot use its watchdog"),
    DISK_LOW(Weight.MINOR, "has little disk space left");

    private final Weight weight;
    private final String description;

    Kind(Weight weight, String description) {
      this.weight = weight;
      this.description = description;
    }

    public Weight weight() {
      return weight;
    }

    /** Continues a sentence that begins with the node's name. */
    public String description() {
      return description;
    }
  }

  /** Returns a defect of the whole node. */
  public static Defect of(Kind kind) {
    return new Defect(kind, "", "");
  }
}
