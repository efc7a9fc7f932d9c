package dev.primacy.consensus;

import dev.primacy.core.id.ManagerId;
import java.util.concurrent.CompletionStage;

/**
 * A replicated log of commands, and the state that results from them.
 *
 * <p>There is deliberately no linearizable read. Ratis 3.3 answers a second such read at a known
 * index without asking the other members, so a former leader can return old state. Readers use the
 * published state; authority comes only from a committed entry.
 *
 * @param <E> a command
 * @param <S> the state, immutable
 * @param <R> the result of a command
 */
public interface ReplicatedLog<E, S, R> extends AutoCloseable {

  /** For a command that is valid in any term, whichever manager is the leader. */
  long ANY_TERM = 0;

  /** Submits a command that is valid in any term; see {@link #submit(Object, long)}. */
  default CompletionStage<SubmissionResult<R>> submit(E command) {
    return submit(command, ANY_TERM);
  }

  /**
   * Appends a command to the log if this manager is the leader. The stage always completes
   * normally, within a few seconds and after the listeners have received the new state.
   *
   * @param term the Raft term in which this manager decided on the command. A leader that was
   *     replaced and elected again does not know what other leaders granted in between
   */
  CompletionStage<SubmissionResult<R>> submit(E command, long term);

  /**
   * Proves this manager's leadership by a committed entry that is submitted after this call.
   * Callers share an entry if they all called before it was submitted.
   */
  CompletionStage<SubmissionResult<SubmissionResult.Proof>> confirmLeadership();

  /**
   * Transfers leadership to another manager, if this one is the leader. The stage always completes
   * normally, within two seconds. Meanwhile commands may be refused, for at most half a second.
   */
  CompletionStage<GroupChangeResult> transferLeadership(ManagerId to);

  /**
   * Adds {@code newcomer} to the group in place of every earlier incarnation of the same manager,
   * if this manager is the leader. The new member votes only after it has received the log. The
   * stage always completes normally, within half a minute.
   */
  CompletionStage<GroupChangeResult> addMember(Member newcomer);

  /**
   * Removes a manager from the group, if this manager is the leader and not the one to remove. The
   * stage always completes normally, within half a minute.
   */
  CompletionStage<GroupChangeResult> removeMember(ManagerId manager);

  /**
   * The latest state that this manager has applied. It exists on every manager, even without a
   * leader.
   */
  Published<S> published();

  default S state() {
    return published().state();
  }

  /** Adds a listener. It first receives the present state and leader, then every later event. */
  void addListener(LogListener<S> listener);

  LogStatus status();

  /**
   * Leaves the group cleanly. Listeners are not notified.
   *
   * @throws java.io.UncheckedIOException if that fails or takes too long; the process must then end
   */
  @Override
  void close();

  /** A state, with the index and term of the last log entry that it includes. */
  record Published<S>(S state, long index, long term) {}
}
