package dev.primacy.consensus.ratis;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.ProcessGroup;
import dev.primacy.consensus.ProcessGroup.Running;
import dev.primacy.consensus.ratis.WatchedMachine.Application;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the processes of real members with SIGKILL and changes the membership, while all members
 * get commands. It has the checks and the options of {@link RandomFaultsIT}.
 */
@Tag("nightly")
@Tag("alone") // five members keep all cores busy
final class RandomProcessFaultsIT {

  private static final List<String> NAMES = List.of("m1", "m2", "m3", "m4", "m5");
  private static final int MIN_MEMBERS = 3;
  private static final int MAX_UNANSWERED = 8;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private enum Fault {
    KILL_LEADER,
    KILL_ANY,
    KILL_MAJORITY,
    KILL_ALL,
    KILL_DURING_CATCH_UP,
    REPLACE_MEMBER,
    REPLACE_MEMBER_AND_KILL_LEADER,
    RESIZE,
    RESIZE_AND_KILL_LEADER
  }

  @RegisterExtension private final FaultSeed seed = new FaultSeed();

  private final AppliedEntries entries = new AppliedEntries();
  private final AtomicLong commands = new AtomicLong();
  private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();

  @TempDir private Path directory;
  private volatile ProcessGroup group;

  /** The member that is being added or removed. Ratis may tell it to shut down. */
  private volatile Optional<String> changing = Optional.empty();

  @BeforeEach
  void startWritingToThreeMembers() throws IOException {
    group = startGroup(directory.resolve("first"));
    var _ = writer.scheduleWithFixedDelay(this::submitToAll, 0, 10, TimeUnit.MILLISECONDS);
    awaitCommits(10);
  }

  @AfterEach
  void stopAll() {
    writer.close();
    // After a timeout, this tells a member that lags from one that has misread its log.
    group.ids().forEach(id -> System.out.println(id + " ends with " + group.get(id).last("state")));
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
        // Otherwise the next fault comes on top.
        if (random.nextInt(3) > 0) {
          awaitCommits(1 + random.nextInt(100));
        }
      }
    }
    requireOneHistoryOnAllMembers();
  }

  /** Shows that the test can fail: Raft does not survive disks that forget. */
  @Test
  void lostEntriesAreNoticed() throws IOException {
    group.close();
    group = startGroup(directory.resolve("empty"));

    assertThatThrownBy(this::requireOneHistoryOnAllMembers)
        .message()
        .containsAnyOf("in place of", "the state before");
  }

  private void inject(Fault fault, Random random) throws IOException {
    List<String> shuffled = new ArrayList<>(group.ids());
    Collections.shuffle(shuffled, random);
    String any = shuffled.getFirst();
    System.out.printf(
        "%s after %d commits; members %s, any %s%n",
        fault, entries.countAcknowledged(), formatMembers(), any);
    switch (fault) {
      case KILL_LEADER -> killAndStart(List.of(awaitLeader()));
      case KILL_ANY -> killAndStart(List.of(any));
      case KILL_MAJORITY -> killAndStart(shuffled.subList(0, shuffled.size() / 2 + 1));
      case KILL_ALL -> killAndStart(shuffled);
      case KILL_DURING_CATCH_UP -> killDuringCatchUp(any);
      case REPLACE_MEMBER -> replace(any, false);
      case REPLACE_MEMBER_AND_KILL_LEADER -> replace(any, true);
      case RESIZE -> resize(any, random.nextBoolean(), false);
      case RESIZE_AND_KILL_LEADER -> resize(any, random.nextBoolean(), true);
    }
  }

  private void killAndStart(List<String> ids) throws IOException {
    group.kill(ids.toArray(String[]::new));
    for (String id : ids) {
      group.start(id);
    }
  }

  /** The others purge their logs meanwhile, so the member is killed while it needs a snapshot. */
  private void killDuringCatchUp(String id) throws IOException {
    group.kill(id);
    awaitCommits(300);
    group.start(id);
    awaitKnownLeader(id);
    killAndStart(List.of(id));
  }

  private void awaitKnownLeader(String id) {
    awaitUnharmed(
        id + " to know the leader",
        () -> group.get(id).last("leader").filter(l -> NAMES.contains(l.text())).isPresent());
  }

  private void replace(String id, boolean killsLeader) throws IOException {
    group.kill(id);
    add(id, killsLeader);
  }

  private void resize(String any, boolean prefersToGrow, boolean killsLeader) throws IOException {
    List<String> unused = NAMES.stream().filter(id -> !group.ids().contains(id)).toList();
    if (!unused.isEmpty() && (prefersToGrow || group.ids().size() == MIN_MEMBERS)) {
      add(unused.getFirst(), killsLeader);
    } else {
      changeMembership(any, "remove " + any, killsLeader);
      group.kill(any);
      awaitSameMembership();
    }
  }

  private void add(String id, boolean killsLeader) throws IOException {
    Member newcomer = group.startNewcomer(id);
    String request = "add %s %d %s".formatted(id, newcomer.incarnation(), newcomer.address());
    changeMembership(id, request, killsLeader);
    // Leaves out a known fault: "A new member does not vote after a restart" in ratis.md.
    awaitKnownLeader(id);
    awaitSameMembership();
  }

  /** Repeats the request until a leader has committed the change, as an operator would. */
  private void changeMembership(String id, String request, boolean killsLeader) throws IOException {
    changing = Optional.of(id);
    if (killsLeader) {
      killLeaderDuring(id, request);
    }
    await(request)
        .atMost(TIMEOUT.multipliedBy(3))
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          String answer = awaitAnswer(group.get(awaitLeaderOtherThan(id)).ask(request));
          System.out.println(request + ": " + answer);
          return answer.equals("done");
        });
  }

  /** Kills the leader as soon as it has the new membership in its log, committed or not. */
  private void killLeaderDuring(String id, String request) throws IOException {
    // A new leader refuses changes until it has committed an entry.
    awaitUnharmed("a commit", () -> awaitAnswer(submit(group.get(awaitLeaderOtherThan(id)))));
    String leader = awaitLeaderOtherThan(id);
    Running process = group.get(leader);
    String before = awaitAnswer(process.ask("members"));
    CompletableFuture<String> answer = process.ask(request);
    awaitUnharmed(
        "the change to begin",
        () -> answer.isDone() || !awaitAnswer(process.ask("members")).equals(before));
    killAndStart(List.of(leader));
    System.out.printf("%s, and %s was killed: %s%n", request, leader, answer.join());
  }

  private void awaitSameMembership() {
    String expected = formatMembers();
    for (String id : group.ids()) {
      awaitUnharmed(
          id + " to know the members " + expected,
          () -> awaitAnswer(group.get(id).ask("members")).equals(expected));
    }
    changing = Optional.empty();
  }

  private String formatMembers() {
    return group.ids().stream().map(id -> group.member(id).peerId()).collect(joining(" "));
  }

  private String awaitLeader() {
    return await("a leader")
        .atMost(TIMEOUT)
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              requireNoHarm();
              return group.findLeader();
            },
            Optional::isPresent)
        .orElseThrow();
  }

  /** A leader must not remove itself. */
  private String awaitLeaderOtherThan(String id) throws IOException {
    String leader = awaitLeader();
    while (leader.equals(id)) {
      killAndStart(List.of(id));
      leader = awaitLeader();
    }
    return leader;
  }

  private void requireOneHistoryOnAllMembers() {
    awaitCommits(10);
    writer.close();
    // This entry also settles those whose fate was unknown.
    awaitUnharmed("a last commit", () -> awaitAnswer(submit(group.get(awaitLeader()))));
    awaitUnharmed("all to catch up", () -> group.listDistinct("state").size() == 1);
    long state = entries.requireOneHistory();
    assertThat(group.listDistinct("state")).allMatch(line -> line.startsWith(state + " at "));
    System.out.printf("%d commits; members %s%n", entries.countAcknowledged(), formatMembers());
  }

  private void submitToAll() {
    // Without a limit, a slow machine would answer every command too late. A new member joins only
    // when it lags by fewer than ten entries, so it needs a lower one.
    int limit = changing.isPresent() ? 1 : MAX_UNANSWERED;
    for (Running member : group.listRunning()) {
      if (member.countUnanswered() < limit) {
        var _ = submit(member);
      }
    }
  }

  /** Submits a new command. The result says whether it was acknowledged. */
  private CompletableFuture<Boolean> submit(Running member) {
    long command = commands.incrementAndGet();
    return member.ask("submit " + command).thenApply(answer -> onAnswer(command, answer));
  }

  private boolean onAnswer(long command, String answer) {
    switch (answer) {
      case "unknown" -> {}
      case "refused" -> entries.onRefused(command);
      default -> {
        entries.onAcknowledged(command, Long.parseLong(answer));
        return true;
      }
    }
    return false;
  }

  private void onApplied(String id, String line) {
    long[] numbers = Stream.of(line.split(" ", -1)).mapToLong(Long::parseLong).toArray();
    entries.onApplied(id, new Application(numbers[0], numbers[1], numbers[2]));
  }

  private void awaitCommits(int count) {
    int before = entries.countAcknowledged();
    awaitUnharmed("commits", () -> entries.countAcknowledged() >= before + count);
  }

  private static <T> T awaitAnswer(CompletableFuture<T> answer) {
    return answer.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }

  private void awaitUnharmed(String what, Callable<Boolean> condition) {
    await(what)
        .atMost(TIMEOUT)
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> {
          requireNoHarm();
          return condition.call();
        });
  }

  private void requireNoHarm() throws IOException {
    entries.requireNoDifference();
    for (String id : group.ids()) {
      Optional<String> failure = group.get(id).findFailure();
      if (changing.equals(Optional.of(id)) && failure.filter(this::isShutdownByGroup).isPresent()) {
        killAndStart(List.of(id)); // as systemd restarts a manager
      } else {
        assertThat(failure).as("the failure of %s", id).isEmpty();
      }
    }
  }

  private boolean isShutdownByGroup(String failure) {
    return failure.contains("was removed from the group") || failure.contains("has shut down");
  }

  private ProcessGroup startGroup(Path root) throws IOException {
    return ProcessGroup.of(root, MIN_MEMBERS, RandomFaultsIT.SETTINGS, this::onApplied);
  }
}
