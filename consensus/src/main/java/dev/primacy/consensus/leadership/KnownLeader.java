package dev.primacy.consensus.leadership;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.leadership.LeaderSuccession.Survivor;
import dev.primacy.consensus.transport.RaftAppendLock;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/** The current Raft leader, as the local Ratis server sees it. */
public final class KnownLeader {

  private final Supplier<RaftServer> server;
  private final RaftGroupId group;
  private final RaftAppendLock appendLock;

  /**
   * @param server called only after the server has been started
   */
  public KnownLeader(Supplier<RaftServer> server, RaftGroupId group, RaftAppendLock appendLock) {
    this.server = server;
    this.group = group;
    this.appendLock = appendLock;
  }

  private RaftServer.Division raftDivision() throws IOException {
    return server.get().getDivision(group);
  }

  /** A leader, and the term in which it leads. */
  record LeaderTerm(Member leader, long term) {}

  /** The leader that this member follows, if it follows one. */
  Optional<LeaderTerm> current() throws IOException {
    RaftServer.Division division = raftDivision();
    DivisionInfo info = division.getInfo();
    long term = info.getCurrentTerm();
    RaftPeerId leader = info.getLeaderId();
    // The term is read before and after the leader. If it has not changed, the leader belongs to
    // that term, because a term has at most one leader.
    if (leader == null || !info.isFollower() || info.getCurrentTerm() != term) {
      return Optional.empty();
    }
    return Optional.ofNullable(division.getRaftConf().getPeer(leader))
        .map(peer -> new LeaderTerm(Member.of(peer), term));
  }

  /** All voting members, including this one. */
  public List<Member> members() throws IOException {
    return raftDivision().getRaftConf().getCurrentPeers().stream().map(Member::of).toList();
  }

  boolean isSelf(Member member) {
    return server.get().getId().toString().equals(member.peerId());
  }

  Survivor readOwnLogPosition() throws IOException {
    TermIndex last = raftDivision().getRaftLog().getLastEntryTermIndex();
    return new Survivor(
        server.get().getId().toString(), last == null ? TermIndex.INITIAL_VALUE : last);
  }

  /**
   * Makes this member stand for election in the next term, at once and without a pre-vote. Returns
   * whether it did.
   *
   * <p>Ratis offers this call for leadership transfers. Under its lock, it checks that the request
   * comes from the leader of the term. The election itself is an ordinary one: members compare
   * terms, votes and logs as always. It only breaks the assumption behind a leader's lease, which
   * is switched off.
   */
  boolean startElection(LeaderTerm from) throws IOException {
    RaftPeerId leader = RaftPeerId.valueOf(from.leader().peerId());
    StartLeaderElectionRequestProto request =
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(leader.toByteString())
                    .setReplyId(server.get().getId().toByteString())
                    .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group.toByteString())))
            // Index 0 admits any member with an entry of this term. Ratis refuses a member that
            // has none yet.
            .setLeaderLastEntry(TermIndexProto.newBuilder().setTerm(from.term()).setIndex(0))
            .build();
    return appendLock
        .call(() -> server.get().startLeaderElection(request))
        .getServerReply()
        .getSuccess();
  }
}
