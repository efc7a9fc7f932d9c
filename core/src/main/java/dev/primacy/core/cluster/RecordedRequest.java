package dev.primacy.core.cluster;

/**
 * An operator's request and the managers' answer, for audits. No decision depends on it.
 *
 * @param atMillis the wall clock of the manager that received the request
 * @param cluster the cluster that the request names; empty if it concerns the managers
 * @param by who sent the request, and from which host
 */
public record RecordedRequest(
    long atMillis, String cluster, String by, String request, String answer) {}
