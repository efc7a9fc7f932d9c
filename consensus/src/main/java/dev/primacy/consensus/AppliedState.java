package dev.primacy.consensus;

/**
 * The replicated state, as a snapshot holds it.
 *
 * @param level highest feature level that any entry so far needed; a reader of the state must know
 *     this level
 */
public record AppliedState<S>(S state, int level) {

  public static <S> AppliedState<S> initial(ReplicatedStateMachine<?, S, ?> machine) {
    return new AppliedState<>(machine.initialState(), StateMachineCodec.LEVEL);
  }

  AppliedState<S> advance(S next, int levelOfEntry) {
    return new AppliedState<>(next, Math.max(level, levelOfEntry));
  }
}
