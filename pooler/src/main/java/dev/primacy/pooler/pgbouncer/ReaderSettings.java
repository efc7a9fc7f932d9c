package dev.primacy.pooler.pgbouncer;

import java.nio.file.Path;
import java.time.Duration;

/**
 * Where PgBouncer's read-only databases are, and which servers they may use.
 *
 * @param databases the file with their lines, which pgbouncer.ini includes
 * @param fallsBack whether they lead to the primary while no standby qualifies
 * @param gracePeriod for how long a server that no longer qualifies keeps the readers
 */
public record ReaderSettings(
    Path databases, long maxLagBytes, boolean fallsBack, Duration gracePeriod) {

  /** The end of each such database's name, so that {@code primacy dsn} knows it. */
  public static final String SUFFIX = "_ro";

  /** For how long readers wait for a server, and open transactions may stay on the former one. */
  Duration computeTimeout() {
    return gracePeriod.multipliedBy(2);
  }
}
