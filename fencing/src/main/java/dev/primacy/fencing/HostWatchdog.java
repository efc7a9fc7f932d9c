package dev.primacy.fencing;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.node.WatchdogAction;
import dev.primacy.core.order.Lease;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.units.Units;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.linux.WatchdogDevice;
import dev.primacy.postgres.Findings;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Backs the lease of a primary with the host's watchdog. The device is fed only while the lease is
 * valid. So it resets the host if the lease has expired and the agent has not seen the server end,
 * for whatever reason (decision record 0039).
 */
public final class HostWatchdog implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(HostWatchdog.class);

  private static final long FEED_MILLIS = 250;
  private static final Duration TEST_INTERVAL = Duration.ofSeconds(5);

  private final WatchdogSettings settings;
  private final WatchdogDevice device;
  private final BackgroundTask feeder = BackgroundTask.createCritical("watchdog");

  // All guarded by this.
  private Optional<Lease> lease;
  // Whether an earlier agent may have left the device armed when it died.
  private boolean inherited;
  private boolean leaving;
  private boolean fed;
  private Duration asked = Duration.ZERO;
  private Duration granted = Duration.ZERO;
  private Optional<String> obstacle = Optional.empty();
  // Why the device failed when it was last opened. No test without opening it would show that.
  private Optional<String> failure = Optional.empty();
  private MonoTime testAt = now();
  private MonoTime armAt = now();

  /**
   * @param lease the lease of the agent's previous process
   */
  public HostWatchdog(WatchdogSettings settings, Optional<Lease> lease) {
    this.settings = settings;
    this.device = new WatchdogDevice(settings.device());
    this.lease = lease;
    inherited = device.isArmed();
    feeder.repeat(Duration.ZERO, Duration.ofMillis(FEED_MILLIS), this::feed);
  }

  public synchronized void setLease(Optional<Lease> renewed) {
    lease = renewed;
  }

  /**
   * Disarms the device if the goal that the agent has just saved rules the watchdog out. This
   * happens at once, because a pause must not wait for a server that hangs.
   */
  public synchronized void onGoalAccepted(AgentMemory memory) {
    if (WatchdogAction.isRuledOut(memory)) {
      disarm();
    }
  }

  /**
   * Arms or disarms the device after an observation of the server.
   *
   * @return its timeout, if it is armed and the managers may rely on it
   */
  public synchronized Optional<Duration> armOrDisarm(AgentMemory memory, ObservedServer server) {
    onGoalAccepted(memory);
    WatchdogAction duty = WatchdogAction.of(memory, server);
    if (duty == WatchdogAction.DISARM || (isWithdrawn() && WatchdogAction.mayWithdraw(memory))) {
      disarm();
    }
    if (!device.isOpen() && !inherited) {
      testDeviceIfDue();
      if (duty == WatchdogAction.ARM && !leaving && obstacle.isEmpty() && !now().isBefore(armAt)) {
        validLease().ifPresent(this::arm);
      }
    }
    return device.isOpen() && !isWithdrawn() ? Optional.of(granted) : Optional.empty();
  }

  /** Whether the agent wants to disarm, and first needs the managers to stop relying on it. */
  private boolean isWithdrawn() {
    return leaving
        || (device.isOpen()
            && (!fed
                || lease.filter(held -> !settings.timeoutFor(held).equals(asked)).isPresent()));
  }

  private void testDeviceIfDue() {
    if (!now().isBefore(testAt)) {
      testAt = now().plus(TEST_INTERVAL);
      Optional<String> found = device.findObstacle();
      if (found.isPresent() && !found.equals(obstacle)) {
        LOGGER
            .atLevel(settings.optional() ? Level.INFO : Level.WARN)
            .log("{}", describeFailure(found.get()));
      }
      obstacle = found;
    }
  }

  private void arm(Lease held) {
    asked = settings.timeoutFor(held);
    if (!open(Optional.of(asked))) {
      return;
    }
    if (held.isLongerThan(granted)) {
      device.disarm();
      recordFailure(
          "its timeout of %s is shorter than the lease, so a harmless stall would reset the host; lower failover.delay, or use another device"
              .formatted(Units.formatTime(granted)));
      return;
    }
    LOGGER.info(
        "the watchdog {} is armed: it resets this host if the agent stalls, or PostgreSQL outlives its lease, for {}",
        settings.device(),
        Units.formatTime(granted));
  }

  private boolean open(Optional<Duration> timeout) {
    try {
      granted = device.open(timeout);
      fed = true;
      failure = Optional.empty();
      return true;
    } catch (IOException e) {
      recordFailure(String.valueOf(e.getMessage()));
      return false;
    }
  }

  private void recordFailure(String why) {
    if (failure.filter(why::equals).isEmpty()) {
      LOGGER.warn("{}", describeFailure(why));
    }
    failure = Optional.of(why);
    armAt = now().plus(TEST_INTERVAL);
  }

  private synchronized void feed() {
    // Opening the device feeds it, too.
    if (validLease().isEmpty()) {
      return;
    }
    takeOverArmedDevice();
    if (device.isOpen() && !device.feed()) {
      fed = false;
      recordFailure("it cannot be fed; see: dmesg");
    }
  }

  /**
   * Opens a device that an earlier agent has armed. The device keeps its timeout, because the
   * managers know that value.
   */
  private void takeOverArmedDevice() {
    if (inherited) {
      inherited = false;
      if (open(Optional.empty())) {
        asked = granted;
      }
      // If another program has armed the device, the next test of the device reports that.
      failure = Optional.empty();
    }
  }

  private void disarm() {
    takeOverArmedDevice();
    if (!device.isOpen()) {
      return;
    }
    if (device.disarm()) {
      LOGGER.info("the watchdog {} is disarmed", settings.device());
    } else {
      LOGGER.error(
          "the watchdog {} cannot be disarmed, and may reset this host", settings.device());
    }
  }

  private Optional<Lease> validLease() {
    return lease.filter(held -> !held.isExpired(now()));
  }

  /** Begins a planned end of the agent: the device is disarmed as soon as that is safe. */
  public synchronized void beginShutdown() {
    leaving = true;
  }

  public synchronized boolean isArmed() {
    return device.isOpen() || inherited;
  }

  /** Adds the device to the agent's report, or what is wrong with it. */
  public synchronized void describe(ServerDetails.Builder details) {
    if (settings.optional() && obstacle.or(() -> failure).isPresent()) {
      return;
    }
    obstacle
        .or(() -> failure)
        .map(why ->
            Findings.problem(
                ServerFindingKind.SERVER_FINDING_KIND_WATCHDOG_UNUSABLE,
                "",
                describeFailure(why),
                "to do without it, remove agent.watchdog and restart the agent; this host is then not reset if its agent freezes"))
        .ifPresentOrElse(
            details::addFindings, () -> details.setWatchdog(settings.device().toString()));
  }

  private String describeFailure(String why) {
    return "the watchdog %s cannot be used to fence this primary when its lease expires: %s"
        .formatted(settings.device(), why);
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }

  /** Stops feeding. A device that is still armed then resets the host. */
  @Override
  public void close() {
    feeder.cancel();
  }
}
