package dev.primacy.core.availability;

/** Says whether applications could commit during some time. */
enum Availability {
  AVAILABLE,
  UNAVAILABLE,
  /** The manager cannot tell. */
  UNOBSERVED,
  /** The cluster has had no primary yet, or another site takes the writes. No total has this. */
  NOT_EXPECTED
}
