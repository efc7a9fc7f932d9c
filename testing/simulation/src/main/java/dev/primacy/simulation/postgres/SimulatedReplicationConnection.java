package dev.primacy.simulation.postgres;

/** One simulated replication connection, between a walsender and a walreceiver. */
final class SimulatedReplicationConnection {

  private final SimulatedInstance upstream;
  private final SimulatedInstance standby;
  private final SimulatedWalReceiver receiver;
  private final String name;
  private final int pid;
  // The standby's history is another one: it reports its position once and then gives up.
  private final boolean hopeless;

  private SimulatedSyncStandbyNames loaded;
  private boolean streaming;
  private boolean sending = true;
  private boolean shipping;
  private long sent;
  private long flushed;
  private long heardAt;
  private long lastShipped;
  private long lastReplied;

  SimulatedReplicationConnection(
      SimulatedInstance upstream, SimulatedWalReceiver receiver, boolean hopeless) {
    this.upstream = upstream;
    this.standby = receiver.standby();
    this.receiver = receiver;
    this.name = receiver.upstream().applicationName();
    this.hopeless = hopeless;
    this.pid = upstream.nextPid();
    this.loaded = upstream.disk().names;
    this.heardAt = upstream.host().clock().micros();
    this.sent = standby.disk().flushed.end();
  }

  int pid() {
    return pid;
  }

  /** The slot that it holds; empty for none. */
  String slot() {
    return receiver.slot();
  }

  String name() {
    return name;
  }

  SimulatedSyncStandbyNames loaded() {
    return loaded;
  }

  long flushed() {
    return flushed;
  }

  boolean isOrphaned() {
    return receiver.isEnded() || standby.isEnded();
  }

  boolean isStreaming() {
    return streaming;
  }

  SimulatedInstance standby() {
    return standby;
  }

  /** Whether the standby's replies count, by the walsender's own copy of the durability rule. */
  boolean isSynchronous() {
    return streaming && !upstream.isRecovering() && loaded.names(name);
  }

  void open() {
    reply();
    upstream.later(upstream.pace().step(), () -> streaming = true);
    upstream.later(timeout(), this::watch);
    standby.later(standby.pace().status(), this::status);
    if (hopeless) {
      standby.later(standby.pace().step() * 4, receiver::end);
    }
    ship();
  }

  /** The walsender reads the settings again. */
  void reload() {
    upstream.later(
        upstream.random().mostly(upstream.pace().reload(), upstream.pace().reload() * 20),
        () -> {
          loaded = upstream.disk().names;
          upstream.sync().release(this);
        });
  }

  void ship() {
    if (shipping || !sending || hopeless) {
      return;
    }
    shipping = true;
    upstream.later(upstream.random().between(1, upstream.pace().flush()), this::shipNow);
  }

  private void shipNow() {
    shipping = false;
    SimulatedWalRecord end = upstream.sendable();
    if (!sending || end.end() <= sent) {
      return;
    }
    if (!upstream.near().reaches(upstream.host(), standby.host())) {
      shipping = true;
      upstream.later(upstream.pace().retry(), this::shipNow);
      return;
    }
    boolean whole = end.end() - sent <= SimulatedWalRecord.BYTES || !upstream.random().chance(0.3);
    SimulatedWalRecord part = whole ? end : end.back(1);
    long partBytes = whole ? 0 : upstream.random().between(1, end.end() - part.end() - 1);
    if (part.end() > sent) {
      sent = part.end();
      long now = upstream.host().clock().micros();
      lastShipped = Math.max(now + upstream.near().latency(), lastShipped + 1);
      upstream
          .host()
          .clock()
          .after(
              lastShipped - now,
              () -> standby.whenRunning(() -> receiver.receive(part, partBytes, this)));
    }
    ship();
  }

  /** The receiver reports how far it has flushed, whatever the timeline. */
  void reply() {
    if (!standby.near().reaches(standby.host(), upstream.host())) {
      return;
    }
    if (upstream.isEnded() || !sending) {
      receiver.end();
      return;
    }
    SimulatedWalRecord held = standby.disk().flushed;
    long claimed = held.end() + standby.disk().partBytes;
    long now = standby.host().clock().micros();
    lastReplied = Math.max(now + standby.near().latency(), lastReplied + 1);
    // Messages under way, or in the socket of a frozen server, arrive even if the standby has
    // ended.
    standby
        .host()
        .clock()
        .after(lastReplied - now, () -> upstream.whenRunning(() -> take(held, claimed)));
  }

  private void take(SimulatedWalRecord held, long claimed) {
    if (!sending) {
      return;
    }
    heardAt = upstream.host().clock().micros();
    flushed = claimed;
    upstream.disk().slots.move(slot(), held.lsn());
    if (!upstream.isRecovering() && loaded.names(name)) {
      upstream
          .host()
          .witness()
          .claimed(upstream.host(), upstream.disk().written, standby.host(), held, claimed);
    }
    upstream.sync().release(this);
    upstream.releaseToConsumers();
    ship();
  }

  private void status() {
    if (!receiver.isEnded()) {
      reply();
      standby.later(standby.pace().status(), this::status);
    }
  }

  /** Whether the primary's agent no longer reports this walsender. */
  boolean isSilent() {
    return upstream.host().clock().micros() - heardAt >= upstream.pace().senderTimeout();
  }

  /** PostgreSQL waits 60 s for a silent standby, and the agent 2 s. */
  private long timeout() {
    return 30 * upstream.pace().senderTimeout();
  }

  private void watch() {
    long silent = upstream.host().clock().micros() - heardAt;
    if (!sending) {
      return;
    }
    if (silent >= timeout()) {
      endSender();
    } else {
      upstream.later(timeout() - silent, this::watch);
    }
  }

  /** Ends the walsender. The receiver notices it if the network is open. */
  void endSender() {
    if (!sending) {
      return;
    }
    sending = false;
    upstream.gone(this);
    if (upstream.near().reaches(upstream.host(), standby.host())) {
      long now = upstream.host().clock().micros();
      lastShipped = Math.max(now + upstream.near().latency(), lastShipped + 1);
      upstream.host().clock().after(lastShipped - now, () -> standby.whenRunning(receiver::end));
    }
  }

  /** Called when the receiver has ended. The walsender notices it after the messages under way. */
  void receiverEnded() {
    if (standby.near().reaches(standby.host(), upstream.host())) {
      long now = standby.host().clock().micros();
      lastReplied = Math.max(now + standby.near().latency(), lastReplied + 1);
      standby.host().clock().after(lastReplied - now, () -> upstream.whenRunning(this::endSender));
    }
  }
}
