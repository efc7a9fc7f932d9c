package dev.primacy.simulation.postgres;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.SETTINGS_ON_COMMAND_LINE;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Simulates how commits wait for synchronous standbys.
 *
 * <p>As in PostgreSQL, no single process knows everything. The checkpointer knows whether sessions
 * wait at all, and each walsender has its own copy of the durability rule. All of them share the
 * highest position that was ever released.
 */
final class SimulatedSyncWait {

  private record Waiter(SimulatedWalRecord record, Runnable acknowledged) {}

  private final SimulatedInstance server;
  private final List<Waiter> waiters = new ArrayList<>();
  // Names of streams that do not come from a server, such as pg_receivewal. They acknowledge all
  // WAL that they receive.
  private final List<String> foreignStandbys = new ArrayList<>();
  private boolean defined;
  private long released;
  // What the standbys would have released without the strangers.
  private long releasedByStandbys;

  SimulatedSyncWait(SimulatedInstance server, boolean defined) {
    this.server = server;
    this.defined = defined;
  }

  /** Whether sessions wait. PostgreSQL's checkpointer sets this flag. */
  boolean isDefined() {
    return defined;
  }

  void flushed(SimulatedWalRecord record, Runnable acknowledged) {
    // The command line outranks ALTER SYSTEM, which could otherwise end all waiting for standbys.
    boolean waits =
        server.disk().synchronousCommit
            || server.host().safeguards().isOn(SETTINGS_ON_COMMAND_LINE);
    if (!waits || !defined || record.end() <= released) {
      acknowledge(new Waiter(record, acknowledged));
    } else {
      waiters.add(new Waiter(record, acknowledged));
      if (!foreignStandbys.isEmpty()) {
        release(server.disk().names);
      }
    }
  }

  List<String> foreignStandbys() {
    return foreignStandbys;
  }

  /** The checkpointer reads the setting. */
  void load(SimulatedSyncStandbyNames names) {
    defined = !names.asksNobody();
    if (!defined) {
      List<Waiter> all = List.copyOf(waiters);
      waiters.clear();
      all.forEach(this::acknowledge);
    }
  }

  /**
   * Called when a walsender has received a reply. By its own copy of the rule, it determines the
   * position that W standbys have reached.
   */
  void release(SimulatedReplicationConnection by) {
    if (by.isSynchronous()) {
      release(by.loaded());
    }
  }

  private void release(SimulatedSyncStandbyNames loaded) {
    List<Long> positions = new ArrayList<>();
    for (SimulatedReplicationConnection link : server.links()) {
      if (link.isSynchronous()) {
        positions.add(link.flushed());
      }
    }
    releasedByStandbys = Math.max(releasedByStandbys, reachedBy(loaded.required(), positions));
    for (String name : foreignStandbys) {
      if (loaded.names(name)) {
        positions.add(server.disk().flushed.end());
      }
    }
    released = Math.max(released, reachedBy(loaded.required(), positions));
    for (Iterator<Waiter> i = waiters.iterator(); i.hasNext(); ) {
      Waiter waiter = i.next();
      if (waiter.record.end() <= released) {
        i.remove();
        acknowledge(waiter);
      }
    }
  }

  private static long reachedBy(int required, List<Long> positions) {
    positions.sort(Comparator.reverseOrder());
    return required == 0 || positions.size() < required ? 0 : positions.get(required - 1);
  }

  private void acknowledge(Waiter waiter) {
    long end = waiter.record.end();
    if (releasedByStandbys < end && end <= released) {
      server.host().witness().acknowledgedByForeignStandby(server.host(), waiter.record);
    } else {
      server.host().witness().acknowledged(server.host(), waiter.record, defined);
    }
    waiter.acknowledged.run();
  }
}
