package dev.primacy.consensus.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.Trees;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult.Lost;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult.Ready;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult.Refused;
import dev.primacy.core.id.ManagerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RaftDirectoryTest {

  @TempDir private static Path lived;
  private static TestGroup livedGroup;

  @TempDir private Path root;
  private TestGroup group;

  /** Starts the one member, commits something, and stops it again. */
  @BeforeAll
  static void aMemberThatHasLived() throws IOException {
    livedGroup = TestGroup.of(lived, 1);
    livedGroup.start("m1");
    livedGroup.add(1);
    await()
        .atMost(TestGroup.WAIT_TIMEOUT)
        .until(() -> Files.exists(livedGroup.directory("m1").resolve("mark")));
    livedGroup.close();
  }

  @BeforeEach
  void itsGroupElsewhere() {
    group = livedGroup.movedTo(root);
  }

  @AfterEach
  void stopAll() {
    group.close();
  }

  @Test
  void anEmptyDirectoryIsNeverMadeIntoAMemberByItself() throws IOException {
    assertThat(group.recover("m1")).isInstanceOf(Lost.class);
    assertThat(group.directory("m1")).doesNotExist();
  }

  @Test
  void aBootstrappedDirectoryIsRecoveredFromThenOn() throws IOException {
    liveOnce();

    assertReady(group.recover("m1"));
  }

  @Test
  void aBootstrapHappensOnce() throws IOException {
    liveOnce();

    assertRefused(group.bootstrap("m1"), "already");
  }

  @Test
  void anInterruptedBootstrapGoesOn() throws IOException {
    assertThat(RaftDirectory.isUnused(group.directory("m1"))).isTrue();
    assertReady(group.bootstrap("m1"));

    assertThat(RaftDirectory.isUnused(group.directory("m1"))).isFalse();
    assertReady(group.recover("m1"));
    assertReady(group.bootstrap("m1"));
  }

  @Test
  void aDamagedIdentityLetsGoOfTheDirectory() throws IOException {
    assertReady(group.bootstrap("m1"));
    Path identity = group.directory("m1").resolve("identity");
    String whole = Files.readString(identity);
    Files.writeString(identity, whole.substring(0, whole.length() / 2));
    assertThatThrownBy(() -> group.recover("m1")).isInstanceOf(IOException.class);

    Files.writeString(identity, whole);
    assertReady(group.recover("m1"));
  }

  @Test
  void anIdentityWithoutTheApiAddressIsDamaged() throws IOException {
    assertReady(group.bootstrap("m1"));
    Path identity = group.directory("m1").resolve("identity");
    Files.writeString(identity, Files.readString(identity).replaceFirst("\napi=.*", ""));
    assertThatThrownBy(() -> group.recover("m1")).hasMessageContaining("is damaged: no api");
  }

  @Test
  void aWipedRaftDirectoryDoesNotVoteUnderItsOldName() throws IOException {
    liveOnce();
    Trees.delete(group.directory("m1").resolve("raft"));

    assertLost(group.recover("m1"), "lost its vote");
    assertRefused(group.bootstrap("m1"), "already");
  }

  @Test
  void aMissingVoteIsRefused() throws IOException {
    liveOnce();
    Files.delete(group.raftFiles("m1").resolve("current").resolve("raft-meta"));

    assertLost(group.recover("m1"), "lost its vote");
  }

  @Test
  void aMemberWithADamagedSnapshotWaitsForItsReplacement() throws IOException {
    liveOnce();
    Path snapshot = group.raftFiles("m1").resolve("sm/snapshot.1_1");
    var _ = MD5FileUtil.computeAndSaveMd5ForFile(Files.writeString(snapshot, "state").toFile());
    assertReady(group.recover("m1"));

    Files.writeString(snapshot, "");

    assertLost(group.recover("m1"), "checksum is missing or wrong");
  }

  @Test
  void aPurgedLogWithoutASnapshotIsRefused() throws IOException {
    liveOnce();
    Path segment = OpenSegment.in(group.raftFiles("m1")).file();
    Files.move(segment, segment.resolveSibling("log_2000-2002"));

    assertLost(group.recover("m1"), "neither a snapshot nor the beginning");
  }

  @Test
  void aSnapshotThatCannotBeReadIsNotCalledDamaged() throws IOException {
    liveOnce();
    Files.createDirectory(group.raftFiles("m1").resolve("sm/snapshot.1_1.md5"));
    Files.createFile(group.raftFiles("m1").resolve("sm/snapshot.1_1"));

    assertThatThrownBy(() -> group.recover("m1")).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"snapshot.1_1.md5.tmp", "snapshot.1_1.primacy-draft"})
  void aSnapshotThatCannotBeCompletedLeavesNoFile(String blockedDraft) throws IOException {
    group.start("m1");
    group.add(1);
    SnapshotFiles snapshots = new SnapshotFiles();
    snapshots.init(group.division("m1").getRaftStorage());
    Path directory = group.raftFiles("m1").resolve("sm");
    Files.createDirectories(directory.resolve(blockedDraft).resolve("obstacle"));
    assertThatThrownBy(() -> snapshots.write(TermIndex.valueOf(1, 1), new byte[1]))
        .hasStackTraceContaining(blockedDraft);
    assertThat(directory.toFile().list()).containsExactly(blockedDraft);
    group.stop("m1");

    group.start("m1");

    group.awaitState(1);
  }

  /** Ratis starts with an empty log here, although its entries were acknowledged. */
  @Test
  void aLogThatEndsBeforeWhatWasCommittedIsRefused() throws IOException {
    liveOnce();
    try (Stream<Path> files = Files.list(group.raftFiles("m1").resolve("current"))) {
      for (Path file : files.filter(f -> f.getFileName().toString().startsWith("log_")).toList()) {
        Files.delete(file);
      }
    }

    assertLost(group.recover("m1"), "acknowledged entries are lost");
  }

  /** Torn as if by a power cut, but it was acknowledged: the disk lied. */
  @Test
  void aTornEntryThatWasCommittedIsNotCutOff() throws IOException {
    liveOnce();
    long committed = Long.parseLong(Files.readString(group.directory("m1").resolve("mark")));
    OpenSegment segment = OpenSegment.in(group.raftFiles("m1"));
    byte[] torn = segment.bytes();
    Arrays.fill(torn, segment.offsetOf(committed) + 3, torn.length, (byte) 0);
    Files.write(segment.file(), torn);

    assertLost(group.recover("m1"), "acknowledged entries are lost");
    assertThat(segment.bytes()).isEqualTo(torn);
  }

  @Test
  void aDamagedLogIsRefusedAndNotRepaired() throws IOException {
    liveOnce();
    OpenSegment segment = OpenSegment.in(group.raftFiles("m1"));
    byte[] damaged = segment.bytes();
    damaged[RaftLogEndOnDisk.HEADER + 3] ^= 1; // in the first entry, which others follow
    Files.write(segment.file(), damaged);

    assertLost(group.recover("m1"), "is damaged at byte " + RaftLogEndOnDisk.HEADER);
    assertThat(segment.bytes()).isEqualTo(damaged);
  }

  @Test
  void theDirectoryOfAnotherManagerIsRefused() throws IOException {
    liveOnce();

    assertRefused(
        RaftDirectory.recover(
            group.directory("m1"), new ManagerId("m2"), group.member("m1").address()),
        "belongs to manager m1");
  }

  @Test
  void anotherAddressIsRefusedBecauseTheGroupWouldNotFindIt() throws IOException {
    liveOnce();

    assertLost(
        RaftDirectory.recover(group.directory("m1"), new ManagerId("m1"), "127.0.0.1:1"),
        "not at 127.0.0.1:1");
  }

  @Test
  void raftFilesWithoutAnIdentityAreRefused() throws IOException {
    liveOnce();
    Files.delete(group.directory("m1").resolve("identity"));

    assertLost(group.recover("m1"), "no identity file");
    assertLost(group.bootstrap("m1"), "no identity file");
  }

  @Test
  void aDirectoryInUseIsRefused() throws IOException {
    group.start("m1");

    assertRefused(group.recover("m1"), "another process");
    assertRefused(group.bootstrap("m1"), "another process");
  }

  @Test
  void aRefusalLetsGoOfTheDirectory() throws IOException {
    liveOnce();
    assertRefused(group.bootstrap("m1"), "already");

    assertReady(group.recover("m1"));
  }

  @Test
  void everyFoundingMemberComputesTheSameGroup() {
    Member one = Member.forBootstrap(new ManagerId("m1"), "a:1", "a:2");
    Member two = Member.forBootstrap(new ManagerId("m2"), "b:1", "b:2");

    assertThat(MemberIdentity.forNewGroup(one, List.of(one, two), 1).group())
        .isEqualTo(MemberIdentity.forNewGroup(two, List.of(two, one), 1).group())
        .isNotEqualTo(MemberIdentity.forNewGroup(one, List.of(one), 1).group());
  }

  /** A member that comes back from the first group would vote in the second. */
  @Test
  void aSecondFoundingMakesAnotherGroup() {
    Member one = Member.forBootstrap(new ManagerId("m1"), "a:1", "a:2");

    assertThat(MemberIdentity.forNewGroup(one, List.of(one), 1).group())
        .isNotEqualTo(MemberIdentity.forNewGroup(one, List.of(one), 2).group());
  }

  @Test
  void joiningAgainKeepsTheFilesOfTheFormerIncarnation() throws IOException {
    liveOnce();
    Member rejoined = new Member(new ManagerId("m1"), 7, "127.0.0.1:1", "127.0.0.1:2");

    assertReady(RaftDirectory.join(group.directory("m1"), rejoined, new UUID(1, 2)));

    MemberIdentity joined = MemberIdentity.read(group.directory("m1").resolve("identity"));
    assertThat(joined.self()).isEqualTo(rejoined);
    assertThat(joined.members()).isEmpty();
    Path kept = group.directory("m1").resolve("set-aside").resolve("1");
    assertThat(kept.resolve("identity")).exists();
    assertThat(kept.resolve("raft")).isDirectory();
    assertReady(RaftDirectory.recover(group.directory("m1"), rejoined.id(), rejoined.address()));
  }

  @Test
  void aDirectoryThatIsSetAsideIsUnused() throws IOException {
    liveOnce();

    assertThat(RaftDirectory.setAside(group.directory("m1"))).isTrue();

    assertThat(RaftDirectory.isUnused(group.directory("m1"))).isTrue();
    assertThat(group.directory("m1").resolve("set-aside").resolve("1").resolve("raft")).exists();
  }

  @Test
  void aDirectoryInUseIsNotSetAside() throws IOException {
    group.start("m1");

    assertThat(RaftDirectory.setAside(group.directory("m1"))).isFalse();
    assertThat(RaftDirectory.isUnused(group.directory("m1"))).isFalse();
  }

  private void liveOnce() throws IOException {
    Trees.copy(livedGroup.directory("m1"), group.directory("m1"));
  }

  private static void assertReady(OpenResult opening) {
    assertThat(opening).isInstanceOf(Ready.class);
    ((Ready) opening).directory().close();
  }

  private static void assertLost(OpenResult opening, String reason) {
    assertThat(opening)
        .isInstanceOfSatisfying(Lost.class, lost -> assertThat(lost.reason()).contains(reason));
  }

  private static void assertRefused(OpenResult opening, String reason) {
    assertThat(opening)
        .isInstanceOfSatisfying(
            Refused.class,
            refused -> {
              assertThat(refused.reason()).contains(reason);
              assertThat(refused.fix()).isNotBlank();
            });
  }
}
