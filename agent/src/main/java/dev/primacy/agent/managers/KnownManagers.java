package dev.primacy.agent.managers;

import dev.primacy.api.v1.ManagerAddress;
import dev.primacy.api.v1.ManagerList;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.wire.ValueMapper;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All managers of the group, as one of them has listed them for the agent.
 *
 * @param generation the generation of the managers that decide on the agent's cluster
 * @param index the log index of the entry that set this list
 * @param addresses the gRPC address of each manager, by name
 */
public record KnownManagers(
    RecoveryGeneration generation, long index, SortedMap<String, Address> addresses) {

  static final KnownManagers NONE =
      new KnownManagers(RecoveryGeneration.FIRST, -1, Collections.emptySortedMap());

  public KnownManagers {
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
  }

  /** Reads a manager's message; empty if it names no managers. */
  public static Optional<KnownManagers> read(ManagerList message) {
    SortedMap<String, Address> addresses = new TreeMap<>();
    for (ManagerAddress manager : message.getManagersList()) {
      Address.parse(manager.getAddress())
          .ifPresent(address -> addresses.put(manager.getManager(), address));
    }
    return addresses.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new KnownManagers(
                ValueMapper.read(message.getGeneration()), message.getIndex(), addresses));
  }

  /**
   * Whether {@code received} replaces this list. It does not if it is older, or if it comes from
   * managers that the agent does not obey: they may lead it away from those that decide.
   *
   * @param obeyed the generation whose orders the agent obeys
   */
  boolean isReplacedBy(KnownManagers received, RecoveryGeneration obeyed) {
    return received.generation.equals(obeyed)
        && !received.equals(this)
        && (!generation.equals(obeyed) || received.index >= index);
  }
}
