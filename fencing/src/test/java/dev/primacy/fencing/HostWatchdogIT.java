package dev.primacy.fencing;

import static dev.primacy.core.given.MemoryBuilder.aMemory;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.StandInWatchdog;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.linux.WatchdogDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the real system calls against a stand-in device. */
final class HostWatchdogIT {

  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final ObservedServer PRIMARY = aPrimary().build();
  private static final AgentMemory UNBACKED = memory(Optional.empty());
  private static final AgentMemory BACKED = memory(Optional.of(LONG));

  @TempDir private Path directory;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  private static AgentMemory memory(Optional<Duration> watchdog) {
    return aMemory()
        .goal(
            new Goal.BePrimary(
                new Epoch(1),
                PrimaryEpoch.Origin.BOOTSTRAPPED,
                Timeline.FIRST,
                Texts.at("1:0"),
                1,
                DurabilityRule.NONE_REQUIRED,
                1,
                Optional.of(LONG),
                watchdog,
                Optional.empty(),
                false,
                List.of(),
                List.of()))
        .build();
  }

  private StandInWatchdog device(String... options) throws IOException {
    StandInWatchdog device = new StandInWatchdog(directory, options);
    opened.push(device);
    return device;
  }

  private HostWatchdog agent(StandInWatchdog device, Optional<Lease> lease) {
    HostWatchdog watchdog =
        new HostWatchdog(new WatchdogSettings(device.device(), SECOND, false), lease);
    opened.push(watchdog);
    return watchdog;
  }

  private static Optional<Lease> lease(Duration length) {
    return Optional.of(new Lease(1, new MonoTime(System.nanoTime()), length));
  }

  private static void awaitEvents(StandInWatchdog device, String... events) {
    await().atMost(LONG).untilAsserted(() -> assertThat(device.events()).containsExactly(events));
  }

  private static String problem(HostWatchdog watchdog) {
    ServerDetails.Builder details = ServerDetails.newBuilder();
    watchdog.describe(details);
    assertThat(details.getWatchdog()).isEmpty();
    return details.getFindings(0).getCause();
  }

  @Test
  void firesAfterTheLeaseAndBeforeTheManagersRelyOnItIfAProcessIsLeft() throws IOException {
    StandInWatchdog device = device();
    HostWatchdog watchdog = agent(device, Optional.empty());
    Optional<Lease> lease = lease(Duration.ofMillis(2500));
    watchdog.setLease(lease);
    Optional<Duration> timeout = watchdog.armOrDisarm(UNBACKED, PRIMARY);
    assertThat(timeout).contains(Duration.ofSeconds(3));
    var _ = watchdog.armOrDisarm(BACKED, new ObservedServer.Down(true));
    awaitEvents(device, "armed", "fired");
    Duration after = new MonoTime(device.lastEventNanos()).since(lease.orElseThrow().asked());
    LeaseTerms terms = new LeaseTerms(lease.orElseThrow().length(), SECOND).withWatchdog(timeout);
    assertThat(after)
        .as("it was fed")
        .isGreaterThan(Duration.ofSeconds(4))
        .isLessThan(terms.lengthWithMargin());
  }

  @Test
  @SuppressWarnings({"NullAway", "NullOptional"}) // null stands for any bug
  void isStillFedAfterAnException() throws IOException {
    TaskSupervisor tasks = TaskSupervisor.install();
    opened.push(tasks);
    StandInWatchdog device = device();
    Files.write(device.device(), new byte[1], StandardOpenOption.WRITE);
    HostWatchdog watchdog = agent(device, null);
    var soon = await().dontCatchUncaughtExceptions().atMost(Duration.ofSeconds(20));
    soon.until(
        () -> tasks.listStatuses(System.nanoTime()).stream().anyMatch(task -> task.failures() > 0));

    watchdog.setLease(lease(LONG));

    // Only the feeding task takes over a device that is armed already.
    soon.until(() -> watchdog.armOrDisarm(BACKED, PRIMARY).isPresent());
  }

  @Test
  void isArmedOnlyUnderALeaseAndDisarmedWhenNoProcessIsLeft() throws IOException {
    StandInWatchdog device = device("grants=90");
    HostWatchdog watchdog = agent(device, Optional.empty());
    assertThat(watchdog.armOrDisarm(UNBACKED, PRIMARY)).isEmpty();
    watchdog.setLease(lease(LONG));
    assertThat(watchdog.armOrDisarm(UNBACKED, aStandby().build())).isEmpty();
    assertThat(watchdog.armOrDisarm(UNBACKED, PRIMARY))
        .as("what the driver grants")
        .contains(Duration.ofSeconds(90));
    assertThat(watchdog.armOrDisarm(BACKED, new ObservedServer.Unresponsive("it hangs")))
        .isPresent();
    assertThat(watchdog.armOrDisarm(BACKED, new ObservedServer.Down(false))).isEmpty();
    awaitEvents(device, "armed", "disarmed");
  }

  @Test
  void anAgentThatLeavesDisarmsOnlyWhenTheManagersKnowIt() throws IOException {
    StandInWatchdog device = device();
    HostWatchdog watchdog = agent(device, lease(LONG));
    assertThat(watchdog.armOrDisarm(BACKED, PRIMARY)).isPresent();
    watchdog.beginShutdown();
    assertThat(watchdog.armOrDisarm(BACKED, PRIMARY)).isEmpty();
    assertThat(watchdog.isArmed()).isTrue();
    assertThat(watchdog.armOrDisarm(UNBACKED, PRIMARY)).isEmpty();
    awaitEvents(device, "armed", "disarmed");
  }

  @Test
  void aPauseDisarmsItWithoutALookAtTheServer() throws IOException {
    StandInWatchdog device = device();
    HostWatchdog watchdog = agent(device, lease(LONG));
    assertThat(watchdog.armOrDisarm(BACKED, PRIMARY)).isPresent();
    watchdog.onGoalAccepted(aMemory().goal(new Goal.Paused(Goal.Paused.Serving.WRITES)).build());
    awaitEvents(device, "armed", "disarmed");
  }

  @Test
  void afterACrashTheNextAgentDisarmsItOnlyWhenTheServerHasEnded() throws IOException {
    StandInWatchdog device = device();
    Files.write(device.device(), new byte[1], StandardOpenOption.WRITE);
    HostWatchdog watchdog = agent(device, Optional.empty());
    assertThat(watchdog.armOrDisarm(BACKED, PRIMARY)).isEmpty();
    assertThat(watchdog.isArmed()).isTrue();
    assertThat(watchdog.armOrDisarm(BACKED, new ObservedServer.Down(false))).isEmpty();
    awaitEvents(device, "armed", "disarmed");
  }

  @Test
  void afterACrashTheNextAgentTakesItOverUnderTheSameLease() throws IOException {
    StandInWatchdog device = device();
    Files.write(device.device(), new byte[1], StandardOpenOption.WRITE);
    HostWatchdog watchdog = agent(device, lease(LONG));
    await()
        .atMost(LONG)
        .until(() -> watchdog.armOrDisarm(BACKED, PRIMARY).equals(Optional.of(LONG)));
    awaitEvents(device, "armed");
  }

  @Test
  void oneThatCannotBeDisarmedIsNeverOpened() throws IOException {
    StandInWatchdog device = device("nowayout=1");
    HostWatchdog watchdog = agent(device, lease(LONG));
    assertThat(watchdog.armOrDisarm(UNBACKED, PRIMARY)).isEmpty();
    assertThat(problem(watchdog)).contains("nowayout=0");
    assertThat(new WatchdogDevice(device.device()).isArmed()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"magic=0, magic close", "grants=59, shorter than the lease"})
  void anUnfitDriverBacksNoLease(String option, String problem) throws IOException {
    StandInWatchdog device = device(option);
    HostWatchdog watchdog = agent(device, lease(LONG));
    assertThat(watchdog.armOrDisarm(UNBACKED, PRIMARY)).isEmpty();
    assertThat(problem(watchdog)).contains(problem);
    awaitEvents(device, "armed", "disarmed");
  }

  @Test
  void oneOfAnotherProgramIsLeftAlone() throws IOException {
    StandInWatchdog device = device();
    opened.push(Files.newOutputStream(device.device(), StandardOpenOption.WRITE));
    HostWatchdog watchdog = agent(device, Optional.empty());
    assertThat(watchdog.armOrDisarm(UNBACKED, aStandby().build())).isEmpty();
    assertThat(problem(watchdog)).contains("another program");
    awaitEvents(device, "armed");
  }
}
