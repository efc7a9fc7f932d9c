package dev.primacy.fencing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.v1.AgentState;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.given.DamagedInput;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentMemory.DataTokens;
import dev.primacy.core.report.AgentMemory.Enrolment;
import dev.primacy.core.report.AgentMemory.ReplacedData;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.NewerStateException;
import dev.primacy.wire.AgentMemoryMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class AgentStateFileTest {

  private static final ClusterId ORDERS = new ClusterId("orders");
  private static final NodeId N1 = new NodeId("n-1");

  @TempDir Path directory;

  static Stream<Goal> everyGoal() {
    Lineage lineage = Lineage.FIRST.forkAt(Lsn.parse("0/3000060"), new Timeline(5, 4005));
    SyncStandbyGrant grant = new SyncStandbyGrant(N1, 17);
    Position from = new Position(new Timeline(5, 4006), Lsn.parse("0/4000000"));
    return Stream.of(
        new Goal.Enrol(18),
        new Goal.Bootstrap(1),
        new Goal.BePrimary(
            new Epoch(6),
            PrimaryEpoch.Origin.PROMOTED,
            new Timeline(6, 4007),
            from,
            41,
            DurabilityRule.anyOf(1, List.of(grant, new SyncStandbyGrant(new NodeId("n3"), 18))),
            40,
            Optional.empty(),
            Optional.empty(),
            Optional.of(Duration.ofSeconds(30)),
            true,
            List.of(),
            List.of()),
        new Goal.BePrimary(
            new Epoch(6),
            PrimaryEpoch.Origin.REINSTATED,
            new Timeline(5, 4008),
            from,
            41,
            DurabilityRule.NONE_REQUIRED,
            40,
            true),
        new Goal.BeStandby(
            "pg1.example:5432", grant, new MaxWalEndToFollow(lineage, Optional.of(from.lsn()))),
        new Goal.BeStandby(
            "[::1]:5432", grant, new MaxWalEndToFollow(Lineage.FIRST, Optional.empty())),
        new Goal.Detached(),
        new Goal.PromiseOnly(),
        new Goal.Stopped(),
        new Goal.PrepareSwitchover(
            new Goal.BePrimary(
                new Epoch(6),
                PrimaryEpoch.Origin.PROMOTED,
                new Timeline(6, 4009),
                from,
                41,
                DurabilityRule.anyOf(1, List.of(grant)),
                40,
                Optional.empty(),
                Optional.empty(),
                Optional.of(Duration.ofMillis(1_500)),
                true,
                List.of(),
                List.of()),
            77,
            true),
        Goal.StopPrimary.CLEANLY,
        new Goal.Rebuild(44, "pg1.example:5432", 18, true));
  }

  @ParameterizedTest
  @MethodSource("everyGoal")
  void comesBackAsItWasSaved(Goal goal) throws IOException {
    AgentMemory memory =
        new AgentMemory(
            Enrolment.at(7),
            new OrderStamp(new Epoch(6), 3, 42),
            goal,
            new ReplacedData(9, 11),
            new Epoch(5),
            new DataTokens(17, 16),
            RecordCopy.NONE);
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(memory);
      assertThat(file.load()).isEqualTo(memory);
    }
  }

  /** An agent that forgot its promises would obey managers that have been replaced. */
  @Test
  void noDamageToOneCopyChangesThePromise() throws IOException {
    AgentMemory promised =
        MemoryBuilder.aMemory().accepted(2, 5, 30).goal(new Goal.Detached()).build();
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(promised);
    }
    Path copy = directory.resolve("promise.1");

    DamagedInput.feedFile(
        copy,
        _ -> assertThat(AgentStateFile.peek(directory, ORDERS, N1)).isEqualTo(promised),
        Files.readString(copy).stripTrailing());
  }

  @Test
  void keepsTheGenerationAndTheRecord() throws IOException {
    OrderStamp later =
        new OrderStamp(new RecoveryGeneration(3, Long.MIN_VALUE), new Epoch(6), 3, 42);
    AgentMemory memory =
        new AgentMemory(
            Enrolment.at(7),
            later,
            new Goal.Detached(),
            new ReplacedData(9, 11),
            new Epoch(5),
            new DataTokens(17, 16),
            new RecordCopy("1766000000000.CgRkZW1v+/=="));
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(memory);
      assertThat(file.load()).isEqualTo(memory);
    }
  }

  @Test
  void isTextThatOperatorsCanRead() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(memory());
    }
    assertThat(Files.readString(directory.resolve("promise.1")).strip().lines())
        .contains("orders/n-1: " + memory())
        .hasSize(5);
  }

  /** An agent that skipped what it does not know could break a promise. */
  @Test
  void doesNotStartWithAStateThatItOnlyPartlyUnderstands() throws IOException {
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    AgentState.Builder newPromise = AgentMemoryMapper.write(memory(), ORDERS, N1).toBuilder();
    newPromise.getMemoryBuilder().getAcceptedBuilder().setUnknownFields(unknown);
    AgentState.Builder newGoal = AgentMemoryMapper.write(memory(), ORDERS, N1).toBuilder();
    newGoal.getMemoryBuilder().getGoalBuilder().clear().setUnknownFields(unknown);
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(memory());
      Path path = directory.resolve("promise.1");
      List<String> lines = Files.readAllLines(path);
      for (AgentState.Builder newer : List.of(newPromise, newGoal)) {
        String state = Base64.getEncoder().encodeToString(newer.build().toByteArray());
        String body = String.join("\n", lines.get(0), lines.get(1), "2", state, "");
        CRC32C crc = new CRC32C();
        crc.update(body.getBytes(StandardCharsets.UTF_8));
        Files.writeString(path, body + "crc32c=%08x\n".formatted(crc.getValue()));
        assertThatThrownBy(file::load).hasMessageContaining("install the newer version again");
      }
    }
  }

  @Test
  void doesNotTakeANewerLayoutForDamage() throws IOException {
    String body = "another layout\n";
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    Files.writeString(
        directory.resolve("promise.2"), body + "crc32c=%08x\n".formatted(crc.getValue()));

    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      assertThatThrownBy(file::load).isInstanceOf(NewerStateException.class);
    }
  }

  @Test
  void isNotEnrolledIfNothingWasPromised() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      assertThat(file.load()).isEqualTo(AgentMemory.UNENROLLED);
    }
  }

  @Test
  void believesNoDamagedCopyAtAnyByte() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      AgentMemory memory = memory();
      file.save(memory);
      Path first = directory.resolve("promise.1");
      Path second = directory.resolve("promise.2");
      byte[] good = Files.readString(first).strip().getBytes(StandardCharsets.UTF_8);
      for (int at = 0; at < good.length; at++) {
        byte[] bad = good.clone();
        bad[at] ^= 1;
        Files.write(first, bad);
        Files.write(second, good);
        assertThat(file.load()).as("byte %d flipped in one copy", at).isEqualTo(memory);
        Files.write(first, bad);
        Files.write(second, bad);
        assertThat(file.load()).as("byte %d flipped", at).isEqualTo(AgentMemory.UNENROLLED);
      }
      for (int length = 0; length < good.length; length++) {
        Files.write(first, Arrays.copyOf(good, length));
        Files.write(second, Arrays.copyOf(good, length));
        assertThat(file.load()).as("cut after %d bytes", length).isEqualTo(AgentMemory.UNENROLLED);
      }
    }
  }

  /** A power cut can leave the copy that was being written half written. */
  @Test
  void aSaveThatWasInterruptedLeavesTheStateBefore() throws IOException {
    for (String torn : List.of("promise.1", "promise.2")) {
      try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
        AgentMemory later = memory(file.load().replaced().highestVoidGrant() + 1);
        file.save(later);
        String text = Files.readString(directory.resolve(torn));
        Files.writeString(directory.resolve(torn), "x".repeat(100) + text.substring(100));
        assertThat(file.load()).isEqualTo(later);
      }
    }
  }

  /** On a full disk, files can be overwritten but neither grow nor be created. */
  @Test
  void aSaveNeedsNoFreeSpace() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(memory());
      Object before = places();
      file.save(memory(20));
      file.save(memory());
      assertThat(places()).isEqualTo(before);
    }
  }

  /** The inode and the size of each file. */
  private Map<String, Object> places() throws IOException {
    Map<String, Object> places = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        places.put(file.toString(), Files.readAttributes(file, "unix:ino,size"));
      }
    }
    return places;
  }

  @Test
  void neverReplacesPromisesThatItDoesNotKnow() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      assertThat(file.load()).isEqualTo(AgentMemory.UNENROLLED);
      Files.writeString(directory.resolve("promise.1"), "of a volume that is mounted late");
      assertThatThrownBy(() -> file.save(AgentMemory.UNENROLLED))
          .hasMessageContaining("start the agent");
      assertThat(directory.resolve("promise.1")).hasContent("of a volume that is mounted late");
    }
  }

  @Test
  void refusesTheStateOfAnotherNode() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      file.save(memory());
    }
    try (AgentStateFile other = AgentStateFile.open(directory, ORDERS, new NodeId("n2"))) {
      assertThatThrownBy(other::load)
          .hasMessageContainingAll(
              "belongs to orders/n-1",
              "a copy of n-1, give this agent an empty state_dir",
              "set agent.node back to n-1");
    }
  }

  @Test
  void letsOneAgentInAtATime() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory, ORDERS, N1)) {
      assertThatThrownBy(() -> AgentStateFile.open(directory, ORDERS, N1))
          .hasMessageContaining("in use by another agent");
      assertThat(file.load()).isEqualTo(AgentMemory.UNENROLLED);
    }
  }

  @Test
  void isReadableByItsOwnerAlone() throws IOException {
    try (AgentStateFile file = AgentStateFile.open(directory.resolve("state"), ORDERS, N1)) {
      file.save(memory());
    }
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("state"))))
        .isEqualTo("rwx------");
    assertThat(
            PosixFilePermissions.toString(
                Files.getPosixFilePermissions(directory.resolve("state/promise.1"))))
        .isEqualTo("rw-------");
  }

  private static AgentMemory memory() {
    return memory(9);
  }

  private static AgentMemory memory(long highestVoidGrant) {
    return new AgentMemory(
        Enrolment.at(7),
        new OrderStamp(new Epoch(2), 3, 42),
        new Goal.Detached(),
        new ReplacedData(highestVoidGrant, 11),
        Epoch.NONE,
        new DataTokens(17, 16),
        RecordCopy.NONE);
  }
}
