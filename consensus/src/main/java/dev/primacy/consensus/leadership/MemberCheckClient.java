package dev.primacy.consensus.leadership;

import dev.primacy.api.TcpLimits;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.leadership.KnownLeader.LeaderTerm;
import dev.primacy.consensus.leadership.LeaderSuccession.Survivor;
import dev.primacy.consensus.transport.MemberCheckService;
import dev.primacy.consensus.transport.RaftPortSecurity;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import dev.primacy.raft.v1.StateHashRequest;
import dev.primacy.raft.v1.StateHashResponse;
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
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;

/**
 * Asks the other members whether they, too, find the leader's process gone, and for the hashes of
 * their states.
 */
public final class MemberCheckClient implements AutoCloseable {

  /** A live member answers within milliseconds; a silent one must not delay the others. */
  private static final long DEADLINE_MILLIS = 250;

  // gRPC treats an idle timeout of this length as "never".
  private static final long NEVER_IDLE_DAYS = 31;

  private static final int ROUNDS_PER_QUESTION = 10;

  private final Map<Member, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final ChannelCredentials credentials;
  private long rounds; // only the caller of keepReady uses it

  public MemberCheckClient(Optional<TlsFiles> tls) {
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
    return call(member, MemberCheckService.CHECK_LEADER, question, limitTo(DEADLINE_MILLIS));
  }

  /**
   * Also waits for a connection that is just being opened, because a new leader needs the answer.
   */
  CompletableFuture<StateHashResponse> askForHash(
      Member member, StateHashRequest question, long millis) {
    return call(
        member, MemberCheckService.HASH_STATE, question, limitTo(millis).withWaitForReady());
  }

  private static CallOptions limitTo(long millis) {
    return CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
  }

  private <Q, R> CompletableFuture<R> call(
      Member member, MethodDescriptor<Q, R> method, Q question, CallOptions options) {
    ManagedChannel channel = getOrOpenChannel(member);
    channel.resetConnectBackoff();
    ResponseObserver<R> answered = new ResponseObserver<>();
    ClientCalls.asyncUnaryCall(channel.newCall(method, options), question, answered);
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
                .proxyDetector(_ -> null) // as for Ratis' own connections
                // After a long cut, TCP would retry only after minutes. A keepalive also makes gRPC
                // set TCP_USER_TIMEOUT.
                .keepAliveTime(10, TimeUnit.MINUTES)
                .keepAliveTimeout(TcpLimits.PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, TcpLimits.CONNECT_TIMEOUT_MILLIS)
                .idleTimeout(NEVER_IDLE_DAYS, TimeUnit.DAYS)
                .build());
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  private static final class ResponseObserver<R> implements StreamObserver<R> {

    private final CompletableFuture<R> result = new CompletableFuture<>();

    @Override
    public void onNext(R response) {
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
