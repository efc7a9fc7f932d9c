package dev.primacy.consensus.storage;

import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.Recorder;
import dev.primacy.consensus.ReplicatedStateMachine;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.ratis.Partition;
import dev.primacy.consensus.ratis.RatisLog;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.core.TestPorts;
import dev.primacy.core.id.ManagerId;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.jspecify.annotations.Nullable;

/** A group of real Ratis servers on loopback, each with a directory of its own below one. */
public final class TestGroup implements AutoCloseable {

  public static final Duration WAIT_TIMEOUT = Duration.ofSeconds(20);

  private static final long FOUNDING = 4711;
  // So few that even a busy machine answers the last one in time.
  private static final int BATCH = 50;

  private final Path root;
  private final List<Member> members;
  private final List<Member> joined = new ArrayList<>();
  private final Partition network = new Partition();
  private final SortedMap<String, Running> running = new TreeMap<>();
  private @Nullable TestCa ca;

  /** A started member and the events that it has reported. */
  public record Running(RatisLog<Long, Long, Boolean> log, Recorder<Long> heard) {}

  private TestGroup(Path root, List<Member> members) {
    this.root = root;
    this.members = members;
  }

  public static TestGroup of(Path root, int size) throws IOException {
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= size; i++) {

      members.add(
          Member.forBootstrap(
              new ManagerId("m" + i), "127.0.0.1:" + TestPorts.reserve(), "m" + i + ":7400"));
    }

    return new TestGroup(root, members);
  }

  /** Gives a certificate to each member that starts from now on. */
  public TestGroup useTls() throws IOException {
    ca = TestCa.create(Files.createDirectories(root.resolve("ca")));
    return this;
  }

  /** The same members with directories below another one. */
  TestGroup movedTo(Path elsewhere) {
    return new TestGroup(elsewhere, members);
  }

  public TestGroup startAll() throws IOException {
    return startAll(CounterMachine.RIGHT);
  }

  public TestGroup startAll(ReplicatedStateMachine<Long, Long, Boolean> machine)
      throws IOException {
    for (Member member : members) {
      start(member.id().name(), machine);
    }
    return this;
  }

  public Running start(String id) throws IOException {
    return start(id, CounterMachine.RIGHT);
  }

  public Running start(String id, ReplicatedStateMachine<Long, Long, Boolean> machine)
      throws IOException {
    OpenResult opening =
        Files.exists(directory(id).resolve("identity")) ? recover(id) : bootstrap(id);
    if (!(opening instanceof OpenResult.Ready(RaftDirectory directory))) {
      throw new AssertionError(opening);
    }
    return run(id, directory, machine);
  }

  public Partition network() {
    return network;
  }

  /**
   * Opens a connection to the member and closes it again, so that one of its connections breaks.
   */
  public void breakAConnectionOf(String id) {
    Member member = member(id);
    ManagedChannel passerBy =
        NettyChannelBuilder.forAddress(member.host(), member.port()).usePlaintext().build();
    await().atMost(WAIT_TIMEOUT).until(() -> passerBy.getState(true) == ConnectivityState.READY);
    passerBy.shutdownNow();
  }

  public OpenResult recover(String id) throws IOException {
    return RaftDirectory.recover(directory(id), new ManagerId(id), member(id).address());
  }

  OpenResult bootstrap(String id) throws IOException {
    return RaftDirectory.bootstrap(directory(id), new ManagerId(id), members, FOUNDING);
  }

  public List<Member> members() {
    return members;
  }

  public Member member(String id) {
    return Stream.concat(members.stream(), joined.stream())
        .filter(m -> m.id().name().equals(id))
        .findFirst()
        .orElseThrow();
  }

  public Path directory(String id) {
    return root.resolve(id);
  }

  public Path raftFiles(String id) throws IOException {
    return directory(id)
        .resolve("raft")
        .resolve(MemberIdentity.read(directory(id).resolve("identity")).group().toString());
  }

  public Running get(String id) {
    return Objects.requireNonNull(running.get(id));
  }

  public MemberIdentity identity(String id) {
    return MemberIdentity.forNewGroup(member(id), members, FOUNDING);
  }

  /**
   * Starts a member again, whatever its directory holds, as one that the group has yet to take in.
   */
  public Member startNewcomer(String id, long incarnation) throws IOException {
    return startNewcomer(
        new Member(new ManagerId(id), incarnation, member(id).address(), member(id).api()));
  }

  /** Starts a member with a new name. */
  public Member startAnother(String id) throws IOException {
    joined.add(new Member(new ManagerId(id), 99, "127.0.0.1:" + TestPorts.reserve(), id + ":7400"));
    return startNewcomer(joined.getLast());
  }

  private Member startNewcomer(Member newcomer) throws IOException {
    String id = newcomer.id().name();
    UUID group = identity("m1").group();
    if (!(RaftDirectory.join(directory(id), newcomer, group)
        instanceof OpenResult.Ready(RaftDirectory directory))) {
      throw new AssertionError("cannot join with " + directory(id));
    }
    run(id, directory, CounterMachine.RIGHT);
    return newcomer;
  }

  private Running run(
      String id, RaftDirectory directory, ReplicatedStateMachine<Long, Long, Boolean> machine)
      throws IOException {
    Optional<TlsFiles> tls =
        ca == null ? Optional.empty() : Optional.of(ca.issueAndOpen("manager/" + id));
    Running started =
        new Running(
            RatisLog.open(directory, machine, tls, ElectionTimeout.DEFAULT, network.around(id)),
            new Recorder<>());
    started.log().addListener(started.heard());
    running.put(id, started);
    return started;
  }

  public void stop(String id) {
    Objects.requireNonNull(running.remove(id)).log().close();
  }

  /** Waits until exactly one member is the leader and all running members know it. */
  public String leader() {
    return leaderAmong(Set.copyOf(running.keySet()));
  }

  /** The same for those members that are not cut off. */
  public String leaderAmong(Set<String> connected) {
    return await()
        .atMost(WAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(
            () -> {
              List<String> leading = connected.stream().filter(this::leads).toList();
              return leading.size() == 1
                      && connected.stream().allMatch(id -> follows(id, leading.getFirst()))
                  ? leading.getFirst()
                  : "";
            },
            id -> !id.isEmpty());
  }

  public boolean leads(String id) {
    return get(id).heard().leadsIn.isPresent();
  }

  private boolean follows(String id, String leader) {
    return get(id).heard().leader.filter(known -> known.name().equals(leader)).isPresent();
  }

  /** Everyone running but {@code id}. */
  public Set<String> othersThan(String id) {
    Set<String> others = new TreeSet<>(running.keySet());
    others.remove(id);
    return others;
  }

  public String follower() {
    String leader = leader();
    return running.keySet().stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
  }

  /** Submits {@code number} to the leader, and again if the leader has just changed. */
  public SubmissionResult<Boolean> add(long number) {
    return await()
        .atMost(WAIT_TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(
            () -> answer(get(leader()).log().submit(number)),
            answer -> !(answer instanceof SubmissionResult.NotLeading<Boolean>));
  }

  /** Has the leader take a newcomer in. */
  public GroupChangeResult add(Member newcomer) {
    return within(get(leaderAmong(othersThan(newcomer.id().name()))).log().addMember(newcomer));
  }

  public GroupChangeResult remove(String id) {
    return within(get(leaderAmong(othersThan(id))).log().removeMember(new ManagerId(id)));
  }

  public GroupChangeResult handOver(ManagerId to) {
    return within(get(leader()).log().transferLeadership(to));
  }

  /** Where the log of a running member begins: what lies before is only in snapshots. */
  public long startOfLog(String id) throws IOException {
    return division(id).getRaftLog().getStartIndex();
  }

  public RaftServer.Division division(String id) throws IOException {
    RaftServer server = get(id).log().server();
    return server.getDivision(server.getGroupIds().iterator().next());
  }

  public void addOnes(int count) {
    RatisLog<Long, Long, Boolean> log = get(leader()).log();
    for (int i = 0; i < count; i += BATCH) {
      List<CompletionStage<SubmissionResult<Boolean>>> answers = new ArrayList<>();
      for (int j = i; j < Math.min(count, i + BATCH); j++) {
        answers.add(log.submit(1L));
      }
      for (CompletionStage<SubmissionResult<Boolean>> answer : answers) {
        if (!(answer(answer) instanceof SubmissionResult.Applied<Boolean>)) {
          throw new AssertionError(answer(answer));
        }
      }
    }
  }

  public void awaitState(long expected) {
    await()
        .atMost(WAIT_TIMEOUT)
        .until(() -> running.values().stream().allMatch(r -> r.log().state() == expected));
  }

  public static <R> SubmissionResult<R> answer(CompletionStage<SubmissionResult<R>> stage) {
    return within(stage);
  }

  private static <T> T within(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(40, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    } catch (ExecutionException | TimeoutException e) {
      throw new AssertionError("a stage always completes normally and in time", e);
    }
  }

  /** Stops them at the same time, because each takes two seconds to end Netty's threads. */
  public void stopAll() {
    List<CompletableFuture<Void>> stops =
        running.values().stream()
            .map(member ->
                CompletableFuture.runAsync(member.log()::close, Thread::startVirtualThread))
            .toList();
    running.clear();
    stops.forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    stopAll();
  }
}
