package dev.primacy.consensus;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.primacy.consensus.ReplicatedStateMachine.After;
import dev.primacy.consensus.SubmissionResult.Proof;
import dev.primacy.log.v1.Confirm;
import dev.primacy.log.v1.LogEntry;
import dev.primacy.log.v1.Snapshot;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes log entries and snapshots, and determines the effect of each committed entry.
 *
 * <p>A command that no longer fits the state changes nothing on any manager. A command that this
 * build cannot read is different: a newer build would apply it, so this manager stops before it.
 */
public final class StateMachineCodec<E, S, R> {

  /** The feature level of the entry format itself. A state machine may need a higher one. */
  static final int LEVEL = 1;

  private final ReplicatedStateMachine<E, S, R> machine;

  public StateMachineCodec(ReplicatedStateMachine<E, S, R> machine) {
    this.machine = machine;
  }

  /** The effect of one committed entry on this manager. */
  public sealed interface Step<S> {

    /**
     * The entry was applied.
     *
     * @param result the state machine's result for a command; a proof for a confirmation
     */
    record Moved<S>(AppliedState<S> progress, Object result) implements Step<S> {}

    /** Applying the command failed, in the same way on every manager. It changes nothing. */
    record Failed<S>(AppliedState<S> progress, RuntimeException bug) implements Step<S> {}

    /** The command was decided in another term than it was committed in. It changes nothing. */
    record Outdated<S>(AppliedState<S> progress) implements Step<S> {}

    /** This manager must stop before this entry. */
    record Stopped<S>(String reason) implements Step<S> {}
  }

  /**
   * @param term the term in which the command was decided; {@link ReplicatedLog#ANY_TERM} if it is
   *     valid in any term
   */
  public byte[] encodeCommand(E command, long term) {
    return LogEntry.newBuilder()
        .setLevel(Math.max(LEVEL, machine.levelOf(command)))
        .setCommand(ByteString.copyFrom(machine.writeCommand(command)))
        .setDecidedInTerm(term)
        .build()
        .toByteArray();
  }

  public byte[] encodeConfirmation() {
    return LogEntry.newBuilder()
        .setLevel(LEVEL)
        .setConfirm(Confirm.getDefaultInstance())
        .build()
        .toByteArray();
  }

  /**
   * Determines the effect of one committed entry on {@code before}.
   *
   * @param bytes the entry
   * @param term the term in which it was committed
   * @param index its log index
   */
  public Step<S> applyEntry(AppliedState<S> before, byte[] bytes, long term, long index) {
    LogEntry entry;
    @Nullable E command = null;
    try {
      entry = parseEntry(bytes);
      if (entry.getBodyCase() == LogEntry.BodyCase.COMMAND) {
        command = machine.readCommand(entry.getCommand().toByteArray());
      }
    } catch (UnreadableException e) {
      return new Step.Stopped<>(String.valueOf(e.getMessage()));
    } catch (InvalidProtocolBufferException | RuntimeException e) {
      // A value that this build's domain classes refuse is as unknown as an unknown field.
      return new Step.Stopped<>("cannot read a Raft log entry: " + e.getMessage());
    }
    return switch (entry.getBodyCase()) {
      case COMMAND ->
          isOutdated(entry, term)
              ? new Step.Outdated<>(before.advance(before.state(), entry.getLevel()))
              : apply(before, Objects.requireNonNull(command), entry.getLevel(), index);
      case CONFIRM ->
          advanceState(before, new After<>(before.state(), Proof.OF_LEADERSHIP), entry.getLevel());
      case BODY_NOT_SET ->
          new Step.Stopped<>(
              "a log entry is of a kind that this version does not know; install the"
                  + " version that the other managers run");
    };
  }

  private LogEntry parseEntry(byte[] bytes)
      throws InvalidProtocolBufferException, UnreadableException {
    LogEntry entry = LogEntry.parseFrom(bytes);
    requireKnown(entry.getLevel());
    UnknownFieldCheck.requireKnown(entry);
    return entry;
  }

  /** Reads an entry without applying it. */
  public void requireReadable(byte[] bytes) throws UnreadableException {
    try {
      LogEntry entry = parseEntry(bytes);
      if (entry.hasCommand()) {
        var _ = machine.readCommand(entry.getCommand().toByteArray());
      }
    } catch (InvalidProtocolBufferException | RuntimeException e) {
      throw new UnreadableException("cannot read a Raft log entry: " + e.getMessage(), e);
    }
  }

  private static boolean isOutdated(LogEntry entry, long term) {
    long decided = entry.getDecidedInTerm();
    return decided != ReplicatedLog.ANY_TERM && decided != term;
  }

  private Step<S> apply(AppliedState<S> before, E command, int level, long index) {
    After<S, R> change;
    try {
      change = machine.apply(before.state(), command, index);
    } catch (RuntimeException bug) {
      // If this exception propagated, it would end every manager. It would do so again after each
      // restart, when the entry is replayed.
      return new Step.Failed<>(before.advance(before.state(), level), bug);
    }
    return advanceState(before, change, level);
  }

  private Step<S> advanceState(AppliedState<S> before, After<S, ?> change, int level) {
    return new Step.Moved<>(before.advance(change.state(), level), change.result());
  }

  public byte[] encodeSnapshot(AppliedState<S> progress) {
    return Snapshot.newBuilder()
        .setLevel(progress.level())
        .setState(ByteString.copyFrom(machine.writeState(progress.state())))
        .build()
        .toByteArray();
  }

  public AppliedState<S> readSnapshot(byte[] bytes) throws UnreadableException {
    try {
      Snapshot snapshot = Snapshot.parseFrom(bytes);
      requireKnown(snapshot.getLevel());
      UnknownFieldCheck.requireKnown(snapshot);
      return new AppliedState<>(
          machine.readState(snapshot.getState().toByteArray()), snapshot.getLevel());

    } catch (InvalidProtocolBufferException | RuntimeException e) {
      throw new UnreadableException("cannot read a snapshot: " + e.getMessage(), e);
    }
  }

  private void requireKnown(int level) throws UnreadableException {
    int known = Math.max(LEVEL, machine.level());
    if (level > known) {
      throw new UnreadableException(
          "the Raft log needs feature level %d, but this version knows only %d"
              .formatted(level, known));
    }
  }
}
