package dev.primacy.benchmarks.soak;

/** A defect that is added on purpose, to show that a check can fail. */
public enum PlantedDefect {
  /**
   * Commits wait for no standby, although the policy says so. A partition of the primary shows it.
   */
  LOCAL_COMMITS,
  /** The archive confirms a WAL file, and does not store it. */
  ARCHIVE_HOLE,
  /** An intact standby is cloned. */
  NEEDLESS_CLONE;

  void plant(SoakCluster site) {
    switch (this) {
      case LOCAL_COMMITS ->
          site.executeOnPrimary(
              """
              create function commit_locally() returns trigger language plpgsql
                as 'begin set synchronous_commit = local; return null; end';
              create trigger planted before insert on acknowledged_writes execute function commit_locally()
              """);
      case ARCHIVE_HOLE -> {
        site.archive.set(UnreliableArchive.Condition.DISCARDING);
        site.archiveAllWal();
        site.archive.set(UnreliableArchive.Condition.WORKING);
      }
      case NEEDLESS_CLONE -> site.operator.repeat("reinit --yes " + site.findNextStandby());
    }
  }
}
