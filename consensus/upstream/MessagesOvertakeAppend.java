import java.time.Duration;
import org.apache.ratis.server.protocol.TermIndex;

/** A vote and a heartbeat see the old log while an accepted append waits to change it. */
final class MessagesOvertakeAppend extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("A vote during the append", () -> showsFault(true, false));
    trial("A vote and a heartbeat during the append", () -> showsFault(true, true));
    control("both after the append", () -> showsFault(false, true));
  }

  private boolean showsFault(boolean during, boolean heartbeat) throws Exception {
    try (Cluster cluster = new Cluster()) {
      Server s1 = cluster.start("s1", electionTimeout("3000ms", "3001ms"));
      var first = entry(1, 0, "first");
      var old = entry(1, 1, "of term 1");
      s1.call("s2", append(1, first, old));
      await("a candidate", () -> s1.division().getInfo().isCandidate());
      Thread.sleep(500); // s1 now waits for the votes of its silent peers

      var append = s1.send("s2", appendAfter(first, 3, entry(3, 1, "of term 3")));
      await("term 3", () -> s1.division().getInfo().getCurrentTerm() == 3);
      if (!during) {
        append.join();
      }
      boolean voted = s1.votesFor("s3", 4, TermIndex.valueOf(old));
      say("vote in term 4 for s3, whose log ends at (t:1, i:1): %s", voted);
      if (heartbeat) {
        var reply = s1.call("s3", appendAfter(old, 4).setLeaderCommit(1));
        say("reply to the heartbeat that commits (t:1, i:1): %s", reply.getResult());
        holdsWithin(Duration.ofSeconds(1), () -> s1.machine().applied.size() == 2);
      }
      say("reply to the append of (t:3, i:1): %s", describe(append.join()));

      TermIndex stored = s1.log().getTermIndex(1);
      say("s1 stores %s, and applied %s", stored, s1.machine().applied);
      return heartbeat
          ? stored.getTerm() == 3 && s1.machine().applied.contains("of term 1")
          : voted && append.join().getMatchIndex() == 1;
    }
  }
}
