package dev.primacy.consensus.storage;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.RaftSettings;
import dev.primacy.consensus.storage.MemberIdentity.Stage;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.DirectoryLock;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroup;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory that stores one manager's votes and acknowledged entries. Only one process can hold
 * it open.
 *
 * <p>Raft is safe only if a member forgets neither. Ratis itself would format an empty directory
 * and join under the old name. So this class checks the directory: the manager starts from the data
 * that it finds, or explains why it cannot and what to do. A new member is created only when a
 * group is bootstrapped or takes in a replacement.
 */
public final class RaftDirectory implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(RaftDirectory.class);

  /**
   * Name of the file that tells the next start to abandon the directory. It is moved last, so that
   * an interrupted move is resumed.
   */
  private static final String LEAVE = "leave";

  /**
   * Name of the file that keeps a diverged member from replaying its way to the same wrong state.
   */
  private static final String DIVERGED = "diverged";

  private static final String DIVERGED_REASON =
      "its state has diverged from that of most managers, which go on without it";

  private static final String LOCK = "lock";
  private static final List<String> FILES =
      List.of("identity", "mark", "raft", "removed", DIVERGED, LEAVE);

  private final Path root;
  private final DirectoryLock lock;
  private final RaftLogHighWaterMark mark;
  private MemberIdentity identity;

  private RaftDirectory(Path root, DirectoryLock lock, MemberIdentity identity) throws IOException {
    this.root = root;
    this.lock = lock;
    this.identity = identity;
    this.mark = new RaftLogHighWaterMark(root);
  }

  /** The result of opening the directory. */
  public sealed interface OpenResult {

    record Ready(RaftDirectory directory) implements OpenResult {}

    /**
     * The directory cannot be used now. Nothing on disk was changed.
     *
     * @param reason why it cannot be used
     * @param fix what a person can do about it
     */
    record Refused(String reason, String fix) implements OpenResult {}

    /**
     * This manager can no longer take part as the same member, because it may have lost a vote or
     * an entry, or has diverged. It must be replaced. Nothing on disk was changed.
     */
    record Lost(String reason) implements OpenResult {}
  }

  /** Whether no manager has ever used the directory. A bootstrap makes sense only then. */
  public static boolean isUnused(Path root) throws IOException {
    return !Files.exists(root.resolve("identity")) && !hasRaftFiles(root);
  }

  /** Opens the directory of an existing member. This is the normal start. */
  public static OpenResult recover(Path root, ManagerId self, String address) throws IOException {
    if (!Files.isRegularFile(root.resolve("identity"))) {
      return isUnused(root)
          ? new OpenResult.Lost(root + " is empty")
          : describeMissingIdentity(root);
    }
    return runWithLock(root, lock -> recoverLocked(root, self, address, lock));
  }

  /**
   * Creates this manager's member of a new group. Each of {@code members} does this once; later
   * starts use {@link #recover}. {@code members} and {@code founding} must be the same on all of
   * them.
   *
   * @param founding a number that no other bootstrap uses
   */
  public static OpenResult bootstrap(Path root, ManagerId self, List<Member> members, long founding)
      throws IOException {
    Member member =
        members.stream()
            .filter(m -> m.id().equals(self))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException(self + " is not one of " + members));
    Files.createDirectories(root);
    return runWithLock(
        root,
        lock -> bootstrapLocked(root, MemberIdentity.forNewGroup(member, members, founding), lock));
  }

  /**
   * Makes this manager a new member of an existing group. Files of an earlier member are moved
   * aside. Later starts use {@link #recover}.
   */
  public static OpenResult join(Path root, Member self, UUID group) throws IOException {
    Files.createDirectories(root);
    return runWithLock(
        root,
        lock -> {
          moveFilesAside(root);
          MemberIdentity joining = MemberIdentity.forExistingGroup(self, group);
          joining.write(root.resolve("identity"));
          return new OpenResult.Ready(new RaftDirectory(root, lock, joining));
        });
  }

  /** Makes the next start discard this membership. The process has to end for that. */
  public static void markToLeave(Path root) throws IOException {
    DurableFiles.write(root.resolve(LEAVE), "the group has lost its majority for good\n");
  }

  public static boolean isMarkedToLeave(Path root) {
    return Files.exists(root.resolve(LEAVE));
  }

  /**
   * Moves the directory's files aside and keeps them. Returns false if a process still uses the
   * directory.
   */
  public static boolean setAside(Path root) throws IOException {
    Optional<DirectoryLock> lock = DirectoryLock.tryAcquire(root.resolve(LOCK));
    if (lock.isEmpty()) {
      return false;
    }
    try {
      moveFilesAside(root);
      return true;
    } finally {
      lock.get().release();
    }
  }

  /**
   * Keeps the files, because this log may be the only copy if the group is lost. The next call
   * finishes an interrupted move.
   */
  private static void moveFilesAside(Path root) throws IOException {
    List<Path> found = FILES.stream().map(root::resolve).filter(Files::exists).toList();
    if (found.isEmpty()) {
      return;
    }
    Path aside = findUnusedFolderIn(root.resolve("set-aside"));
    Files.createDirectories(aside);
    for (Path file : found) {
      Files.move(file, aside.resolve(root.relativize(file)));
    }
    DurableFiles.syncDirectory(root);
  }

  private static Path findUnusedFolderIn(Path folder) {
    int number = 1;
    while (Files.exists(folder.resolve(Integer.toString(number)))) {
      number++;
    }
    return folder.resolve(Integer.toString(number));
  }

  private static OpenResult bootstrapLocked(Path root, MemberIdentity founding, DirectoryLock lock)
      throws IOException {
    if (Files.exists(root.resolve("identity"))) {
      MemberIdentity found = MemberIdentity.read(root.resolve("identity"));
      // An interrupted bootstrap may be repeated, because this member has not voted yet.
      return found.equals(founding)
          ? new OpenResult.Ready(new RaftDirectory(root, lock, found))
          : new OpenResult.Refused(
              root
                  + " belongs to "
                  + found.self().peerId()
                  + " of the group "
                  + found.group()
                  + " already",
              "start without bootstrap");
    }
    if (hasRaftFiles(root)) {
      return describeMissingIdentity(root);
    }
    founding.write(root.resolve("identity"));
    return new OpenResult.Ready(new RaftDirectory(root, lock, founding));
  }

  private static OpenResult recoverLocked(
      Path root, ManagerId self, String address, DirectoryLock lock) throws IOException {
    MemberIdentity identity = MemberIdentity.read(root.resolve("identity"));
    if (!identity.self().id().equals(self)) {
      return new OpenResult.Refused(
          root + " belongs to manager " + identity.self().id() + ", not to " + self,
          "give " + self + " its own directory (manager.data_dir), or correct manager.id");
    }
    if (!identity.self().address().equals(address)) {
      return new OpenResult.Lost(
          "the group expects %s at %s, not at %s (you can also restore the old address)"
              .formatted(self, identity.self().address(), address));
    }
    if (Files.exists(root.resolve(DIVERGED))) {
      return new OpenResult.Lost(DIVERGED_REASON);
    }
    Path group = groupDirectory(root, identity);
    if (!Files.isRegularFile(group.resolve("current").resolve("raft-meta"))) {
      // A member that is still being created has no vote to lose, so its bootstrap continues.
      return identity.stage() == Stage.FORMING
          ? new OpenResult.Ready(new RaftDirectory(root, lock, identity))
          : new OpenResult.Lost(
              self + " may have lost its vote, because " + group + " is incomplete");
    }
    Optional<String> damage = SnapshotFiles.findDamage(group);
    if (damage.isPresent()) {
      return new OpenResult.Lost(damage.get());
    }
    return inspect(root, identity, RaftLogEndOnDisk.of(group), lock);
  }

  private static OpenResult inspect(
      Path root, MemberIdentity identity, RaftLogEndOnDisk tail, DirectoryLock lock)
      throws IOException {
    long marked = new RaftLogHighWaterMark(root).index();
    return switch (tail) {
      case RaftLogEndOnDisk.Damaged(var segment, var offset) ->
          new OpenResult.Lost(
              "%s is damaged at byte %d, where entries may already be acknowledged"
                  .formatted(segment, offset));
      case RaftLogEndOnDisk.Torn torn when torn.lastIndex() < marked ->
          describeLostEntries(root, torn.lastIndex(), marked);
      case RaftLogEndOnDisk.Torn torn -> {
        LOGGER.warn(
            "{}: removing the incomplete entry at byte {}, which a crash left behind; no"
                + " acknowledged entry is lost",
            torn.segment(),
            torn.offset());
        torn.repair();
        yield new OpenResult.Ready(new RaftDirectory(root, lock, identity));
      }
      case RaftLogEndOnDisk.Sound(var last) when last < marked ->
          describeLostEntries(root, last, marked);
      case RaftLogEndOnDisk.Sound _ ->
          new OpenResult.Ready(new RaftDirectory(root, lock, identity));
    };
  }

  private static OpenResult describeLostEntries(Path root, long last, long marked) {
    return new OpenResult.Lost(
        ("the Raft log in %s ends at entry %d, but entry %d was already committed: acknowledged"
                + " entries are lost")
            .formatted(root, last, marked));
  }

  private static OpenResult describeMissingIdentity(Path root) {
    return new OpenResult.Lost(
        root + " contains Raft files but no identity file, like an incomplete copy");
  }

  private static OpenResult refuseAsInUse(Path root) {
    return new OpenResult.Refused(
        "another process uses " + root,
        "terminate it, or give this manager its own directory (manager.data_dir)");
  }

  private interface Attempt {
    OpenResult run(DirectoryLock lock) throws IOException;
  }

  /**
   * Locks the directory before anything is read or repaired; Ratis' own lock comes too late for
   * that. Releases the lock unless the directory was opened.
   */
  private static OpenResult runWithLock(Path root, Attempt attempt) throws IOException {
    Optional<DirectoryLock> lock = DirectoryLock.tryAcquire(root.resolve(LOCK));
    if (lock.isEmpty()) {
      return refuseAsInUse(root);
    }
    boolean opened = false;
    try {
      OpenResult opening = attempt.run(lock.get());
      opened = opening instanceof OpenResult.Ready;
      return opening;
    } finally {
      if (!opened) {
        lock.get().release();
      }
    }
  }

  private static boolean hasRaftFiles(Path root) throws IOException {
    if (!Files.isDirectory(root.resolve("raft"))) {
      return false;
    }
    try (Stream<Path> files = Files.list(root.resolve("raft"))) {
      return files.findAny().isPresent();
    }
  }

  private static Path groupDirectory(Path root, MemberIdentity identity) {
    return root.resolve("raft").resolve(identity.group().toString());
  }

  Path groupDirectory() {
    return groupDirectory(root, identity);
  }

  public Member self() {
    return identity.self();
  }

  /** The id of this member's Raft group. Each bootstrap creates a new one. */
  public UUID groupId() {
    return identity.group();
  }

  public RaftGroup group() {
    return identity.toRaftGroup();
  }

  public RaftSettings buildSettings(ElectionTimeout timeout) {
    return RaftSettings.of(self(), root.resolve("raft"), root.resolve("removed"), timeout);
  }

  /** Records that Ratis' own directory is complete. If it is missing later, it was lost. */
  public void markFormed() throws IOException {
    if (identity.stage() == Stage.FORMING) {
      identity = identity.withStageFormed();
      identity.write(root.resolve("identity"));
    }
  }

  /** Makes every later start wait for a replacement. Returns the reason and the remedy. */
  public String markDiverged() {
    try {
      DurableFiles.write(root.resolve(DIVERGED), DIVERGED_REASON + "\n");
    } catch (IOException e) {
      LOGGER.warn(
          "cannot write to {}, so the next start compares this manager's state with the other managers' again",
          root,
          e);
    }
    return DIVERGED_REASON
        + "; when it has restarted, run: primacy managers replace "
        + self().id();
  }

  public void raiseHighWaterMark(long committed) throws IOException {
    mark.raise(committed);
  }

  @Override
  public void close() {
    try {
      lock.release();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
