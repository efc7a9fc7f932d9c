package dev.primacy.consensus.storage;

import dev.primacy.consensus.ReplicatedStateMachine;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.UnreadableException;
import dev.primacy.consensus.storage.RaftLogEndOnDisk.Frame;
import dev.primacy.os.NewerStateException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Refuses a manager's directory with entries or snapshots of a newer version, and only reads. Ratis
 * would vote and write before it reaches such an entry. Damage is left to {@link RaftDirectory}.
 */
public final class NewerLogCheck {

  private NewerLogCheck() {}

  public static void requireReadable(Path root, ReplicatedStateMachine<?, ?, ?> machine)
      throws IOException {
    StateMachineCodec<?, ?, ?> codec = new StateMachineCodec<>(machine);
    try {
      for (Path group : RaftLogEndOnDisk.listFiles(root.resolve("raft"))) {
        for (Path file : RaftLogEndOnDisk.listFiles(group.resolve("sm"))) {
          checkSnapshot(file, codec);
        }
        for (Path file : RaftLogEndOnDisk.listFiles(group.resolve("current"))) {
          checkSegment(file, codec);
        }
      }
    } catch (UnreadableException e) {
      throw new NewerStateException("the Raft log in " + root, String.valueOf(e.getMessage()));
    }
  }

  private static void checkSnapshot(Path file, StateMachineCodec<?, ?, ?> codec)
      throws IOException {
    if (RaftLogEndOnDisk.SNAPSHOT.matcher(String.valueOf(file.getFileName())).matches()
        && SnapshotFiles.hasRightChecksum(file)) {
      var _ = codec.readSnapshot(Files.readAllBytes(file));
    }
  }

  private static void checkSegment(Path file, StateMachineCodec<?, ?, ?> codec) throws IOException {
    if (!String.valueOf(file.getFileName()).startsWith("log_")) {
      return;
    }
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    Frame frame = Frame.readAt(bytes, RaftLogEndOnDisk.HEADER);
    while (frame.endOffset() <= bytes.capacity() && frame.isIntact(bytes)) {
      LogEntryProto entry = LogEntryProto.parseFrom(bytes.slice(frame.body(), frame.length()));
      if (entry.hasStateMachineLogEntry()) {
        codec.requireReadable(entry.getStateMachineLogEntry().getLogData().toByteArray());
      }
      frame = Frame.readAt(bytes, frame.endOffset());
    }
  }
}
