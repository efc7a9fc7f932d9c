package dev.primacy.consensus.ratis;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.Member;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;

/** Changes the members of the Raft group, or its leader, by Ratis' own procedures. */
final class RaftGroupAdmin {

  /**
   * Ratis stops adding a new member after ten seconds of silence, but a long log takes longer to
   * copy.
   */
  private static final long MEMBERSHIP_CHANGE_TIMEOUT_MILLIS = 30_000;

  private static final long TRANSFER_TIMEOUT_MILLIS = 2_000;

  /**
   * The longest time for which the leader takes no entries. A successful transfer needs a tenth of
   * it.
   */
  private static final long STEPPING_DOWN_MILLIS = 500;

  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private final RaftServer server;
  private final RaftGroupId group;
  private final ElectionTimeout timeout;

  RaftGroupAdmin(RaftServer server, RaftGroupId group, ElectionTimeout timeout) {
    this.server = server;
    this.group = group;
    this.timeout = timeout;
  }

  /**
   * The leader stops taking entries, waits until the other member has all of them, and tells it to
   * stand for election.
   */
  CompletionStage<GroupChangeResult> transferLeadership(ManagerId manager) {
    try {
      Optional<RaftPeerId> to =
          members().stream()
              .map(RaftPeer::getId)
              .filter(peer -> Member.parseManagerId(peer).equals(manager))
              .findFirst();
      if (to.isEmpty()) {
        return completeAsFailed(manager + " is not in the group");
      }
      TransferLeadershipRequest request =
          new TransferLeadershipRequest(
              client,
              server.getId(),
              group,
              calls.incrementAndGet(),
              to.get(),
              timeout.scaleUpOnly(STEPPING_DOWN_MILLIS));
      return applyTimeout(
          timeout.scaleUpOnly(TRANSFER_TIMEOUT_MILLIS), server.transferLeadershipAsync(request));
    } catch (IOException | RuntimeException e) {
      return completeAsFailed(FailureText.describe(e)); // Ratis also throws while it closes
    }
  }

  /**
   * Adds {@code newcomer} and removes every earlier incarnation of the same manager. The leader
   * first copies its log to it. Only then do the old and the new members agree that it votes.
   */
  CompletionStage<GroupChangeResult> addMember(Member newcomer) {
    return changeMembership(newcomer.id(), Optional.of(newcomer));
  }

  /** Removes every incarnation of the manager. */
  CompletionStage<GroupChangeResult> removeMember(ManagerId manager) {
    return changeMembership(manager, Optional.empty());
  }

  private CompletionStage<GroupChangeResult> changeMembership(
      ManagerId manager, Optional<Member> newcomer) {
    try {
      List<RaftPeer> current = members();
      List<RaftPeer> next = new ArrayList<>(current);
      next.removeIf(peer -> Member.parseManagerId(peer.getId()).equals(manager));
      newcomer.map(Member::toRaftPeer).ifPresent(next::add);
      return applyTimeout(
          MEMBERSHIP_CHANGE_TIMEOUT_MILLIS,
          server.setConfigurationAsync(buildRequest(current, next)));
    } catch (IOException | RuntimeException e) {
      return completeAsFailed(FailureText.describe(e)); // Ratis also throws while it closes
    }
  }

  private List<RaftPeer> members() throws IOException {
    return List.copyOf(server.getDivision(group).getRaftConf().getCurrentPeers());
  }

  /** Ratis makes the change only if the group's members are still {@code current}. */
  private SetConfigurationRequest buildRequest(List<RaftPeer> current, List<RaftPeer> next) {
    return new SetConfigurationRequest(
        client,
        server.getId(),
        group,
        calls.incrementAndGet(),
        SetConfigurationRequest.Arguments.newBuilder()
            .setServersInCurrentConf(current)
            .setServersInNewConf(next)
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .build());
  }

  private static GroupChangeResult readReply(RaftClientReply reply, Throwable failure) {
    if (failure != null) {
      return new GroupChangeResult.Failed(FailureText.describe(failure));
    }
    return reply.isSuccess()
        ? new GroupChangeResult.Done()
        : new GroupChangeResult.Failed(
            Optional.ofNullable(reply.getException()).map(FailureText::describe).orElse("refused"));
  }

  private static CompletionStage<GroupChangeResult> applyTimeout(
      long millis, CompletableFuture<RaftClientReply> reply) {
    return reply
        .handle(RaftGroupAdmin::readReply)
        .completeOnTimeout(
            new GroupChangeResult.Failed("no answer in time"), millis, TimeUnit.MILLISECONDS)
        .minimalCompletionStage();
  }

  private static CompletionStage<GroupChangeResult> completeAsFailed(String reason) {
    return CompletableFuture.completedStage(new GroupChangeResult.Failed(reason));
  }
}
