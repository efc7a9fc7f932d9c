package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests a standby that was interrupted while it followed to a new timeline. The segment of the new
 * timeline exists, but holds less WAL than the standby had before.
 */
@ExtendWith(OrdinaryUser.class)
class WalEndAtFollowIT {

  private static final Timeline THIRD = new Timeline(3, 4711);
  private static final int PAGE = 8192;
  private static final int SEGMENT = 16 << 20;

  private TestCluster cluster;
  private TestServer follower;
  private Position held;

  @BeforeEach
  void followOntoANewTimeline() throws Exception {
    cluster = new TestCluster();
    TestServer first = cluster.primary("a");
    TestServer next = cluster.standby("b", first, 11);
    follower = cluster.standby("c", first, 12);
    TestCluster.detachInOrder(follower, next);
    next.does(new Promote(THIRD, cluster.number(), DurabilityRule.NONE_REQUIRED));
    held = follower.standby().end();
    TestCluster.attach(follower, next, 13);
    TestCluster.await().until(() -> Files.exists(segment(THIRD)));
    TestCluster.await().until(() -> follower.standby().end().timeline().equals(THIRD));
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void endsNoEarlierWhenItIsStartedAgain() throws Exception {
    follower.does(new Stop());
    cutOff();
    follower.does(new StartDetached());
    assertThat(head(THIRD)).isEqualTo(head(held.timeline()));
    assertThat(original("changed-segments", segment(THIRD).toFile().getName())).hasSize(SEGMENT);
    TestCluster.await().until(() -> follower.standby().settled());
    assertThat(follower.standby().end().lsn()).isGreaterThanOrEqualTo(held.lsn());
    // It has no record of the third timeline, and must first forget it.
    follower.refuses(
        new Promote(new Timeline(5, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    assertThat(original("changed-histories", "00000003.history")).isNotEmptyFile();
    follower.does(new StartDetached());
    TestCluster.await().until(() -> follower.standby().settled());
    assertThat(follower.standby().end().lsn()).isGreaterThanOrEqualTo(held.lsn());
    follower.does(
        new Promote(new Timeline(6, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
  }

  @Test
  void isMadeWholeWhenItIsDetached() throws Exception {
    cutOff();
    follower.does(new Detach());
    assertThat(head(THIRD)).isEqualTo(head(held.timeline()));
    assertThat(original("changed-segments", segment(THIRD).toFile().getName())).hasSize(SEGMENT);
  }

  private Path original(String kind, String name) throws IOException {
    return ReplacementPaths.of(follower.config).quarantineDirectory().resolve(kind, "1", name);
  }

  private void cutOff() throws IOException {
    int from = (int) (held.lsn().value() % SEGMENT) / 2 / PAGE * PAGE;
    try (RandomAccessFile file = new RandomAccessFile(segment(THIRD).toFile(), "rw")) {
      file.seek(from);
      file.write(new byte[(int) file.length() - from]);
    }
    assertThat(head(THIRD)).isNotEqualTo(head(held.timeline()));
  }

  /** Returns the part of the segment that the standby held. */
  private byte[] head(Timeline timeline) throws IOException {
    byte[] all = Files.readAllBytes(segment(timeline));
    return Arrays.copyOf(all, (int) (held.lsn().value() % SEGMENT));
  }

  /** Returns the segment's path, which is valid only within the first 4 GB of WAL. */
  private Path segment(Timeline timeline) {
    long number = held.lsn().value() / SEGMENT;
    return follower
        .config
        .directory()
        .walDirectory()
        .resolve("%08X%016X".formatted(timeline.number(), number));
  }
}
