package dev.primacy.cli.adoption;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Follows a recorded request, and prints each thing that it waits for once.
 *
 * @param revision the revision of the request. After a change of the leader, a status may be older
 *     than this
 */
record RequestProgress(CommandContext context, AwaitedStatus status, long revision) {

  /** Returns the first status in which nothing is missing; empty if the time is over. */
  Optional<ClusterStatus> await(Function<ClusterStatus, List<String>> missing) {
    Set<String> said = new TreeSet<>();
    return new Poller(context.progress(), "the agents to finish", status.limit())
        .pollUntil(() ->
            fetchStatus()
                .filter(now -> {
                  List<String> lines = missing.apply(now);
                  lines.stream()
                      .filter(said::add)
                      .forEach(line -> context.printMessage("waiting: " + line));
                  return lines.isEmpty();
                }));
  }

  private Optional<ClusterStatus> fetchStatus() {
    try {
      return Optional.of(status.fetch()).filter(now -> now.getRevision() >= revision);
    } catch (CommandFailure e) {
      throw new CommandFailure(
          Exit.STILL_RUNNING,
          "the request is recorded; repeat the command to follow it, because " + e.getMessage());
    }
  }
}
