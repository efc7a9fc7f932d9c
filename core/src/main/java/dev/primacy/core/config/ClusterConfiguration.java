package dev.primacy.core.config;

/**
 * Everything that operators set for a whole cluster.
 *
 * @param version 1 for a new cluster, and one more with each change
 */
public record ClusterConfiguration(long version, Policy policy, PostgresConfiguration postgres) {

  public static final ClusterConfiguration DEFAULT = createInitial(Policy.DEFAULT);

  /** The configuration of a new cluster that sets nothing for PostgreSQL. */
  public static ClusterConfiguration createInitial(Policy policy) {
    return new ClusterConfiguration(1, policy, PostgresConfiguration.NONE);
  }

  /** The next version; this one if nothing changes. */
  public ClusterConfiguration withNextVersion(Policy newPolicy, PostgresConfiguration newPostgres) {
    return newPolicy.equals(policy) && newPostgres.equals(postgres)
        ? this
        : new ClusterConfiguration(version + 1, newPolicy, newPostgres);
  }
}
