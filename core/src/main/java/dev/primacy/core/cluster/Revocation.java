package dev.primacy.core.cluster;

/**
 * Records that the managers refuse one certificate. No decision about a cluster depends on it.
 *
 * @param certificate its role, name and serial number
 * @param atMillis the leader's wall clock, for people
 * @param by who requested it, and from which host
 */
public record Revocation(String certificate, long atMillis, String by) {}
