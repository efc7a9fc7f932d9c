import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.ProtoUtils;

/** Starts unmodified Ratis servers on loopback, and sends them the messages of their peers. */
abstract class Reproduction {

  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Keeps a lone follower from starting an election while the program plays its leader. */
  static final Map<String, String> NO_ELECTION = electionTimeout("600s", "601s");

  private boolean faultShown;

  /** Calls {@link #trial} and {@link #control}. */
  abstract void run() throws Exception;

  void runAndExit() {
    Logger.getLogger("").setLevel(Level.OFF); // gRPC would print between the results
    int code = 1;
    try {
      IO.println("Ratis " + RaftServer.class.getPackage().getImplementationVersion());
      run();
      code = faultShown ? 2 : 0;
    } catch (Exception | Error e) {
      e.printStackTrace();
    }
    System.exit(code); // Ratis leaves threads behind
  }

  /** Runs a sequence that returns whether the fault showed. */
  void trial(String title, Callable<Boolean> sequence) throws Exception {
    faultShown |= print(title, sequence);
  }

  void control(String title, Callable<Boolean> sequence) throws Exception {
    if (print("Control: " + title, sequence)) {
      throw new IllegalStateException("the control shows the fault too");
    }
  }

  private static boolean print(String title, Callable<Boolean> sequence) throws Exception {
    IO.println(title);
    boolean fault = sequence.call();
    say(fault ? "=> FAULT" : "=> no fault");
    return fault;
  }

  static void say(String format, Object... values) {
    IO.println("  " + format.formatted(values));
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    if (!holdsWithin(TIMEOUT, condition)) {
      throw new TimeoutException("waited in vain for " + what);
    }
  }

  static boolean holdsWithin(Duration time, Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + time.toNanos();
    while (!condition.call()) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      Thread.sleep(1);
    }
    return true;
  }

  static Map<String, String> electionTimeout(String min, String max) {
    return Map.of("raft.server.rpc.timeout.min", min, "raft.server.rpc.timeout.max", max);
  }

  static Map<String, String> with(Map<String, String> settings, String key, Object value) {
    Map<String, String> all = new TreeMap<>(settings);
    all.put(key, value.toString());
    return all;
  }

  static LogEntryProto entry(long term, long index, String command) {
    var entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
    entry
        .getStateMachineLogEntryBuilder()
        .setClientId(ClientId.randomId().toByteString())
        .setLogData(ByteString.copyFromUtf8(command));
    return entry.build();
  }

  /** An AppendEntries request that commits nothing. Without entries, it is a heartbeat. */
  static AppendEntriesRequestProto.Builder append(long term, LogEntryProto... entries) {
    return AppendEntriesRequestProto.newBuilder()
        .setLeaderTerm(term)
        .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
        .addAllEntries(List.of(entries));
  }

  static AppendEntriesRequestProto.Builder appendAfter(
      LogEntryProto previous, long term, LogEntryProto... entries) {
    return append(term, entries).setPreviousLog(TermIndex.valueOf(previous).toProto());
  }

  static String describe(AppendEntriesReplyProto reply) {
    return reply.getResult() + ", matchIndex " + reply.getMatchIndex();
  }

  /**
   * The group of s1, s2 and s3, and an address for s4. The port of a server that does not run stays
   * open and silent, so no message can reach another program.
   */
  static final class Cluster implements AutoCloseable {
    final Path directory = Files.createTempDirectory("ratis-");
    final RaftGroup group;
    private final Map<String, RaftPeer> peers = new TreeMap<>();
    private final Map<String, ServerSocket> ports = new TreeMap<>();
    private final Map<String, Server> running = new TreeMap<>();

    Cluster() throws IOException {
      for (String id : List.of("s1", "s2", "s3", "s4")) {
        String address = "127.0.0.1:" + reservePort(id, 0);
        peers.put(id, RaftPeer.newBuilder().setId(id).setAddress(address).build());
      }
      group = RaftGroup.valueOf(RaftGroupId.randomId(), peer("s1"), peer("s2"), peer("s3"));
    }

    private int reservePort(String id, int port) throws IOException {
      ports.put(id, new ServerSocket(port, 50, InetAddress.ofLiteral("127.0.0.1")));
      return ports.get(id).getLocalPort();
    }

    RaftPeer peer(String id) {
      return peers.get(id);
    }

    Server start(String id, Map<String, String> settings) throws IOException {
      return start(id, id, group, directory, settings);
    }

    /** Starts the server {@code id} at the address of the peer {@code place}. */
    Server start(
        String id, String place, RaftGroup known, Path storage, Map<String, String> settings)
        throws IOException {
      RaftProperties properties = new RaftProperties();
      settings.forEach(properties::set);
      RaftServerConfigKeys.setStorageDir(properties, List.of(storage.resolve(id).toFile()));
      GrpcConfigKeys.Server.setHost(properties, "127.0.0.1");
      GrpcConfigKeys.Server.setPort(properties, ports.get(place).getLocalPort());
      Commands machine = new Commands();
      RaftServer server =
          RaftServer.newBuilder()
              .setServerId(peer(id).getId())
              .setGroup(known)
              .setProperties(properties)
              .setStateMachine(machine)
              .setOption(RaftStorage.StartupOption.RECOVER)
              .build();
      ports.get(place).close();
      server.start();
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(peer(place).getAddress()).usePlaintext().build();
      running.put(place, new Server(server.getDivision(group.getGroupId()), machine, channel));
      return running.get(place);
    }

    void stop(String place) throws IOException {
      running.remove(place).close();
      reservePort(place, ports.get(place).getLocalPort());
    }

    /** A client that sends each request once, to this server. */
    RaftClient client(Server target) {
      return RaftClient.newBuilder()
          .setRaftGroup(group)
          .setLeaderId(target.division().getId())
          .setProperties(new RaftProperties())
          .setRetryPolicy(RetryPolicies.noRetry())
          .build();
    }

    LogEntryProto configuration(long term, long index, String... members) {
      var entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index);
      for (String id : members) {
        entry.getConfigurationEntryBuilder().addPeers(peer(id).getRaftPeerProto());
      }
      return entry.build();
    }

    @Override
    public void close() throws IOException {
      for (Server server : running.values()) {
        server.close();
      }
      for (ServerSocket port : ports.values()) {
        port.close();
      }
      FileUtils.deleteFully(directory);
    }
  }

  static Server awaitLeader(Server... servers) throws Exception {
    List<Server> leaders = new ArrayList<>();
    await("a leader", () -> leaders.addAll(Stream.of(servers).filter(Server::isLeader).toList()));
    return leaders.getFirst();
  }

  /** A running server. Each message goes to its gRPC port, on a stream of its own. */
  record Server(RaftServer.Division division, Commands machine, ManagedChannel channel) {

    String id() {
      return division.getId().toString();
    }

    boolean isLeader() {
      return division.getInfo().isLeaderReady();
    }

    RaftLog log() {
      return division.getRaftLog();
    }

    List<String> members() {
      return division.getRaftConf().getCurrentPeers().stream()
          .map(peer -> peer.getId().toString())
          .sorted()
          .toList();
    }

    AppendEntriesReplyProto call(String sender, AppendEntriesRequestProto.Builder request) {
      return send(sender, request).join();
    }

    CompletableFuture<AppendEntriesReplyProto> send(
        String sender, AppendEntriesRequestProto.Builder request) {
      CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
      RaftServerProtocolServiceGrpc.newStub(channel)
          .withDeadlineAfter(TIMEOUT)
          .appendEntries(
              new StreamObserver<>() {
                @Override
                public void onNext(AppendEntriesReplyProto value) {
                  reply.complete(value);
                }

                @Override
                public void onError(Throwable failure) {
                  reply.completeExceptionally(failure);
                }

                @Override
                public void onCompleted() {}
              })
          .onNext(request.setServerRequest(from(sender)).build());
      return reply;
    }

    boolean votesFor(String candidate, long term, TermIndex lastEntry) {
      return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(TIMEOUT)
          .requestVote(
              RequestVoteRequestProto.newBuilder()
                  .setServerRequest(from(candidate))
                  .setCandidateTerm(term)
                  .setCandidateLastEntry(lastEntry.toProto())
                  .build())
          .getServerReply()
          .getSuccess();
    }

    /** Sends a snapshot in chunks of one byte. Its state is the one command "snapshot". */
    InstallSnapshotResult install(String sender, long term, long index, LogEntryProto configuration)
        throws Exception {
      byte[] state = "snapshot".getBytes(StandardCharsets.UTF_8);
      var call =
          RaftServerProtocolServiceGrpc.newBlockingV2Stub(channel)
              .withDeadlineAfter(TIMEOUT)
              .installSnapshot();
      for (int offset = 0; ; offset++) {
        boolean last = offset == state.length - 1;
        var request =
            InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(from(sender))
                .setLeaderTerm(term)
                .setLastRaftConfigurationLogEntryProto(configuration);
        request
            .getSnapshotChunkBuilder()
            .setRequestId("only")
            .setRequestIndex(offset)
            .setTermIndex(TermIndex.valueOf(term, index).toProto())
            .setDone(last)
            .addFileChunks(
                FileChunkProto.newBuilder()
                    .setFilename("sm/" + SimpleStateMachineStorage.getSnapshotFileName(term, index))
                    .setOffset(offset)
                    .setData(ByteString.copyFrom(state, offset, 1))
                    .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(state)))
                    .setDone(last));
        call.write(request.build());
        InstallSnapshotResult result = call.read().getResult();
        if (last || result != InstallSnapshotResult.SUCCESS) {
          return result;
        }
      }
    }

    private RaftRpcRequestProto from(String sender) {
      return RaftRpcRequestProto.newBuilder()
          .setRequestorId(ByteString.copyFromUtf8(sender))
          .setReplyId(division.getId().toByteString())
          .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(division.getGroup().getGroupId()))
          .build();
    }

    private void close() throws IOException {
      machine.resumeDisk();
      channel.shutdownNow();
      division.getRaftServer().close();
    }
  }

  /** A state machine that lists the commands that it has applied. */
  static final class Commands extends BaseStateMachine {
    final List<String> applied = new CopyOnWriteArrayList<>();
    private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();
    private volatile CompletableFuture<Void> disk = CompletableFuture.completedFuture(null);

    /** Stands in for a slow disk: the log worker waits for {@link #flush} before it writes. */
    void stallDisk() {
      disk = new CompletableFuture<>();
    }

    void resumeDisk() {
      disk.complete(null);
    }

    @Override
    public CompletableFuture<Void> flush(long index) {
      return disk;
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
      LogEntryProto entry = transaction.getLogEntry();
      applied.add(entry.getStateMachineLogEntry().getLogData().toStringUtf8());
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
      return CompletableFuture.completedFuture(Message.EMPTY);
    }

    @Override
    public CompletableFuture<Message> query(Message request) {
      return CompletableFuture.completedFuture(Message.valueOf(applied.toString()));
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage raft)
        throws IOException {
      super.initialize(server, group, raft);
      storage.init(raft);
      reinitialize();
    }

    @Override
    public void pause() {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }

    @Override
    public void reinitialize() throws IOException {
      var snapshot = storage.loadLatestSnapshot();
      if (snapshot != null) {
        applied.clear();
        applied.addAll(Files.readAllLines(snapshot.getFile().getPath()));
        setLastAppliedTermIndex(snapshot.getTermIndex());
      }
      getLifeCycle().transition(LifeCycle.State.STARTING);
      getLifeCycle().transition(LifeCycle.State.RUNNING);
    }

    @Override
    public SimpleStateMachineStorage getStateMachineStorage() {
      return storage;
    }
  }

  /** An ext4 file system in an image file. It needs Linux and root. */
  static final class Disk implements AutoCloseable {
    private final Path directory = Files.createTempDirectory("ratis-disk-");
    final Path mountPoint = directory.resolve("mounted");

    Disk() throws Exception {
      // The long commit interval keeps the journal's timer from syncing by chance.
      shell("truncate -s 64M image && mkfs.ext4 -q image && mkdir mounted");
      shell("mount -o loop,commit=600 image mounted");
    }

    void sync() throws Exception {
      shell("sync --file-system mounted");
    }

    /** Keeps what has reached the block device, and loses what is only in the page cache. */
    void losePower(Cluster cluster, String id) throws Exception {
      shell("cp image copy");
      cluster.stop(id);
      shell("umount --lazy mounted && mount -o loop copy mounted");
    }

    private void shell(String script) throws IOException, InterruptedException {
      Process process =
          new ProcessBuilder("sh", "-c", script).directory(directory.toFile()).inheritIO().start();
      if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new IOException("failed: " + script);
      }
    }

    @Override
    public void close() throws IOException, InterruptedException {
      shell("umount --lazy mounted");
      FileUtils.deleteFully(directory);
    }
  }
}
