package dev.primacy.core.node;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What applications use on a server, but replication does not copy. No decision depends on it.
 *
 * @param missing what the databases need and this host lacks, each in a few words
 * @param unlogged the largest unlogged tables and the unlogged sequences, in words; only on a
 *     primary
 * @param settings the settings and collation versions that should be the same on each host, by name
 * @param clientRules the rules of {@code pg_hba.conf}, without their options, which may be secret
 * @param complete whether every database was inspected recently
 */
public record ServerInventory(
    List<String> missing,
    List<String> unlogged,
    SortedMap<String, String> settings,
    List<String> clientRules,
    boolean complete) {

  public static final ServerInventory EMPTY =
      new ServerInventory(List.of(), List.of(), new TreeMap<>(), List.of(), true);

  public ServerInventory {
    missing = List.copyOf(missing);
    unlogged = List.copyOf(unlogged);
    settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
    clientRules = List.copyOf(clientRules);
  }

  public ServerInventory incomplete() {
    return new ServerInventory(missing, unlogged, settings, clientRules, false);
  }
}
