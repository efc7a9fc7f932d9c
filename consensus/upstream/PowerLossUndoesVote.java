import org.apache.ratis.server.protocol.TermIndex;

/** A server forgets its vote in a power loss, and votes again in the same term. Needs root. */
final class PowerLossUndoesVote extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("The power fails after the vote", () -> showsFault(false));
    control("the file system is synced first", () -> showsFault(true));
  }

  private boolean showsFault(boolean sync) throws Exception {
    try (Disk disk = new Disk();
        Cluster cluster = new Cluster()) {
      TermIndex last = TermIndex.valueOf(1, 0);
      Server s1 = cluster.start("s1", "s1", cluster.group, disk.mountPoint, NO_ELECTION);
      disk.sync();
      boolean first = s1.votesFor("s2", 4, last);
      say("vote for s2 in term 4: %s", first);

      if (sync) {
        disk.sync();
      }
      disk.losePower(cluster, "s1");

      s1 = cluster.start("s1", "s1", cluster.group, disk.mountPoint, NO_ELECTION);
      say("term after the restart: %d", s1.division().getInfo().getCurrentTerm());
      boolean second = s1.votesFor("s3", 4, last);
      say("vote for s3 in term 4: %s", second);
      return first && second;
    }
  }
}
