package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.JoinRequest;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.RecoveryServiceGrpc;
import dev.primacy.api.v1.ReplaceManagerRequest;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.ratis.RatisLog;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.core.TestPorts;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.rpc.ApiServer;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManagerWithoutGroupTest {
  private static final ManagerId SELF = new ManagerId("m1");

  private static final long INCARNATION = 7;

  private final Address api;
  private final Address raft;
  @TempDir private Path directory;

  ManagerWithoutGroupTest() throws IOException {
    api = new Address("127.0.0.1", TestPorts.reserve());
    raft = new Address("127.0.0.1", TestPorts.reserve());
  }

  @Test
  void waitsForTheNextAttemptIfRaftShutsItDownWhileItIsAdded() throws IOException {
    JoinedGroup attempt = beginAttempt();
    ((RatisLog<?, ?, ?>) attempt.log()).server().close();

    waitOnce(attempt, _ -> {});
    assertThat(RaftDirectory.setAside(directory))
        .as("the directory is free for the next attempt")
        .isTrue();
  }

  @Test
  void onlyAnElectionAfterTheLatestRequestEndsTheAttempt() throws IOException {
    JoinedGroup attempt = beginAttempt();
    String group = attempt.group().toString();
    var without = Optional.of(PingResponse.newBuilder().setGroup(group).addMembers("m2.1").build());
    var answers = new TreeMap<>(Map.of(new ManagerId("m2"), without, new ManagerId("m3"), without));
    JoinRequest repeated =
        JoinRequest.newBuilder().setGroup(group).setIncarnation(INCARNATION + 3).build();
    ManagerWithoutGroup waiting =
        waitOnce(
            attempt,
            channel ->
                assertThat(
                        ManagerServiceGrpc.newBlockingStub(channel).join(repeated).getIncarnation())
                    .isEqualTo(INCARNATION));

    appendElectionsUpTo(INCARNATION + 1, attempt);
    waiting.leaveIfLeftOut(answers);
    assertThat(attempt.log().status().alive()).as("goes on").isTrue();

    appendElectionsUpTo(repeated.getIncarnation(), attempt);
    waiting.leaveIfLeftOut(answers);
    assertThat(attempt.log().status().alive()).isFalse();
  }

  @Test
  void saysWhyItCannotReplaceAManager() throws IOException {
    JoinedGroup attempt = beginAttempt();
    try (var _ = attempt.log()) {
      waitOnce(
          attempt,
          channel ->
              assertThatThrownBy(() ->
                      RecoveryServiceGrpc.newBlockingStub(channel)
                          .replaceManager(ReplaceManagerRequest.getDefaultInstance()))
                  .hasMessageStartingWith("UNAVAILABLE: m1 takes no part in a group"));
    }
  }

  private ManagerSettings buildSettings() {
    return new ManagerSettings(
        SELF, directory, List.of(new ManagerSettings.Peer(SELF, api, raft, api)), Optional.empty());
  }

  private JoinedGroup beginAttempt() throws IOException {
    Member self = new Member(SELF, INCARNATION, raft.toString(), api.toString());
    return GroupJoiner.open(
        buildSettings(),
        GroupJoiner.requireOpened(RaftDirectory.join(directory, self, UUID.randomUUID())),
        List.of());
  }

  /** Runs one iteration of the wait, and at its end the calls. */
  private ManagerWithoutGroup waitOnce(JoinedGroup attempt, Consumer<ManagedChannel> calls) {
    ManagedChannel channel =
        ManagedChannelBuilder.forAddress(api.host(), api.port()).usePlaintext().build();
    try (PeerManagers peers = new PeerManagers(buildSettings());
        ApiServer server = new ApiServer(buildSettings())) {
      Runnable endTheWait =
          () -> {
            calls.accept(channel);
            throw new CancellationException();
          };
      var waiting =
          new ManagerWithoutGroup(buildSettings(), peers, server, Optional.empty(), endTheWait);
      assertThatThrownBy(() -> waiting.awaitJoinCompleted(attempt))
          .isInstanceOf(CancellationException.class);
      return waiting;
    } finally {
      channel.shutdownNow();
    }
  }

  /** Each term begins with an entry that lists the members. A newcomer is not among them yet. */
  private static void appendElectionsUpTo(long last, JoinedGroup attempt) throws IOException {
    RaftServer server = ((RatisLog<?, ?, ?>) attempt.log()).server();
    var leader =
        Member.forBootstrap(new ManagerId("m2"), "127.0.0.1:1", "127.0.0.1:2")
            .toRaftPeer()
            .getRaftPeerProto();
    var request =
        AppendEntriesRequestProto.newBuilder()
            .setLeaderTerm(last + 1)
            .setInitializing(true)
            .setLeaderCommit(-1);
    request
        .getServerRequestBuilder()
        .setRequestorId(leader.getId())
        .getRaftGroupIdBuilder()
        .setId(server.getGroupIds().iterator().next().toByteString());
    long known = attempt.log().status().membersIndex();
    if (known >= 0) {
      request.getPreviousLogBuilder().setTerm(known + 1).setIndex(known);
    }
    for (long index = known + 1; index <= last; index++) {
      request
          .addEntriesBuilder()
          .setTerm(index + 1)
          .setIndex(index)
          .getConfigurationEntryBuilder()
          .addPeers(leader);
    }
    var _ = server.appendEntriesAsync(request.build()).join();
    assertThat(attempt.log().status().membersIndex()).isEqualTo(last);
  }
}
