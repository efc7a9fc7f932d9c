package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.Trees;
import dev.primacy.consensus.storage.TestGroup;
import dev.primacy.core.id.ManagerId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stalls, cuts and restarts real members while all of them get commands, and compares every entry
 * that any of them applies.
 *
 * <p>A round has each fault once. {@code -Draft.rounds} sets their number, and {@code -Draft.seed}
 * the order, victims and lengths of the faults. A seed does not repeat the timing of the threads.
 */
final class RandomFaultsIT {

  /** With these, a short run has many elections, snapshots and purges. */
  static final Map<String, String> SETTINGS =
      Map.of(
          "raft.server.rpc.timeout.min", "300ms",
          "raft.server.rpc.timeout.max", "600ms",
          "raft.server.log.segment.size.max", "2KB",
          "raft.server.snapshot.auto.trigger.threshold", "100",
          "raft.server.log.purge.preservation.log.num", "50");

  private static final List<String> MEMBERS = List.of("m1", "m2", "m3");
  private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(1);

  private enum Fault {
    STALL_LEADER,
    STALL_ANY,
    CUT_LEADER,
    CUT_ANY,
    CUT_ONE_LINK,
    MOVE_LEADERSHIP,
    RESTART_LEADER,
    RESTART_ALL,
    MISS_A_PURGED_LOG
  }

  @RegisterExtension private final FaultSeed seed = new FaultSeed();

  private final AppliedEntries entries = new AppliedEntries();
  private final Map<String, TestGroup.Running> running = new ConcurrentHashMap<>();
  private final Map<TestGroup.Running, Semaphore> permits = new ConcurrentHashMap<>();
  private final AtomicLong commands = new AtomicLong();
  private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();

  @TempDir private Path directory;
  private TestGroup group;
  private Partition network;

  @BeforeEach
  void startWritingToThreeMembers() throws IOException {
    group = TestGroup.of(directory, MEMBERS.size());
    network = group.network();
    SETTINGS.forEach(network::set);
    startAll();
    var _ = writer.scheduleWithFixedDelay(this::submitToAll, 0, 10, TimeUnit.MILLISECONDS);
    awaitCommits();
  }

  @AfterEach
  void stopAll() {
    writer.close();
    network.heal();
    group.close();
  }

  @Test
  void allApplyTheSameEntriesAndKeepEachAcknowledgedOne() throws IOException {
    Random random = seed.createRandom();
    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    for (int round = 0; round < FaultSeed.ROUNDS; round++) {
      Collections.shuffle(faults, random);
      for (Fault fault : faults) {
        inject(fault, random);
        long end = commands.get() + 30 + random.nextInt(400);
        awaitUnharmed("the end of the fault", () -> commands.get() > end);
        // Otherwise the next fault comes on top.
        if (random.nextInt(3) > 0) {
          network.heal();
          awaitCommits();
        }
      }
    }
    requireOneHistoryOnAllMembers();
  }

  /** Shows that the test can fail: Raft does not survive disks that forget. */
  @Test
  void lostEntriesAreNoticed() throws IOException {
    group.stopAll();
    for (String id : MEMBERS) {
      Trees.delete(group.directory(id));
    }
    startAll();

    assertThatThrownBy(this::requireOneHistoryOnAllMembers)
        .message()
        .containsAnyOf("in place of", "the state before");
  }

  private void inject(Fault fault, Random random) throws IOException {
    int place = random.nextInt(MEMBERS.size());
    String any = MEMBERS.get(place);
    String other = MEMBERS.get((place + 1 + random.nextInt(2)) % MEMBERS.size());
    String leader = MEMBERS.stream().filter(group::leads).findFirst().orElse(any);
    System.out.printf(
        "%s after %d commits; leader %s, any %s%n",
        fault, entries.countAcknowledged(), leader, any);
    switch (fault) {
      case STALL_LEADER -> network.stall(leader);
      case STALL_ANY -> network.stall(any);
      case CUT_LEADER -> network.cut(leader);
      case CUT_ANY -> network.cut(any);
      case CUT_ONE_LINK -> network.cutLink(leader, any.equals(leader) ? other : any);
      case MOVE_LEADERSHIP ->
          group
              .get(leader)
              .log()
              .transferLeadership(new ManagerId(any.equals(leader) ? other : any));
      case RESTART_LEADER -> {
        network.endStalls();
        group.stop(leader);
        start(leader);
      }
      case RESTART_ALL -> {
        network.endStalls();
        group.stopAll();
        startAll();
      }
      case MISS_A_PURGED_LOG -> restartAfterPurge(any);
    }
  }

  /** The member can then catch up only through a snapshot. */
  private void restartAfterPurge(String id) throws IOException {
    network.heal();
    network.cut(id);
    long next = group.division(id).getRaftLog().getNextIndex();
    group.stop(id);
    network.heal();
    for (String other : group.othersThan(id)) {
      awaitUnharmed("a purge at " + other, () -> group.startOfLog(other) > next);
    }
    start(id);
  }

  private void requireOneHistoryOnAllMembers() {
    network.heal();
    awaitCommits();
    writer.close();
    // This entry also settles those whose fate was unknown.
    awaitUnharmed(
        "a last commit",
        () ->
            TestGroup.answer(group.get(group.leader()).log().confirmLeadership())
                instanceof SubmissionResult.Applied);
    awaitUnharmed(
        "all to catch up",
        () ->
            running.values().stream()
                    .map(member -> member.log().published().index())
                    .distinct()
                    .count()
                == 1);
    long state = entries.requireOneHistory();
    running.forEach((id, member) -> assertThat(member.log().state()).as(id).isEqualTo(state));
    System.out.printf(
        "%d commits in %d terms%n",
        entries.countAcknowledged(), group.get("m1").log().status().term());
  }

  private void submitToAll() {
    for (TestGroup.Running member : running.values()) {
      long command = commands.incrementAndGet();
      // Without a limit, a slow machine would answer every command too late.
      Semaphore free = permits.computeIfAbsent(member, _ -> new Semaphore(8));
      if (free.tryAcquire()) {
        member
            .log()
            .submit(command)
            .thenAccept(answer -> entries.onAnswer(command, answer))
            .thenRun(free::release);
      }
    }
  }

  private void awaitCommits() {
    int before = entries.countAcknowledged();
    awaitUnharmed("commits", () -> entries.countAcknowledged() > before + 10);
  }

  private void awaitUnharmed(String what, Callable<Boolean> condition) {
    await(what)
        .atMost(WAIT_TIMEOUT)
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          entries.requireNoDifference();
          running.forEach((id, member) -> assertThat(member.heard().failure).as(id).isEmpty());
          return condition.call();
        });
  }

  private void startAll() throws IOException {
    for (String id : MEMBERS) {
      start(id);
    }
  }

  private void start(String id) throws IOException {
    WatchedMachine machine =
        new WatchedMachine(entry -> {
          network.awaitEndOfStall(id);
          entries.onApplied(id, entry);
        });
    running.put(id, group.start(id, machine));
  }
}
