import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.StatusException;

/** A snapshot and an applied entry write raft-meta.conf at once. This race needs some rounds. */
final class ConfigurationFileRace extends Reproduction {

  private static final int ROUNDS = 20;
  private static final int LAST_ENTRY = 200;
  private static final String CORRECT = "reply SUCCESS, server runs, stored members: new";

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("The snapshot arrives while s1 applies configurations", () -> showsFault(true));
    control("the snapshot arrives afterwards", () -> showsFault(false));
  }

  private boolean showsFault(boolean during) throws Exception {
    Map<String, Integer> outcomes = new TreeMap<>();
    for (int round = 0; round < ROUNDS; round++) {
      outcomes.merge(runRound(during), 1, Integer::sum);
    }
    outcomes.forEach((outcome, count) -> say("%2d of %d: %s", count, ROUNDS, outcome));
    return outcomes.getOrDefault(CORRECT, 0) < ROUNDS;
  }

  private String runRound(boolean during) throws Exception {
    try (Cluster cluster = new Cluster()) {
      Server s1 = cluster.start("s1", NO_ELECTION);
      var info = s1.division().getInfo();
      var entries = append(1).setLeaderCommit(LAST_ENTRY);
      for (int index = 0; index <= LAST_ENTRY; index++) {
        entries.addEntries(cluster.configuration(1, index, "s1", "s2", "s3"));
      }
      s1.call("s2", entries);
      await("applied entries", () -> info.getLastAppliedIndex() >= (during ? 0 : LAST_ENTRY));

      String reply;
      try {
        var newer = cluster.configuration(1, 300, "s1", "s2", "s4");
        reply = s1.install("s2", 1, 300, newer).toString();
      } catch (StatusException _) {
        reply = "error";
      }
      long end = reply.equals("SUCCESS") ? 300 : LAST_ENTRY;
      holdsWithin(
          Duration.ofSeconds(5), () -> info.getLastAppliedIndex() >= end || !info.isAlive());

      var storage = s1.division().getRaftStorage().getStorageDir();
      byte[] file = Files.readAllBytes(storage.getCurrentDir().toPath().resolve("raft-meta.conf"));
      return "reply %s, server %s, stored members: %s"
          .formatted(reply, info.isAlive() ? "runs" : "stopped", describeStored(file));
    }
  }

  private static String describeStored(byte[] file) {
    try {
      var stored = LogEntryProto.parseFrom(file);
      return !stored.hasConfigurationEntry() ? "none" : stored.getIndex() == 300 ? "new" : "old";
    } catch (IOException _) {
      return "unreadable";
    }
  }
}
