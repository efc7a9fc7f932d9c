package dev.primacy.consensus.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.LogListener;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.consensus.SubmissionResult;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.ratis.conf.RaftProperties;

/**
 * The main class of one member in a process of its own. It prints a line for each event, and
 * answers one numbered request for each line of its input. It ends with that input, so that it
 * never outlives its test.
 *
 * <p>Arguments: its id, its directory, its address, and settings of Ratis as {@code key=value}.
 */
public final class MemberProcess implements LogListener<Long> {

  private final RatisLog<Long, Long, Boolean> log;

  private MemberProcess(RatisLog<Long, Long, Boolean> log) {
    this.log = log;
  }

  public static void main(String[] args) throws IOException {
    OpenResult opening = RaftDirectory.recover(Path.of(args[1]), new ManagerId(args[0]), args[2]);
    if (!(opening instanceof OpenResult.Ready(RaftDirectory ready))) {
      throw new IOException(opening.toString());
    }
    WatchedMachine machine =
        new WatchedMachine(entry ->
            say("applied " + entry.index() + " " + entry.before() + " " + entry.command()));
    MemberTestHooks hooks = withSettings(List.of(args).subList(3, args.length));
    try (RatisLog<Long, Long, Boolean> log =
        RatisLog.open(ready, machine, Optional.empty(), ElectionTimeout.DEFAULT, hooks)) {
      MemberProcess member = new MemberProcess(log);
      log.addListener(member);
      member.answerRequests();
    }
  }

  private static MemberTestHooks withSettings(List<String> replaced) {
    return new MemberTestHooks() {
      @Override
      public RaftProperties buildProperties(RaftSettings settings) {
        RaftProperties properties = settings.toProperties();
        replaced.stream()
            .map(setting -> setting.split("=", 2))
            .forEach(setting -> properties.set(setting[0], setting[1]));
        return properties;
      }
    };
  }

  private void answerRequests() throws IOException {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] request = line.split(" ", 2);
      answer(request[1].split(" ", -1))
          .thenAccept(text -> say("answer " + request[0] + " " + text));
    }
  }

  private CompletionStage<String> answer(String[] words) {
    return switch (words[0]) {
      case "submit" ->
          log.submit(Long.valueOf(words[1])).thenApply(MemberProcess::formatSubmission);
      case "add" ->
          log.addMember(new Member(new ManagerId(words[1]), Long.parseLong(words[2]), words[3], ""))
              .thenApply(MemberProcess::formatChange);
      case "remove" ->
          log.removeMember(new ManagerId(words[1])).thenApply(MemberProcess::formatChange);
      case "members" ->
          CompletableFuture.completedStage(
              log.status().members().stream()
                  .map(member -> member.id() + "." + member.incarnation())
                  .collect(joining(" ")));
      default -> throw new IllegalArgumentException(words[0]);
    };
  }

  private static String formatSubmission(SubmissionResult<Boolean> result) {
    if (result instanceof Applied<Boolean> applied) {
      return Long.toString(applied.index());
    }
    return result instanceof Unknown ? "unknown" : "refused";
  }

  private static String formatChange(GroupChangeResult result) {
    return result instanceof GroupChangeResult.Failed(String reason) ? reason : "done";
  }

  private static synchronized void say(String line) {
    System.out.println(line);
    System.out.flush();
  }

  @Override
  public void onApplied(Long state, long index, long term) {
    say("state " + state + " at " + index);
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
