package dev.primacy.consensus.storage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Syncs what Ratis leaves in the page cache, although Raft needs it to survive a power loss. The
 * sequences are in {@code docs/design/ratis.md}.
 *
 * <p>If a sync fails, each method reports that and throws {@link UncheckedIOException}.
 */
public final class RatisFileSync {

  private final Path group;
  private final Consumer<String> reportFailure;

  /**
   * @param reportFailure ends this member, because a repeated sync may succeed without the data
   */
  public RatisFileSync(RaftDirectory directory, Consumer<String> reportFailure) {
    this.group = directory.groupDirectory();
    this.reportFailure = reportFailure;
  }

  /** Ratis renames a new {@code raft-meta} into place, and does not sync its directory. */
  public void syncTermAndVote() {
    sync(group.resolve("current"));
  }

  /** Syncs a leader's snapshot in its temporary directory, before it replaces all older ones. */
  public void syncReceivedSnapshot() {
    Path received = group.resolve("tmp");
    try (Stream<Path> files = Files.walk(received)) {
      files.forEach(this::sync);
    } catch (IOException e) {
      throw fail(received, e);
    }
  }

  /**
   * Ratis installs that snapshot by renaming its directory, and then the file that lists its
   * members.
   */
  public void syncSnapshotInstallation() {
    sync(group);
    sync(group.resolve("current"));
  }

  private void sync(Path path) {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    } catch (IOException e) {
      throw fail(path, e);
    }
  }

  private UncheckedIOException fail(Path path, IOException cause) {
    reportFailure.accept("cannot sync %s to disk: %s".formatted(path, cause.getMessage()));
    return new UncheckedIOException(cause);
  }
}
