package dev.primacy.consensus.ratis;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.consensus.Member;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.LifeCycle;

/**
 * Reads the status of a Ratis server. A closed server throws exceptions and is reported as dead.
 */
final class RatisStatusReader {

  private RatisStatusReader() {}

  static LogStatus read(RaftServer server, RaftGroup group, BooleanSupplier mayLead) {
    try {
      return read(server, server.getDivision(group.getGroupId()), mayLead);
    } catch (IOException | IllegalStateException e) {
      return new LogStatus(
          Role.NONE, 0, Optional.empty(), -1, -1, listMembersWithoutProgress(group), -1, false);
    }
  }

  private static List<LogStatus.Member> listMembersWithoutProgress(RaftGroup group) {
    return group.getPeers().stream().map(peer -> readMember(peer, Map.of(), Map.of())).toList();
  }

  private static LogStatus read(
      RaftServer server, RaftServer.Division division, BooleanSupplier mayLead) {
    DivisionInfo info = division.getInfo();
    Map<RaftPeerId, Long> commits = new HashMap<>();
    for (CommitInfoProto commit : division.getCommitInfos()) {
      commits.put(RaftPeerId.valueOf(commit.getServer().getId()), commit.getCommitIndex());
    }
    Map<RaftPeerId, Follower> followers = readFollowers(info, extraHeartbeatMillis(server));
    RaftConfiguration members = division.getRaftConf();
    return new LogStatus(
        readRole(info, mayLead),
        info.getCurrentTerm(),
        Optional.ofNullable(info.getLeaderId()).map(Member::parseManagerId),
        division.getRaftLog().getLastCommittedIndex(),
        info.getLastAppliedIndex(),
        members.getCurrentPeers().stream()
            .sorted(Comparator.comparing(peer -> peer.getId().toString()))
            .map(peer -> readMember(peer, commits, followers))
            .toList(),
        members.getLogEntryIndex(),
        isAlive(server, info));
  }

  static boolean isAlive(RaftServer server, DivisionInfo info) {
    return isAlive(server.getLifeCycleState()) && isAlive(info.getLifeCycleState());
  }

  private static boolean isAlive(LifeCycle.State state) {
    return switch (state) {
      case NEW, STARTING, RUNNING, PAUSING, PAUSED -> true;
      case EXCEPTION, CLOSING, CLOSED -> false;
    };
  }

  private static Role readRole(DivisionInfo info, BooleanSupplier mayLead) {
    return switch (info.getCurrentRole()) {
      case LEADER -> info.isLeaderReady() && mayLead.getAsBoolean() ? Role.LEADER : Role.CANDIDATE;
      case CANDIDATE -> Role.CANDIDATE;
      case FOLLOWER -> Role.FOLLOWER;
      case LISTENER, UNRECOGNIZED -> Role.NONE;
    };
  }

  /** The term in which this member is the leader and has applied everything from before it. */
  static OptionalLong readLeaderTerm(DivisionInfo info) {
    long term = info.getCurrentTerm();
    // If the term changes meanwhile, this member no longer leads.
    return info.isLeaderReady() && info.getCurrentTerm() == term
        ? OptionalLong.of(term)
        : OptionalLong.empty();
  }

  /**
   * Returns how much longer the heartbeat interval is than with the default election timeout. Ratis
   * sends a heartbeat after half the election timeout. This extra time does not count as a
   * follower's silence, because the leader has sent it nothing to answer.
   */
  private static long extraHeartbeatMillis(RaftServer server) {
    long timeout =
        RaftServerConfigKeys.Rpc.timeoutMin(server.getProperties()).toLong(TimeUnit.MILLISECONDS);
    return Math.max(0, timeout - ElectionTimeout.DEFAULT.value().toMillis()) / 2;
  }

  private record Follower(OptionalLong matched, long silentMillis) {}

  /** Combines two lists of followers. Ratis reads them one after the other, so they may differ. */
  private static Map<RaftPeerId, Follower> readFollowers(DivisionInfo info, long extraMillis) {
    if (info.getCurrentRole() != RaftPeerRole.LEADER) {
      return Map.of();
    }
    List<ServerRpcProto> heard = info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
    long[] matched = info.getFollowerMatchIndices();
    Map<RaftPeerId, Follower> followers = new HashMap<>();
    for (int i = 0; i < heard.size(); i++) {
      OptionalLong match =
          matched != null && matched.length == heard.size()
              ? OptionalLong.of(matched[i])
              : OptionalLong.empty();
      followers.put(
          RaftPeerId.valueOf(heard.get(i).getId().getId()),
          new Follower(match, Math.max(0, heard.get(i).getLastRpcElapsedTimeMs() - extraMillis)));
    }
    return Collections.unmodifiableMap(followers);
  }

  private static LogStatus.Member readMember(
      RaftPeer peer, Map<RaftPeerId, Long> commits, Map<RaftPeerId, Follower> followers) {
    Member member = Member.of(peer);
    Long committed = commits.get(peer.getId());
    Follower follower = followers.get(peer.getId());
    return new LogStatus.Member(
        member.id(),
        member.incarnation(),
        member.address(),
        member.api(),
        committed == null ? OptionalLong.empty() : OptionalLong.of(committed),
        follower == null ? OptionalLong.empty() : follower.matched(),
        follower == null ? OptionalLong.empty() : OptionalLong.of(follower.silentMillis()));
  }
}
