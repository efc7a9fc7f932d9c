package dev.primacy.consensus.ratis;

import static dev.primacy.consensus.ratis.OverwrittenEntryTest.address;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.AppliedState;
import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.storage.TestGroup;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.MD5FileUtil;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One real member on ext4 answers a message, and then loses all that it has not synced. */
final class MemberPowerLossIT {

  @TempDir private Path directory;
  private TestGroup group;
  private ManagedChannel channel;

  @BeforeEach
  void startOnOwnDisk() throws IOException {
    // The journal's timer must not do the member's work.
    shell(
        "truncate -s 32M image && mkfs.ext4 -q image && mkdir disk && mount -o loop,commit=600 image disk");
    group = TestGroup.of(directory.resolve("disk"), 3);
    start();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    group.close();
    shell("umount --lazy disk");
  }

  @Test
  void itDoesNotVoteTwiceInATerm() throws IOException {
    assertThat(votesFor("m2.1", 4)).isTrue();

    losePower();

    assertThat(votesFor("m3.1", 4)).isFalse();
    assertThat(votesFor("m3.1", 5)).isTrue();
  }

  @Test
  void itRemembersTheTermOfItsLeader() throws IOException {
    RaftServer.Division member = group.division("m1");
    var _ =
        member
            .getRaftServer()
            .appendEntries(
                AppendEntriesRequestProto.newBuilder()
                    .setServerRequest(address("m2.1", member))
                    .setLeaderTerm(4)
                    .setLeaderCommit(-1)
                    .build());

    losePower();

    assertThat(group.division("m1").getInfo().getCurrentTerm()).isEqualTo(4);
  }

  @Test
  void itStartsFromASnapshotThatItHasAcknowledged() throws Exception {
    assertThat(sendSnapshot()).isEqualTo(InstallSnapshotResult.SUCCESS);

    losePower();

    assertThat(group.get("m1").log().published().index()).isEqualTo(1999);
    assertThat(group.division("m1").getRaftConf().getLogEntryIndex()).isEqualTo(1500);
  }

  @Test
  void itFailsAndAcknowledgesNothingIfItCannotSync() throws IOException {
    // A failed disk would already stop Ratis' own write. A broken link stops only the sync.
    Path received = Files.createDirectories(group.raftFiles("m1").resolve("tmp"));
    Path link = Files.createSymbolicLink(received.resolve("link"), Path.of("missing"));

    assertThatThrownBy(this::sendSnapshot).isInstanceOf(StatusException.class);

    await().atMost(TestGroup.WAIT_TIMEOUT).until(() -> group.get("m1").heard().failure.isPresent());
    assertThat(group.get("m1").heard().failure.orElseThrow()).contains("cannot sync " + link);
  }

  private InstallSnapshotResult sendSnapshot() throws Exception {
    byte[] snapshot =
        new StateMachineCodec<>(CounterMachine.RIGHT)
            .encodeSnapshot(AppliedState.initial(CounterMachine.RIGHT));
    var request =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(address("m2.1", group.division("m1")))
            .setLeaderTerm(4);
    request
        .getSnapshotChunkBuilder()
        .setRequestId("first")
        .setTermIndex(TermIndex.valueOf(4, 1999).toProto())
        .setDone(true)
        .addFileChunks(
            FileChunkProto.newBuilder()
                .setFilename("sm/snapshot.4_1999")
                .setData(ByteString.copyFrom(snapshot))
                .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(snapshot)))
                .setDone(true));
    request
        .getLastRaftConfigurationLogEntryProtoBuilder()
        .setTerm(4)
        .setIndex(1500)
        .getConfigurationEntryBuilder()
        .addAllPeers(ProtoUtils.toRaftPeerProtos(group.division("m1").getGroup().getPeers()));
    var call =
        RaftServerProtocolServiceGrpc.newBlockingV2Stub(channel)
            .withDeadlineAfter(TestGroup.WAIT_TIMEOUT)
            .installSnapshot();
    call.write(request.build());
    return call.read().getResult();
  }

  private boolean votesFor(String candidate, long term) throws IOException {
    return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TestGroup.WAIT_TIMEOUT)
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(address(candidate, group.division("m1")))
                .setCandidateTerm(term)
                .build())
        .getServerReply()
        .getSuccess();
  }

  /** EXT4_IOC_SHUTDOWN drops the cache. It must never reach the machine's own file system. */
  private void losePower() throws IOException {
    shell(
        "mountpoint disk && perl -e 'open(my $d, \"<\", \"disk\") or die; ioctl($d, 0x8004587D, my $f = pack(\"L\", 2)) or die'");
    stop();
    // Another mount namespace may still hold the old image's device.
    shell("cp image copy && mount -o loop copy disk");
    start();
  }

  private void start() throws IOException {
    group.start("m1");
    channel = NettyChannelBuilder.forTarget(group.member("m1").address()).usePlaintext().build();
  }

  private void shell(String script) {
    ProgramRunner.Ended ended =
        ProgramRunner.run(
            List.of("sh", "-c", "cd \"$1\" && " + script, "sh", directory.toString()),
            "",
            TestGroup.WAIT_TIMEOUT);
    assertThat(ended.succeeded()).as("%s: %s", script, ended.lastLine()).isTrue();
  }
}
