import java.time.Duration;

/** A follower acknowledges a repeated append whose entries are not on its disk. */
final class RepeatedAppendNotOnDisk extends Reproduction {

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("compose.enabled=false, the same entry again", () -> showsFault(false, false));
    trial("Default settings, the same entry and one more", () -> showsFault(true, true));
    control("default settings, the same entry again", () -> showsFault(true, false));
  }

  private boolean showsFault(boolean compose, boolean longer) throws Exception {
    try (Cluster cluster = new Cluster()) {
      Server s1 =
          cluster.start(
              "s1", with(NO_ELECTION, "raft.server.log.append-entries.compose.enabled", compose));
      var first = entry(1, 0, "first");
      s1.call("s2", append(1, first));
      await("the first flush", () -> s1.log().getFlushIndex() == 0);

      s1.machine().stallDisk();
      var request = appendAfter(first, 1, entry(1, 1, "second"));
      s1.send("s2", request);
      await("the entry in the cache", () -> s1.log().getNextIndex() == 2);
      if (longer) {
        request.addEntries(entry(1, 2, "third"));
      }
      var repeated = s1.send("s2", request);
      if (holdsWithin(Duration.ofSeconds(2), repeated::isDone)) {
        say("s1 replies while its disk stalls");
      } else {
        say("s1 replies only after its disk resumes");
        s1.machine().resumeDisk();
      }

      var reply = repeated.join();
      long flushed = s1.log().getFlushIndex();
      say("reply: %s", describe(reply));
      say("flush index %d, last entry %s", flushed, s1.log().getLastEntryTermIndex());
      return reply.getMatchIndex() > flushed;
    }
  }
}
