import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.util.CodeInjectionForTesting;

/** A replaced leader answers a linearizable read without asking a majority. */
final class StaleLinearizableRead extends Reproduction {

  private final AtomicBoolean partitioned = new AtomicBoolean();

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    // Ratis' own test hook drops the messages from and to s1.
    for (String message : List.of("appendEntries", "requestVote")) {
      CodeInjectionForTesting.put(
          "RaftServerImpl." + message,
          (receiver, sender, _) -> {
            if (partitioned.get() && (isS1(receiver) || isS1(sender))) {
              throw new IllegalStateException("partitioned");
            }
            return false;
          });
    }
    trial("s1 has answered a read before the partition", () -> showsFault(true));
    control("no read before the partition", () -> showsFault(false));
  }

  private static boolean isS1(Object id) {
    return id.toString().equals("s1");
  }

  private boolean showsFault(boolean readBefore) throws Exception {
    partitioned.set(false);
    try (Cluster cluster = new Cluster()) {
      // Its long timeout keeps s1 from stepping down soon. Reads without a lease need no clock.
      Server s1 = start(cluster, "s1", "30s");
      Server s2 = start(cluster, "s2", "3s");
      Server s3 = start(cluster, "s3", "3s");
      try (RaftClient admin = cluster.client(awaitLeader(s1, s2, s3))) {
        admin.admin().transferLeadership(s1.division().getId(), TIMEOUT.toMillis());
      }
      write(cluster, awaitLeader(s1), "a");
      Thread.sleep(1000); // the leader commits a metadata entry after the write
      if (readBefore) {
        say("read at s1: %s", read(cluster, s1));
      }

      partitioned.set(true);
      write(cluster, awaitLeader(s2, s3), "b");
      say("s1 is cut off, and the new leader has committed b");

      String result = read(cluster, s1);
      say("read at s1: %s", result);
      return result.equals("[a]");
    }
  }

  private static Server start(Cluster cluster, String id, String maxTimeout) throws IOException {
    return cluster.start(
        id, with(electionTimeout("2s", maxTimeout), "raft.server.read.option", "LINEARIZABLE"));
  }

  private static void write(Cluster cluster, Server leader, String command) throws IOException {
    try (RaftClient client = cluster.client(leader)) {
      if (!client.io().send(Message.valueOf(command)).isSuccess()) {
        throw new IOException("the write failed");
      }
    }
  }

  private static String read(Cluster cluster, Server server) {
    try (RaftClient client = cluster.client(server)) {
      var reply = client.io().sendReadOnly(Message.valueOf("all"), server.division().getId());
      return reply.getMessage().getContent().toStringUtf8();
    } catch (IOException e) {
      return "failed with " + e.getClass().getSimpleName();
    }
  }
}
