package dev.primacy.core.reconciliation;

import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import java.util.List;

/** Ends each stream of WAL whose acknowledgements could be false. */
public record StreamPlan() implements Plan<StreamPlan.Facts, StreamPlan.Step> {
  /**
   * @param staleWalsenders the process IDs of silent walsenders through which a standby could count
   *     twice
   * @param skipsWal whether a standby asks for the rest of a record that its new primary does not
   *     have
   * @param runs whether a process is left of a server that is reported as absent
   */
  public record Facts(List<Integer> staleWalsenders, boolean skipsWal, boolean runs) {}

  /** A change that ends such a stream. */
  public sealed interface Step extends Change {
    @Override
    default ChangeKind kind() {
      return switch (this) {
        case TerminateWalsender _ -> ChangeKind.REPLICATION;
        case RemoveIncompleteRecord _, StopServer _ -> ChangeKind.ROLE;
      };
    }
  }

  public record TerminateWalsender(int pid) implements Step {}

  /**
   * Stops the server, and removes the incomplete record at the end of its WAL. The controller
   * starts it again.
   */
  public record RemoveIncompleteRecord(Position start) implements Step {}

  public record StopServer() implements Step {}

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.EACH_TURN.onlyIf(!turn.isPaused());
  }

  @Override
  public List<Step> decide(Facts facts, Turn turn) {
    return switch (turn.server()) {
      case ObservedServer.Primary _ ->
          facts.staleWalsenders().stream().<Step>map(TerminateWalsender::new).toList();
      case ObservedServer.Standby standby ->
          facts.skipsWal() ? List.of(new RemoveIncompleteRecord(standby.end())) : List.of();
      // A server still runs on data that no longer count. No order would stop it, because the
      // agent reports it as absent.
      case ObservedServer.Absent _ -> facts.runs() ? List.of(new StopServer()) : List.of();
      case ObservedServer.Down _, ObservedServer.Unresponsive _, ObservedServer.Unusable _ ->
          List.of();
    };
  }
}
