package dev.primacy.core.view;

import dev.primacy.core.wal.Position;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a manager knows of the WAL of the newest chosen primary. It limits how much an asynchronous
 * failover can lose.
 *
 * @param lastSampled the end of the WAL when the primary was last seen running; empty if the
 *     primary stopped too long after that
 * @param inFlightBytes how much of that WAL was at most about a second old then
 * @param unseenBytes the most bytes of WAL that the primary may have written since; empty if
 *     unknown
 */
public record PrimaryWal(
    Optional<Position> lastSampled, long inFlightBytes, OptionalLong unseenBytes) {}
