package dev.primacy.core.cluster;

import dev.primacy.core.config.Policy;

/**
 * The automatic failovers in succession, which {@link Policy.Budget} limits. They are forgotten
 * once a primary has lasted, or when an operator resumes failovers.
 *
 * @param crashes how many of them followed a crash of the server
 */
public record RecentFailovers(int count, int crashes) {
  static final RecentFailovers NONE = new RecentFailovers(0, 0);
}
