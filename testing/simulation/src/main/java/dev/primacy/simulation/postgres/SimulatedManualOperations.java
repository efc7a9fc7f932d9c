package dev.primacy.simulation.postgres;

import static dev.primacy.core.safeguard.Safeguard.SENTINEL_RULE_ON_STANDBY;

import java.util.Optional;

/** Simulates people who act on a server without its agent, for example with {@code pg_ctl}. */
public final class SimulatedManualOperations {

  private final SimulatedHost host;

  SimulatedManualOperations(SimulatedHost host) {
    this.host = host;
  }

  /** Starts the server in the role that its files define. */
  public void start() {
    SimulatedDataDirectory disk = host.disk();
    if (disk != null && !disk.founding && host.instance() == null && disk.canStart()) {
      host.begin(disk.standbySignal);
    }
  }

  /** Stops the server in fast mode. */
  public void stop() {
    host.running()
        .ifPresent(told ->
            told.whenRunning(() -> {
              if (told.isRecovering()) {
                host.quit();
              } else {
                told.beginToStop();
              }
            }));
  }

  /** Restarts the server. It waits for the stop as long as an agent's effect would. */
  public void restart() {
    host.running()
        .ifPresent(before -> {
          stop();
          startAfter(before, host.pace().polls());
        });
  }

  private void startAfter(SimulatedInstance before, int polls) {
    host.clock()
        .after(
            host.pace().step(),
            () -> {
              if (host.instance() != before) {
                start();
              } else if (polls > 0) {
                startAfter(before, polls - 1);
              }
            });
  }

  /** Streams under a standby's name, like {@code pg_receivewal --synchronous}. */
  public void streamAs(String applicationName) {
    host.running().ifPresent(i -> i.sync().strangers().add(applicationName));
  }

  /** Ends a stream that {@link #streamAs} began. */
  public void endStream(String applicationName) {
    Optional.ofNullable(host.instance())
        .ifPresent(i -> i.sync().strangers().remove(applicationName));
  }

  /** Hides the data directory of a server that is down, like a volume that is mounted late. */
  public void mountAfter(long micros) {
    SimulatedDataDirectory disk = host.disk();
    if (disk != null && !disk.founding && host.instance() == null) {
      disk.mountedAt = host.clock().micros() + micros;
    }
  }

  /** Whether there are data that {@link #mountAfter} still hides. */
  public boolean isUnmounted() {
    return host.hasData() && host.disk() == null;
  }

  /**
   * Changes a setting that Primacy owns, and reloads. A standby loses its upstream. A primary gets
   * {@code synchronous_commit = off}, or waits for a standby that does not exist.
   */
  public void changeSetting() {
    host.running()
        .filter(i -> !i.isFrozen())
        .ifPresent(server -> {
          if (server.isRecovering()) {
            server.disk().upstream = Optional.empty();
          } else if (host.dice().chance(0.5)) {
            server.disk().synchronousCommit = false;
          } else {
            server.disk().names = SimulatedSyncStandbyNames.SENTINEL;
          }
          server.reload();
        });
  }

  /**
   * Promotes a standby. A former primary that was restarted by hand is left out until its agent has
   * looked at it: with its old durability rule, it would acknowledge commits that no manager knows
   * of. That is a known gap.
   */
  public void promote() {
    host.running()
        .filter(SimulatedInstance::isRecovering)
        .filter(i -> !i.isFrozen())
        .filter(i ->
            host.safeguards().isOff(SENTINEL_RULE_ON_STANDBY)
                || i.disk().names.equals(SimulatedSyncStandbyNames.SENTINEL))
        .ifPresent(i -> i.recovery().promoteByHand());
  }
}
