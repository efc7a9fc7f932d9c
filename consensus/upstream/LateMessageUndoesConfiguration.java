import java.util.List;

/** A follower forgets a configuration that is still in its log. */
final class LateMessageUndoesConfiguration extends Reproduction {

  private enum Late {
    APPEND,
    SNAPSHOT,
    HEARTBEAT
  }

  void main() {
    runAndExit();
  }

  @Override
  void run() throws Exception {
    trial("The leader repeats entry 1", () -> showsFault(Late.APPEND));
    trial("A replaced leader sends a snapshot", () -> showsFault(Late.SNAPSHOT));
    control("a late heartbeat", () -> showsFault(Late.HEARTBEAT));
  }

  private boolean showsFault(Late late) throws Exception {
    try (Cluster cluster = new Cluster()) {
      Server s1 = cluster.start("s1", NO_ELECTION);
      var before = cluster.configuration(1, 0, "s1", "s2", "s3");
      var command = entry(1, 1, "command");
      var after = cluster.configuration(2, 2, "s1", "s2", "s3", "s4");
      s1.call("s2", append(2, before, command, after).setLeaderCommit(0));
      await("the first applied entry", () -> s1.division().getInfo().getLastAppliedIndex() == 0);
      say("members before: %s", s1.members());

      Object result =
          switch (late) {
            case APPEND -> s1.call("s2", appendAfter(before, 2, command)).getResult();
            case SNAPSHOT -> s1.install("s3", 1, 1, before);
            case HEARTBEAT -> s1.call("s2", appendAfter(before, 2)).getResult();
          };

      say("reply: %s, last entry %s", result, s1.log().getLastEntryTermIndex());
      say("members after: %s", s1.members());
      return s1.log().getNextIndex() == 3 && !s1.members().equals(List.of("s1", "s2", "s3", "s4"));
    }
  }
}
