import java.time.Duration;

/** A heartbeat matches an entry that is only queued, and so commits the entry that it replaces. */
final class HeartbeatCommitsOldEntry extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("Default settings", () -> showsFault(true));
    control("append-entries.compose.enabled=false", () -> showsFault(false));
  }

  private boolean showsFault(boolean compose) throws Exception {
    try (Cluster cluster = new Cluster()) {
      Server s1 =
          cluster.start(
              "s1", with(NO_ELECTION, "raft.server.log.append-entries.compose.enabled", compose));
      var first = entry(1, 0, "first");
      var old = entry(1, 1, "never committed");
      var replacement = entry(2, 1, "committed");
      s1.call("s2", append(1, first, old));

      s1.machine().stallDisk();
      s1.send("s2", appendAfter(old, 1, entry(1, 2, "slow")));
      await("the slow entry", () -> s1.log().getNextIndex() == 3);
      var queued = s1.send("s3", appendAfter(first, 2, replacement));
      // The server refuses this heartbeat until it has received the replacement.
      var heartbeat = appendAfter(replacement, 2).setLeaderCommit(1);
      holdsWithin(
          Duration.ofSeconds(3), () -> s1.call("s3", heartbeat).getServerReply().getSuccess());
      holdsWithin(Duration.ofSeconds(1), () -> s1.machine().applied.size() == 2);

      s1.machine().resumeDisk();
      queued.handle((_, _) -> null).join();
      s1.call("s3", heartbeat);
      await("two applied entries", () -> s1.machine().applied.size() == 2);
      say("the leader committed [first, committed]");
      say("s1 applied %s", s1.machine().applied);
      return s1.machine().applied.contains("never committed");
    }
  }
}
