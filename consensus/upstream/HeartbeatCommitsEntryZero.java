/** A heartbeat without a previous entry commits the follower's own entry 0. */
final class HeartbeatCommitsEntryZero extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("A heartbeat arrives before the new entry 0", () -> showsFault(true));
    control("no heartbeat", () -> showsFault(false));
  }

  private boolean showsFault(boolean heartbeat) throws Exception {
    try (Cluster cluster = new Cluster()) {
      Server s1 = cluster.start("s1", NO_ELECTION);
      s1.call("s2", append(1, entry(1, 0, "never committed")));
      await("the first flush", () -> s1.log().getFlushIndex() == 0);

      if (heartbeat) {
        s1.call("s3", append(2).setLeaderCommit(0));
        say("commit index after the heartbeat: %d", s1.log().getLastCommittedIndex());
      }
      var committed = entry(2, 0, "committed");
      var reply = s1.call("s3", append(2, committed).setLeaderCommit(0));

      await(
          "an applied entry",
          () -> {
            s1.call("s3", appendAfter(committed, 2).setLeaderCommit(0));
            return !s1.machine().applied.isEmpty();
          });
      say("reply to the new entry 0: %s", describe(reply));
      say("s1 applied %s", s1.machine().applied);
      return s1.machine().applied.contains("never committed");
    }
  }
}
