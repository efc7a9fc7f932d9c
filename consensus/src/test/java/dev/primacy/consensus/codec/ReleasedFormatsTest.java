package dev.primacy.consensus.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.AppliedState;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.StateMachineCodec.Step;
import dev.primacy.consensus.Trees;
import dev.primacy.consensus.storage.NewerLogCheck;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.core.Releases;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.id.ManagerId;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the API and the Raft log against each release. What a release wrote must be written again
 * bit for bit: otherwise managers of two versions would hash the same state differently, and stop.
 */
final class ReleasedFormatsTest {

  private final ClusterStateMachine machine = new ClusterStateMachine();

  @Test
  void noFieldValueOrRpcHasChanged() throws Exception {
    Releases.requireKept("protobuf.txt", ProtobufSchema.describeAll());
  }

  @Test
  void anEntryThatAReleaseCannotReadHasAHigherLevel() throws Exception {
    Releases.requireKept("protobuf.txt", ProtobufSchema.describeAll()); // also freezes it
    for (Path sample : Releases.list("feature-level.txt")) {
      Releases.freeze(sample, (AllClusters.NEWEST_LEVEL + "\n").getBytes(UTF_8));
      int level = Integer.parseInt(Files.readString(sample).strip());
      Set<String> known = Set.copyOf(Files.readAllLines(sample.resolveSibling("protobuf.txt")));
      assertThat(
              listEntries()
                  .filter(entry -> machine.levelOf(entry) <= level)
                  .flatMap(entry -> ProtobufSchema.describeUsed(EntryCodec.write(entry)).stream())
                  .filter(used -> used.startsWith("primacy.") && !known.contains(used))
                  .distinct())
          .as("EntryCodec.levelOf must be above %d for entries with these", level)
          .isEmpty();
    }
  }

  @Test
  void entriesAreReadAndWrittenTheSame() throws IOException {
    for (byte[] entry :
        readSamples("entries.gz", listEntries().map(machine::writeCommand).toList())) {
      assertThat(machine.writeCommand(machine.readCommand(entry))).isEqualTo(entry);
    }
  }

  @Test
  void statesAreReadAndWrittenTheSame() throws IOException {
    List<byte[]> now =
        Specimens.of(ClusterState.class).stream()
            .map(ClusterState.class::cast)
            .map(state ->
                new AllClusters(
                    new TreeMap<>(Map.of(state.id(), state)), new TreeMap<>(), 1, List.of()))
            .map(machine::writeState)
            .toList();
    for (byte[] state : readSamples("states.gz", now)) {
      assertThat(machine.writeState(machine.readState(state))).isEqualTo(state);
    }
  }

  @Test
  void theDirectoryOfAManagerIsAccepted(@TempDir Path directory) throws IOException {
    for (Path sample : Releases.list("manager")) {
      Path copy = directory.resolve("copy");
      Trees.copy(sample, copy);
      Properties identity = new Properties();
      identity.load(new StringReader(Files.readString(copy.resolve("identity"))));

      NewerLogCheck.requireReadable(copy, machine);
      assertThat(
              RaftDirectory.recover(copy, new ManagerId("m1"), identity.getProperty("address", "")))
          .isInstanceOfSatisfying(OpenResult.Ready.class, ready -> ready.directory().close());
      Trees.delete(copy);
    }
  }

  @Test
  void aRealLogLeadsToTheSameSnapshot() throws IOException {
    var codec = new StateMachineCodec<>(machine);
    for (Path sample : Releases.list("snapshot.bin")) {
      AppliedState<AllClusters> state = AppliedState.initial(machine);
      for (LogEntryProto entry : readLog(sample.resolveSibling("manager"))) {
        byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        state =
            ((Step.Moved<AllClusters>)
                    codec.applyEntry(state, bytes, entry.getTerm(), entry.getIndex()))
                .progress();
      }
      Releases.freeze(sample, codec.encodeSnapshot(state));

      assertThat(state.state().byId()).isNotEmpty();
      assertThat(codec.readSnapshot(Files.readAllBytes(sample))).isEqualTo(state);
      assertThat(sample).hasBinaryContent(codec.encodeSnapshot(state));
    }
  }

  /** Uses the reader of Ratis, so that a new version of that library is checked too. */
  private static List<LogEntryProto> readLog(Path manager) throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    try (Stream<Path> files = Files.walk(manager)) {
      for (Path file :
          files.filter(path -> path.getFileName().toString().startsWith("log_")).toList()) {
        LogSegment.readSegmentFile(
            file.toFile(),
            LogSegmentPath.matchLogSegment(file).getStartEnd(),
            SizeInBytes.valueOf("4MB"),
            CorruptionPolicy.EXCEPTION,
            null,
            entries::add);
      }
    }
    return entries.stream()
        .filter(LogEntryProto::hasStateMachineLogEntry)
        .sorted(Comparator.comparingLong(LogEntryProto::getIndex))
        .toList();
  }

  private static Stream<Entry> listEntries() {
    return Specimens.of(Entry.class).stream().map(Entry.class::cast);
  }

  private static List<byte[]> readSamples(String name, List<byte[]> now) throws IOException {
    List<byte[]> all = new ArrayList<>();
    for (Path sample : Releases.list(name)) {
      Releases.freeze(sample, pack(now));
      try (var in = new DataInputStream(new GZIPInputStream(Files.newInputStream(sample)))) {
        for (int left = in.readInt(); left > 0; left--) {
          all.add(in.readNBytes(in.readInt()));
        }
      }
    }
    assertThat(all).isNotEmpty();
    return all;
  }

  private static byte[] pack(List<byte[]> all) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(new GZIPOutputStream(packed))) {
      out.writeInt(all.size());
      for (byte[] bytes : all) {
        out.writeInt(bytes.length);
        out.write(bytes);
      }
    }
    return packed.toByteArray();
  }
}
