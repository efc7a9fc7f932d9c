package dev.primacy.consensus.leadership;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.leadership.KnownLeader.LeaderTerm;
import dev.primacy.consensus.leadership.LeaderSuccession.Survivor;
import dev.primacy.consensus.transport.LeaderCrashCheckService;
import dev.primacy.consensus.transport.RaftPortSecurity;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import dev.primacy.tls.TlsFiles;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ChannelCredentials;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/** Asks the other members whether they, too, find the leader's process gone. */
public final class LeaderCrashCheckClient implements AutoCloseable {

  /** A live member answers within milliseconds; a silent one must not delay the others. */
  private static final long DEADLINE_MILLIS = 250;

  private static final long NEVER_IDLE_DAYS = 31; // gRPC's own limit: from here on, never

  private static final int ROUNDS_PER_QUESTION = 10;

  private final Map<Member, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final ChannelCredentials credentials;
  private long rounds; // only the caller of keepReady uses it

  public LeaderCrashCheckClient(Optional<TlsFiles> tls) {
    credentials = RaftPortSecurity.createChannelCredentials(tls);
  }

  /**
   * Sends every member an empty question and does not wait for the answers. This opens the
   * connections and loads the classes before an election needs them. An open connection is tested
   * only at every tenth call.
   */
  void keepConnectionsOpen(String asker, Collection<Member> members) {
    boolean all = rounds++ % ROUNDS_PER_QUESTION == 0;
    for (Member member : members) {
      if (all || getOrOpenChannel(member).getState(false) != ConnectivityState.READY) {
        var _ = ask(member, LeaderCheckRequest.newBuilder().setAsker(asker).build());
      }
    }
  }

  /**
   * Returns the members that find the leader gone. Waits for the slowest answer, but not beyond the
   * deadline.
   */
  List<Survivor> findMembersConfirmingCrash(
      String asker, LeaderTerm leaderTerm, Collection<Member> members) {
    LeaderCheckRequest question =
        LeaderCheckRequest.newBuilder()
            .setAsker(asker)
            .setLeader(leaderTerm.leader().peerId())
            .setTerm(leaderTerm.term())
            .build();
    List<CompletableFuture<Optional<Survivor>>> asked = new ArrayList<>();
    for (Member member : members) {
      asked.add(
          ask(member, question)
              .thenApply(response ->
                  response.getGone()
                      ? Optional.of(toSurvivor(member, response))
                      : Optional.<Survivor>empty())
              .exceptionally(_ -> Optional.empty()));
    }
    return asked.stream().map(CompletableFuture::join).flatMap(Optional::stream).toList();
  }

  private CompletableFuture<LeaderCheckResponse> ask(Member member, LeaderCheckRequest question) {
    ManagedChannel channel = getOrOpenChannel(member);
    channel.resetConnectBackoff();
    ResponseObserver answered = new ResponseObserver();
    ClientCalls.asyncUnaryCall(
        channel.newCall(
            LeaderCrashCheckService.CHECK_LEADER,
            CallOptions.DEFAULT.withDeadlineAfter(DEADLINE_MILLIS, TimeUnit.MILLISECONDS)),
        question,
        answered);
    return answered.result;
  }

  private static Survivor toSurvivor(Member member, LeaderCheckResponse response) {
    return new Survivor(
        member.peerId(), TermIndex.valueOf(response.getLastTerm(), response.getLastIndex()));
  }

  private ManagedChannel getOrOpenChannel(Member member) {
    return channels.computeIfAbsent(
        member,
        m ->
            NettyChannelBuilder.forAddress(m.host(), m.port(), credentials)
                .directExecutor()
                .idleTimeout(NEVER_IDLE_DAYS, TimeUnit.DAYS)
                .build());
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  private static final class ResponseObserver implements StreamObserver<LeaderCheckResponse> {

    private final CompletableFuture<LeaderCheckResponse> result = new CompletableFuture<>();

    @Override
    public void onNext(LeaderCheckResponse response) {
      result.complete(response);
    }

    @Override
    public void onError(Throwable failure) {
      result.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      result.completeExceptionally(new IllegalStateException("answered without a word"));
    }
  }
}
