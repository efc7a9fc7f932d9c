package dev.primacy.core.operation;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;

/**
 * The proof that a site has stopped its primary for good, so that one other site may take the
 * writes (decision 0049).
 *
 * @param successor the {@link Operation.Following#id} of that site
 * @param epoch the last epoch that the stopped site has begun
 * @param end where the primary's WAL ends on {@code lineage}, after its shutdown checkpoint
 * @param lastTimeline the highest timeline number that the stopped site may have taken
 */
public record Handover(long successor, Epoch epoch, Lineage lineage, Lsn end, int lastTimeline) {}
