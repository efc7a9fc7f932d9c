package dev.primacy.core.wal;

/**
 * The WAL of a node that its primary, or the source, does not have.
 *
 * @param fork the last position that both have
 * @param bytes how much the node has after the fork
 * @param otherBytes how much the other side has after the fork
 */
public record DivergedWal(Position fork, long bytes, long otherBytes) {}
