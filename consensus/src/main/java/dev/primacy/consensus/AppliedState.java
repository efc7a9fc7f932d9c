package dev.primacy.consensus;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/**
 * The replicated state, with the hashes that managers compare to find out whether they diverge.
 *
 * @param entries number of commands and confirmations that led to this state; unlike the log index,
 *     it does not count Ratis' own entries
 * @param level highest feature level that any of these entries needed; a reader of the state must
 *     know this level
 * @param recent the latest hashes, oldest first
 */
public record AppliedState<S>(S state, long entries, int level, List<Checkpoint> recent) {

  /** Number of entries between two hashes of the state. */
  static final int INTERVAL = 100;

  // A hash returns through the log within a few entries of its checkpoint; the rest is reserve.
  private static final int KEPT = 8;

  public AppliedState {
    recent = List.copyOf(recent);
  }

  /** The first eight bytes of the SHA-256 of the state, after {@code entries} entries. */
  public record Checkpoint(long entries, long hash) {

    static <S> Checkpoint of(ReplicatedStateMachine<?, S, ?> machine, S state, long entries) {
      return new Checkpoint(entries, hash(machine.writeState(state)));
    }

    private static long hash(byte[] state) {
      try {
        return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(state)).getLong();
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("every Java platform has SHA-256", e);
      }
    }
  }

  public static <S> AppliedState<S> initial(ReplicatedStateMachine<?, S, ?> machine) {
    return new AppliedState<>(machine.initialState(), 0, StateMachineCodec.LEVEL, List.of());
  }

  /**
   * Counts one entry, which led to {@code next}. After every hundredth entry, the state is hashed.
   */
  AppliedState<S> advance(ReplicatedStateMachine<?, S, ?> machine, S next, int levelOfEntry) {
    long count = entries + 1;
    int highest = Math.max(level, levelOfEntry);
    if (count % INTERVAL != 0) {
      return new AppliedState<>(next, count, highest, recent);
    }
    List<Checkpoint> checkpoints = new ArrayList<>(recent);
    checkpoints.add(Checkpoint.of(machine, next, count));
    return new AppliedState<>(
        next,
        count,
        highest,
        checkpoints.subList(Math.max(0, checkpoints.size() - KEPT), checkpoints.size()));
  }

  /** Whether the latest entry caused the state to be hashed. */
  boolean isAtCheckpoint() {
    return entries > 0 && entries % INTERVAL == 0;
  }

  public Checkpoint latestCheckpoint() {
    return recent.getLast();
  }
}
