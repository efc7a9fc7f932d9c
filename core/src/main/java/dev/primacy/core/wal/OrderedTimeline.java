package dev.primacy.core.wal;

/**
 * The timeline of a promotion that the managers have ordered. These values and the parent's history
 * file determine every byte of this timeline's history file.
 *
 * @param fork where it leaves its parent
 */
public record OrderedTimeline(Timeline timeline, Position fork) {}
