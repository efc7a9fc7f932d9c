/**
 * Changes the local PostgreSQL server: creates, starts, attaches, promotes, rewinds and clones it,
 * and loads its durability rule.
 */
@NullMarked
package dev.primacy.replication;

import org.jspecify.annotations.NullMarked;
