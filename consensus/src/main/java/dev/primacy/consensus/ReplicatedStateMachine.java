package dev.primacy.consensus;

/**
 * The state machine that the log replicates: the effect of each command, and the formats of
 * commands and state. All methods are pure functions. They run on every manager and must give the
 * same result on each.
 *
 * @param <E> a command
 * @param <S> the state, immutable
 * @param <R> the result of a command
 */
public interface ReplicatedStateMachine<E, S, R> {

  /** The state before the first command. */
  S initialState();

  /**
   * Returns the state after {@code command}, the log entry at {@code index}. It must accept every
   * command: an exception is a bug, and the command then changes nothing on any manager.
   */
  After<S, R> apply(S state, E command, long index);

  /** The highest feature level that this build understands. */
  int level();

  /** The feature level that a reader of {@code command} needs. */
  int levelOf(E command);

  /** Whether every member is known to understand {@code command}. Only then is it written. */
  boolean isEnabled(S state, E command);

  byte[] writeCommand(E command);

  E readCommand(byte[] command) throws UnreadableException;

  /**
   * The format is canonical: equal states give equal bytes, on every manager and in every process.
   */
  byte[] writeState(S state);

  S readState(byte[] state) throws UnreadableException;

  /** The state after a command, and the command's result. */
  record After<S, R>(S state, R result) {}
}
