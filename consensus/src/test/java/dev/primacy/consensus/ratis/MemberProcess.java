package dev.primacy.consensus.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.LogListener;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.consensus.SubmissionResult.Applied;
import dev.primacy.consensus.SubmissionResult.Unknown;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.core.id.ManagerId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;

/**
 * The main class of one member in a process of its own. It says in lines what happens to it, takes
 * a number a line to submit, and ends with its standard input, so that it never outlives its test.
 *
 * <p>Arguments: its id, the directory of the group, its election timeout in milliseconds, and every
 * member as {@code id=host:port}.
 */
public final class MemberProcess implements LogListener<Long> {

  private final RatisLog<Long, Long, Boolean> log;

  private MemberProcess(RatisLog<Long, Long, Boolean> log) {
    this.log = log;
  }

  public static void main(String[] args) throws IOException {
    ManagerId self = new ManagerId(args[0]);
    Path directory = Path.of(args[1]).resolve(self.name());
    List<Member> members =
        Stream.of(args)
            .skip(3)
            .map(arg -> arg.split("=", 2))
            .map(arg -> Member.forBootstrap(new ManagerId(arg[0]), arg[1], arg[1]))
            .toList();
    if (!(open(directory, self, members) instanceof OpenResult.Ready(RaftDirectory ready))) {
      throw new IOException(directory + " cannot be used");
    }
    try (RatisLog<Long, Long, Boolean> log =
        RatisLog.open(
            ready,
            CounterMachine.RIGHT,
            Optional.empty(),
            ElectionTimeout.DEFAULT,
            withTimeout(Integer.parseInt(args[2])))) {
      log.addListener(new MemberProcess(log));
      submitLines(log);
    }
  }

  private static OpenResult open(Path directory, ManagerId self, List<Member> members)
      throws IOException {
    String address =
        members.stream().filter(m -> m.id().equals(self)).findFirst().orElseThrow().address();
    return RaftDirectory.isUnused(directory)
        ? RaftDirectory.bootstrap(directory, self, members, 1)
        : RaftDirectory.recover(directory, self, address);
  }

  /** Once it has known a leader, it takes so long before it doubts one that is silent. */
  private static MemberTestHooks withTimeout(int millis) {
    return new MemberTestHooks() {
      @Override
      public RaftProperties buildProperties(RaftSettings settings) {
        RaftProperties properties = settings.toProperties();
        properties.set("raft.server.rpc.timeout.min", millis + "ms");
        properties.set("raft.server.rpc.timeout.max", millis * 3 / 2 + "ms");
        return properties;
      }
    };
  }

  private static void submitLines(RatisLog<Long, Long, Boolean> log) throws IOException {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      var _ = log.submit(Long.valueOf(line));
    }
  }

  private static synchronized void say(String line) {
    System.out.println(line);
    System.out.flush();
  }

  @Override
  public void onApplied(Long state, long index, long term) {
    say("state " + state);
  }

  /** Reports leadership only after an entry of its term has proven it. */
  @Override
  public void onLeadershipGained(long term) {
    var _ =
        log.confirmLeadership()
            .whenComplete((answer, _) -> {
              if (answer instanceof Applied<?>) {
                say("leads " + term);
              } else if (answer instanceof Unknown<?>) {
                onLeadershipGained(term); // a manager, too, asks again after a late answer
              }
            });
  }

  @Override
  public void onLeadershipLost() {
    say("follows");
  }

  @Override
  public void onLeaderChanged(Optional<ManagerId> leader) {
    say("leader " + leader.map(ManagerId::name).orElse("nobody"));
  }

  @Override
  public void onFailure(String reason) {
    say("failed " + reason);
  }
}
