import java.io.IOException;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;

/** A leader counts the replies of a server outside the group for the peer at that address. */
final class ReplyForAnotherPeer extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("s4 runs at the address of s3", () -> showsFault("s3"));
    control("s4 runs at its own address", () -> showsFault("s4"));
  }

  private boolean showsFault(String place) throws Exception {
    try (Cluster cluster = new Cluster()) {
      var settings = electionTimeout("2s", "4s");
      // A server that is to join a group starts with the group's id and no peers.
      RaftGroup empty = RaftGroup.valueOf(cluster.group.getGroupId());
      Server s4 = cluster.start("s4", place, empty, cluster.directory, settings);
      Server leader = awaitLeader(cluster.start("s1", settings), cluster.start("s2", settings));
      cluster.stop(leader.id().equals("s1") ? "s2" : "s1");
      say("members: %s, of which only the leader runs", leader.members());

      try (RaftClient client = cluster.client(leader)) {
        boolean committed = client.io().send(Message.valueOf("write")).isSuccess();
        say(
            "write committed: %s, last entry of s4: %s",
            committed, s4.log().getLastEntryTermIndex());
        return committed;
      } catch (IOException e) {
        say("write failed: %s", e.getClass().getSimpleName());
        return false;
      }
    }
  }
}
