package dev.primacy.core.availability;

/** Says whether applications could commit during some time. */
public enum Availability {
  AVAILABLE,
  UNAVAILABLE,
  /** The manager cannot tell whether applications could commit. No counter includes this time. */
  UNOBSERVED,
  /** The cluster has had no primary yet, or another site takes the writes. */
  NOT_EXPECTED
}
