package dev.primacy.benchmarks.applications;

/** A way from an application to the primary. */
public enum WayIn {
  PGBOUNCER("PgBouncer"),
  HAPROXY("HAProxy"),
  DATA_SOURCE("the data source for Java"),
  LIBPQ("a libpq string");

  private final String title;

  WayIn(String title) {
    this.title = title;
  }

  /** Without PgBouncer, each connection needs a backend, so pools are smaller. */
  public int countIdleConnections(int ofPgBouncer) {
    return this == PGBOUNCER ? ofPgBouncer : Math.ceilDiv(ofPgBouncer, 4);
  }

  public String title() {
    return title;
  }
}
