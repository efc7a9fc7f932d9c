package dev.primacy.consensus;

import static dev.primacy.consensus.ReplicatedLog.ANY_TERM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.primacy.consensus.StateMachineCodec.Step;
import dev.primacy.consensus.StateMachineCodec.Step.Moved;
import dev.primacy.consensus.StateMachineCodec.Step.Stopped;
import dev.primacy.log.v1.LogEntry;
import dev.primacy.log.v1.Snapshot;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class StateMachineCodecTest {

  private static final UnknownFieldSet FROM_THE_FUTURE =
      UnknownFieldSet.newBuilder()
          .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private final StateMachineCodec<Long, Long, Boolean> entries =
      new StateMachineCodec<>(CounterMachine.RIGHT);
  private final AppliedState<Long> start = AppliedState.initial(CounterMachine.RIGHT);

  /** A leader that was replaced and came back decided without what others did in between. */
  @Test
  void whatWasDecidedInAnotherTermChangesNothing() {
    Step<Long> step = entries.applyEntry(start, entries.encodeCommand(7L, 3), 5, 1);
    assertThat(step)
        .isInstanceOfSatisfying(
            Step.Outdated.class,
            outdated -> {
              AppliedState<?> after = outdated.progress();
              assertThat(after.state()).isEqualTo(start.state());
            });
    assertThat(entries.applyEntry(start, entries.encodeCommand(7L, 5), 5, 1))
        .isInstanceOf(Moved.class);
  }

  @Test
  void appliesACommandAndTellsItsResult() {
    Step<Long> step = entries.applyEntry(start, entries.encodeCommand(7L, ANY_TERM), 1, 1);

    assertThat(step)
        .isInstanceOfSatisfying(
            Moved.class,
            moved -> {
              assertThat(moved.progress().state()).isEqualTo(7L);
              assertThat(moved.result()).isEqualTo(true);
            });
  }

  @Test
  void aCommandWhoseApplicationFailsChangesNothing() {
    Step<Long> step = entries.applyEntry(start, entries.encodeCommand(0L, ANY_TERM), 1, 1);

    assertThat(step)
        .isInstanceOfSatisfying(
            Step.Failed.class,
            failed -> {
              assertThat(failed.progress().state()).isEqualTo(0L);
            });
  }

  @Test
  void stopsBeforeACommandThatNeedsAHigherLevel() {
    byte[] future = new StateMachineCodec<>(CounterMachine.NEWER).encodeCommand(5000L, ANY_TERM);

    assertThat(entries.applyEntry(start, future, 1, 1)).isInstanceOf(Stopped.class);
  }

  @Test
  void stopsBeforeAnEntryOfAnUnknownKind() {
    byte[] future =
        LogEntry.newBuilder().setLevel(1).setUnknownFields(FROM_THE_FUTURE).build().toByteArray();

    assertThat(entries.applyEntry(start, future, 1, 1)).isInstanceOf(Stopped.class);
  }

  @Test
  void stopsBeforeAKnownCommandWithAnUnknownField() throws Exception {
    byte[] future =
        LogEntry.parseFrom(entries.encodeCommand(7L, ANY_TERM)).toBuilder()
            .setUnknownFields(FROM_THE_FUTURE)
            .build()
            .toByteArray();

    assertThat(entries.applyEntry(start, future, 1, 1)).isInstanceOf(Stopped.class);
  }

  @Test
  void stopsBeforeACommandThatTheMachineCannotRead() {
    byte[] strange =
        LogEntry.newBuilder()
            .setLevel(1)
            .setCommand(ByteString.copyFromUtf8("x"))
            .build()
            .toByteArray();

    assertThat(entries.applyEntry(start, strange, 1, 1)).isInstanceOf(Stopped.class);
  }

  @Test
  void stopsBeforeBytesThatAreNoEntry() {
    assertThat(entries.applyEntry(start, new byte[] {-1, -1, -1}, 1, 1))
        .isInstanceOf(Stopped.class);
  }

  @Test
  void refusesASnapshotThatNeedsAHigherLevel() {
    StateMachineCodec<Long, Long, Boolean> newer = new StateMachineCodec<>(CounterMachine.NEWER);
    Step<Long> step = newer.applyEntry(start, newer.encodeCommand(5000L, ANY_TERM), 1, 1);
    byte[] snapshot = newer.encodeSnapshot(((Moved<Long>) step).progress());

    assertThatThrownBy(() -> entries.readSnapshot(snapshot))
        .isInstanceOf(UnreadableException.class);
  }

  @Test
  void anOlderBuildReadsTheSnapshotOfANewerOneThatUsedNothingNew() throws Exception {
    StateMachineCodec<Long, Long, Boolean> newer = new StateMachineCodec<>(CounterMachine.NEWER);
    byte[] snapshot = newer.encodeSnapshot(after(start, 5));

    assertThat(entries.readSnapshot(snapshot).state()).isEqualTo(5L);
  }

  @Test
  void refusesASnapshotWithAnUnknownField() throws Exception {
    byte[] snapshot =
        Snapshot.parseFrom(entries.encodeSnapshot(start)).toBuilder()
            .setUnknownFields(FROM_THE_FUTURE)
            .build()
            .toByteArray();

    assertThatThrownBy(() -> entries.readSnapshot(snapshot))
        .isInstanceOf(UnreadableException.class);
  }

  @Test
  void readsTheEntriesAndTheSnapshotsOfYesterday() throws Exception {
    byte[] command = HexFormat.of().parseHex("0801120137");
    byte[] confirmation = HexFormat.of().parseHex("08011a00");
    byte[] snapshot = HexFormat.of().parseHex("08011a03313035");

    assertThat(entries.encodeCommand(7L, ANY_TERM)).isEqualTo(command);
    assertThat(entries.encodeConfirmation()).isEqualTo(confirmation);
    assertThat(entries.readSnapshot(snapshot)).isEqualTo(new AppliedState<>(105L, 1));
  }

  private AppliedState<Long> after(AppliedState<Long> progress, int count) {
    AppliedState<Long> next = progress;
    for (int i = 1; i <= count; i++) {
      next =
          ((Moved<Long>) entries.applyEntry(next, entries.encodeCommand(1L, ANY_TERM), 1, i))
              .progress();
    }
    return next;
  }
}
