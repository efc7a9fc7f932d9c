package dev.primacy.os.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A Linux watchdog device. Opening it arms it, so all that can be known beforehand is read from
 * sysfs. Not thread-safe.
 */
public final class WatchdogDevice {

  // From linux/watchdog.h.
  private static final long GET_SUPPORT = 0x80285700L;
  private static final long SET_TIMEOUT = 0xC0045706L;
  private static final long GET_TIMEOUT = 0x80045707L;
  private static final int HAS_MAGIC_CLOSE = 0x0100;
  private static final byte MAGIC_CLOSE = 'V';

  private static final String BUSY =
      "another program has armed it; stop that program (RuntimeWatchdogSec of systemd, watchdog, sbd, Patroni), or name another device";

  private final Path device;
  private OptionalInt descriptor = OptionalInt.empty();

  public WatchdogDevice(Path device) {
    this.device = device;
  }

  /** Returns why the device could not be armed now. Does not open it. */
  public Optional<String> findObstacle() {
    return findLastingObstacle().or(() -> isArmed() ? Optional.of(BUSY) : Optional.empty());
  }

  private Optional<String> findLastingObstacle() {
    if (!Files.exists(device)) {
      return Optional.of("it does not exist; load its driver, or: modprobe softdog");
    }
    if (!Files.isWritable(device)) {
      return Optional.of(
          "the agent may not write to it; give it to the agent's user with a udev rule, and allow it in the unit (DeviceAllow)");
    }
    return switch (readSysfsAttribute("nowayout")) {
      case "0" -> Optional.empty();
      case "1" ->
          Optional.of(
              "it cannot be disarmed, so a restart of the agent would reset the host; load its driver with nowayout=0");
      default ->
          Optional.of(
              "/sys/class/watchdog does not say whether it can be disarmed; name a device such as /dev/watchdog0");
    };
  }

  /** Whether any process has armed it, even one that has died since. */
  public boolean isArmed() {
    return readSysfsAttribute("state").equals("active");
  }

  private String readSysfsAttribute(String name) {
    try {
      Path real = device.toRealPath();
      String file = String.valueOf(real.getFileName());
      // "watchdog" is the old name of the first device.
      String own = file.equals("watchdog") ? "watchdog0" : file;
      // From /dev, this leads to /sys.
      return Files.readString(real.resolveSibling("../sys/class/watchdog/" + own + "/" + name))
          .strip();
    } catch (IOException e) {
      return "";
    }
  }

  public boolean isOpen() {
    return descriptor.isPresent();
  }

  /**
   * Arms and feeds the device. Returns the timeout that the driver has granted.
   *
   * @param timeout the timeout to ask for; empty to keep the present one
   * @throws IOException if it is unusable, with the reason and the fix; it is then closed
   */
  public Duration open(Optional<Duration> timeout) throws IOException {
    Optional<String> obstacle = findLastingObstacle();
    if (obstacle.isPresent()) {
      throw new IOException(obstacle.get());
    }
    descriptor = Libc.openDevice(device);
    int open =
        descriptor.orElseThrow(
            () -> new IOException(isArmed() ? BUSY : "it cannot be opened; see: dmesg"));
    if ((Libc.ioctl(open, GET_SUPPORT, 0).orElse(0) & HAS_MAGIC_CLOSE) == 0) {
      disarm();
      throw new IOException(
          "its driver would disarm it if the agent died; use one that supports the magic close");
    }
    // A driver may round the timeout, or refuse it and keep its own.
    timeout.ifPresent(asked -> Libc.ioctl(open, SET_TIMEOUT, Math.toIntExact(asked.toSeconds())));
    int granted = Libc.ioctl(open, GET_TIMEOUT, 0).orElse(0);
    if (granted <= 0) {
      disarm();
      throw new IOException("its driver does not tell its timeout; use another device");
    }
    return Duration.ofSeconds(granted);
  }

  /** Starts the timeout again. Returns false on failure. */
  public boolean feed() {
    return Libc.write(descriptor.orElseThrow(), (byte) 0);
  }

  /** Disarms and closes the device. Returns false if it stays armed. */
  public boolean disarm() {
    int open = descriptor.orElseThrow();
    descriptor = OptionalInt.empty();
    boolean written = Libc.write(open, MAGIC_CLOSE);
    Libc.close(open);
    return written;
  }
}
