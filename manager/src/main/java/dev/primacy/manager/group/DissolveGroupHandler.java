package dev.primacy.manager.group;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.LeaveGroupRequest;
import dev.primacy.api.v1.LeaveGroupResponse;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import io.grpc.Context;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Handles requests to end a group of managers that has lost its majority for good.
 *
 * @param left receives the reason when this manager has left its group
 */
public record DissolveGroupHandler(
    ManagerSettings settings, JoinedGroup membership, PeerManagers peers, Consumer<String> left) {

  public LeaveGroupResponse handle(LeaveGroupRequest request) {
    requireLost();
    GroupDissolution end = new GroupDissolution(settings, peers, request.getLostManagersList());
    LeaveGroupResponse members = end.listRemainingMembers(true);
    if (!request.getDryRun()) {
      end.askOthersToLeave();
      leaveGroupLocally();
    }
    return members;
  }

  /** Makes this manager leave its group. Refused while the group has a leader. */
  public void leaveGroupLocally() {
    requireLost();
    try {
      RaftDirectory.markToLeave(settings.dataDir());
    } catch (IOException e) {
      throw Refusal.of(
              Reason.NOT_READY,
              "this manager cannot leave its group: check space and permissions of "
                  + settings.dataDir())
          .toException();
    }
    // Leaving closes the port, so it waits until the current call has ended with its answer.
    String reason = "an operator dissolved its group, which had lost its majority for good";
    Context.current().addListener(_ -> left.accept(reason), Runnable::run);
  }

  private void requireLost() {
    Optional<ManagerId> leader = membership.log().status().leader();
    if (leader.isPresent()) {
      throw GroupDissolution.buildLeaderExistsRefusal(leader.get());
    }
  }
}
