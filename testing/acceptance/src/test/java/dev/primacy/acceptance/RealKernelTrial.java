package dev.primacy.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.harness.ChaosWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs {@code pg1} on Debian's own kernel in QEMU, and reboots and resets that host while it runs
 * the primary. Emulation is slow, so only outcomes count. No level of the build runs this class,
 * because its name does not end in {@code IT}.
 */
class RealKernelTrial extends OnFreshHosts {

  private static final Path INSTALLATION = Path.of("../../docs/guides/installation.md");
  private static final Path FENCING = Path.of("../../docs/guides/fencing.md");
  private static final Duration EMULATION_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(250);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(15);

  private Process qemu;

  @BeforeEach
  void startVirtualMachine() throws IOException, InterruptedException {
    DebianHosts all = hosts.orElseThrow();
    Path log = directory.resolve("qemu.log");
    qemu =
        new ProcessBuilder(
                "src/virtual-host", all.id("pg1"), all.addresses().toString(), directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    poll().until(() -> !qemu.isAlive() || Files.exists(directory.resolve("console.log")));
    System.out.println(Files.readString(log));
    assertThat(qemu.isAlive()).as(Files.readString(log)).isTrue();
    awaitBootAfter("");
    System.out.println(shell("ssh pg1 'uname -a; stat --file-system --format %T /sys/fs/cgroup'"));
    // Docker no longer resolves the name of pg1.
    shell("for host in pg2 pg3; do ssh $host 'cat >>/etc/hosts' <hosts; done");
  }

  @AfterEach
  void stopVirtualMachine() throws IOException, InterruptedException {
    try {
      System.out.println(
          shell(
              """
              tail -n 30 console.log || true
              primacy history || true
              primacy explain || true
              ssh pg2 journalctl -u primacy-manager || true
              timeout 60 ssh pg1 'top -b -n 1 | head -n 20' || true
              timeout 60 ssh pg1 "journalctl -u 'primacy-*' -u 'ifup@*' -u dbus" || true
              """));
    } finally {
      qemu.destroy();
      qemu.waitFor();
    }
  }

  @Test
  void survivesARebootAHardResetAndAResetByTheWatchdog()
      throws IOException, InterruptedException, SQLException {
    install();
    try (ChaosWriter writer =
        ChaosWriter.start(createDatabase(awaitHealthy()), WRITE_INTERVAL, WRITE_TIMEOUT)) {
      reboot(writer);
      reset(writer);
      hangAgent(writer);
    }
  }

  /** The watchdog is set up before the first reboot, because it must still be usable after one. */
  private static void install() throws IOException, InterruptedException {
    List<String> steps = commands(INSTALLATION);
    shell(steps.get(1) + steps.get(2));
    String key = "  watchdog: {device: /dev/watchdog0}";
    assertThat(FENCING).content().contains("agent:\n" + key);
    shell("ssh pg1 sh -e <<'END'\n%sEND".formatted(commands(FENCING).getFirst()));
    shell("echo '%s' | ssh pg1 'cat >>/etc/primacy/primacy.yaml'".formatted(key));
    // As docs/guides/failover-settings.md says for virtual machines that stall.
    shell(
        """
        for host in pg1 pg2 pg3; do
          ssh $host "sed -i '/^manager:/s/$/\\n  raft: {election_timeout: 5s}/' /etc/primacy/primacy.yaml"
        done
        """);
    shell(
        steps
            .get(3)
            .replaceFirst(
                "(primacy cluster create orders) .*",
                "$1 --timeout 600\nprimacy config set orders failover.delay=30s"));
  }

  private static void reboot(ChaosWriter writer)
      throws IOException, InterruptedException, SQLException {
    String boot = makePrimary(writer);
    int gaps = writer.gaps().size();
    shell("ssh pg1 reboot || [ $? = 255 ] # the host may close the connection first");
    awaitBootAfter(boot);
    assertThat(awaitHealthy()).isNotEqualTo("pg1");
    assertThat(shell("primacy history")).contains("by the shutdown of pg1");
    assertThat(shell("ssh pg1 journalctl --boot=-1 -u primacy-agent"))
        .contains("PostgreSQL has stopped");
    awaitWrites("a reboot", writer, gaps);
    assertNothingLost(writer);
  }

  private void reset(ChaosWriter writer) throws IOException, InterruptedException, SQLException {
    String boot = makePrimary(writer);
    int gaps = writer.gaps().size();
    // The machine stands still until the failover, because a fast one would be back before it.
    sendToMonitor("stop\nsystem_reset");
    assertThat(writer.awaitGap(gaps, EMULATION_TIMEOUT)).isPresent();
    sendToMonitor("cont");
    awaitBootAfter(boot);
    assertThat(awaitHealthy()).isNotEqualTo("pg1");
    awaitWrites("a hard reset", writer, gaps);
    assertNothingLost(writer);
  }

  /** Commits are asynchronous here, so a failover may lose the last ones. */
  private static void hangAgent(ChaosWriter writer)
      throws IOException, InterruptedException, SQLException {
    String boot = makePrimary(writer);
    shell("primacy config set orders synchronous.standbys=0 failover.fence=watchdog --yes");
    awaitWatchdog("active");
    shell("primacy pause orders --reason test");
    awaitWatchdog("inactive");
    shell("primacy resume orders");
    awaitWatchdog("active");
    poll().until(() -> shell("primacy explain || true").contains("of pg1 backs its lease"));
    assertThat(readBootId()).as("an agent that runs feeds the watchdog").isEqualTo(boot);

    int gaps = writer.gaps().size();
    shell("ssh pg1 systemctl kill --kill-who=main -s STOP primacy-agent");
    awaitBootAfter(boot);
    assertThat(writer.awaitGap(gaps, EMULATION_TIMEOUT)).isPresent();
    // Otherwise primacy check would fail, because the containers have no watchdog.
    shell("primacy config unset orders synchronous.standbys failover.fence --yes");
    System.out.println(awaitHealthy() + " is primary: " + writer.compare());
    awaitWrites("a reset by the watchdog", writer, gaps);
  }

  /** Moves the primary to the virtual machine, and returns its boot ID. */
  private static String makePrimary(ChaosWriter writer) throws IOException, InterruptedException {
    if (!awaitHealthy().equals("pg1")) {
      shell("primacy switchover orders --to pg1 --yes --timeout 600 --wait 600");
      assertThat(awaitHealthy()).isEqualTo("pg1");
    }
    assertThat(writer.awaitMore(20, EMULATION_TIMEOUT)).isTrue();
    return readBootId();
  }

  private static String awaitHealthy() throws IOException, InterruptedException {
    shell("primacy check --wait " + EMULATION_TIMEOUT.toSeconds());
    return awaitSteady();
  }

  private static void awaitWrites(String fault, ChaosWriter writer, int gaps) {
    assertThat(writer.awaitMore(10, EMULATION_TIMEOUT)).as(fault).isTrue();
    System.out.println(fault + ": " + writer.gaps().stream().skip(gaps).toList());
  }

  private static void awaitWatchdog(String state) {
    poll()
        .until(
            () -> shell("ssh pg1 cat /sys/class/watchdog/watchdog0/state").strip(), state::equals);
  }

  private static void awaitBootAfter(String boot) {
    poll().until(RealKernelTrial::readBootId, now -> !now.isEmpty() && !now.equals(boot));
  }

  /** Returns an empty text while the host does not answer. */
  private static String readBootId() throws IOException, InterruptedException {
    return shell("timeout 30 ssh pg1 cat /proc/sys/kernel/random/boot_id 2>/dev/null || true");
  }

  private void sendToMonitor(String commands) throws IOException {
    qemu.outputWriter().append(commands).append('\n').flush();
  }

  private static ConditionFactory poll() {
    return await().atMost(EMULATION_TIMEOUT).pollInterval(Duration.ofSeconds(2));
  }
}
