package dev.primacy.core.cluster;

/**
 * An operator's order and the managers' answer, for audits. No decision depends on it.
 *
 * @param atMillis the wall clock of the manager that received the order
 * @param cluster the cluster that the order names; empty if it concerns the managers
 * @param by who gave the order, and from which host
 */
public record RecordedOrder(
    long atMillis, String cluster, String by, String order, String answer) {}
