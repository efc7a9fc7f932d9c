package dev.primacy.consensus;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.util.SizeInBytes;

/**
 * All settings of Ratis that safety or memory use depends on, each with its reason. None is left to
 * its default: defaults may change with the library, and several are made for bulk data or point
 * into {@code /tmp}.
 */
public final class RaftSettings {

  /** The longest entry that Ratis replicates. A longer one would make the leader step down. */
  private static final int APPEND_LIMIT = 512 * 1024;

  /** The longest payload that is accepted. The rest is reserved for the data that Ratis adds. */
  public static final int ENTRY_LIMIT = APPEND_LIMIT - 4 * 1024;

  /** The highest number of submissions that may wait at once; further ones are refused. */
  public static final int PENDING_LIMIT = 256;

  private final List<Setting> settings = new ArrayList<>();

  /** One setting of Ratis and the reason for its value. */
  record Setting(String key, String value, String reason) {}

  private RaftSettings() {}

  public static RaftSettings of(Member self, Path storage, Path removed, ElectionTimeout timeout) {
    RaftSettings settings = new RaftSettings();
    settings.configureStorageAndAddress(self, storage, removed);
    settings.configureElections(timeout);
    settings.configureLeadershipProof();
    settings.configureLogWrites();
    settings.configureSnapshots();
    settings.configureQueueLimits();
    settings.requireSizesFit();
    return settings;
  }

  private void configureStorageAndAddress(Member self, Path storage, Path removed) {
    set("raft.server.storage.dir", storage, "one directory, ours");
    set("raft.server.removed.groups.dir", removed, "the default lies in /tmp");
    set(
        "raft.grpc.server.host",
        self.host(),
        "listens where the group knows this member, nowhere else");
    set("raft.grpc.server.port", self.port(), "as above");
    // Port 0 does not mean a free port. Ratis then serves both services on the Raft port, where
    // RaftPortSecurity.CallFilter refuses them.
    set("raft.grpc.admin.port", 0, "no port of its own");
    set("raft.grpc.client.port", 0, "no port of its own");
    set("raft.server.log.use.memory", false, "a log in memory forgets what it acknowledged");
    set(
        "raft.server.storage.free-space.min",
        "0MB",
        "a full disk is found out by the failed write");
  }

  private void configureElections(ElectionTimeout timeout) {
    // These timeouts are for silent leaders. LeaderCrashDetector notices sooner when a leader's
    // process ends.
    set(
        "raft.server.rpc.timeout.min",
        timeout.scale(700) + "ms",
        "above the stalls of a saturated machine");
    set(
        "raft.server.rpc.timeout.max",
        timeout.scale(1100) + "ms",
        "by default, a silent leader is replaced within 2.4 s");
    set("raft.server.rpc.first-election.timeout.min", timeout.scale(700) + "ms", "as above");
    set("raft.server.rpc.first-election.timeout.max", timeout.scale(1100) + "ms", "as above");
    set(
        "raft.server.rpc.request.timeout",
        timeout.scaleUpOnly(1_000) + "ms",
        "a silent peer must not hold a candidate for 3 s");
    set(
        "raft.server.log.appender.retry.policy",
        "1ms,10, 1s," + Integer.MAX_VALUE,
        "by default, a follower that returns waits up to 7.5 s for the leader's next attempt");
    set(
        "raft.server.rpc.slowness.timeout",
        timeout.scaleUpOnly(5_000) + "ms",
        "only a notification");
    set(
        "raft.server.notification.no-leader.timeout",
        timeout.scaleUpOnly(3_000) + "ms",
        "only a notification");
    set(
        "raft.server.leaderelection.pre-vote",
        true,
        "a returning member must not depose the leader");
    set(
        "raft.server.leaderelection.leader.step-down.wait-time",
        timeout.scaleUpOnly(2_000) + "ms",
        "a leader that was paused longer steps down; one without a majority may stand again so soon");
    set(
        "raft.server.leaderelection.member.majority-add",
        false,
        "a new majority could outvote the log");
    set(
        "raft.server.staging.catchup.gap",
        10,
        "a new member votes when it has all but the last entries");
    set(
        "raft.server.staging.timeout",
        timeout.scaleUpOnly(10_000) + "ms",
        "a new member has just been started");
    set("raft.server.sleep.deviation.threshold", "300ms", "what counts as a stall of the process");
    set(
        "raft.server.close.threshold",
        "60s",
        "stalled so long, the server closes; the process ends then");
  }

  private void configureLeadershipProof() {
    set("raft.server.read.option", "LINEARIZABLE", "not used; never the weaker one by accident");
    set(
        "raft.server.read.leader.lease.enabled",
        false,
        "a lease trusts clocks, and elections by order");
    set("raft.server.read.leader.heartbeat-check.enabled", true, "as the read option");
    set("raft.server.read.timeout", "2s", "every wait is bounded");
    set(
        "raft.server.retrycache.expirytime",
        "60s",
        "how long a repeated call finds its first answer");
  }

  private void configureLogWrites() {
    set("raft.server.log.corruption.policy", "EXCEPTION", "never drop acknowledged entries");
    set("raft.server.log.unsafe-flush.enabled", false, "acknowledge only what is on disk");
    set("raft.server.log.async-flush.enabled", false, "as above");
    set(
        "raft.server.log.append-entries.compose.enabled",
        false,
        "else a heartbeat can commit an entry of an old leader, whose replacement is still queued");
    set("raft.server.log.force.sync.num", 128, "entries of one fsync; each waits for its own");
    set("raft.server.log.segment.size.max", "1MB", "purging takes whole segments");
    set("raft.server.log.preallocated.size", "64KB", "halves the latency of a write");
    set("raft.server.log.write.buffer.size", "1MB", "holds the longest entry");
    set("raft.server.log.appender.buffer.byte-limit", APPEND_LIMIT + "B", "the longest entry");
    // Ratis 3.3 deadlocks if it closes its log while it is about to shrink this cache. Each term
    // begins a segment, so even a tiny log would exceed a limit on their number.
    set("raft.server.log.segment.cache.num.max", Integer.MAX_VALUE, "only the size counts");
    set("raft.server.log.segment.cache.size.max", "128MB", "40 KB for each entry of a full log");
    set("raft.server.log.queue.byte-limit", "1MB", "every queue is bounded");
    set("raft.server.log.queue.element-limit", 512, "as above");
    set(
        "raft.server.log.purge.upto.snapshot.index",
        true,
        "else a dead member keeps the log forever");
    set("raft.server.log.purge.gap", 1, "purge after each snapshot");
    set("raft.server.log.purge.preservation.log.num", 1000, "a member back soon needs no snapshot");
  }

  private void configureSnapshots() {
    set("raft.server.snapshot.auto.trigger.enabled", true, "else the log grows forever");
    set("raft.server.snapshot.auto.trigger.threshold", 2000, "a restart replays at most so many");
    set("raft.server.snapshot.creation.gap", 1, "one that is asked for is taken");
    set(
        "raft.server.snapshot.retention.file.num",
        2,
        "the newest may be damaged; the log is the rest");
    set("raft.server.snapshot.trigger-when-stop.enabled", false, "a stop is as quick as a crash");
    set("raft.server.snapshot.trigger-when-remove.enabled", false, "as above");
    set("raft.server.log.appender.install.snapshot.enabled", true, "the leader sends, it is small");
    set("raft.server.log.appender.snapshot.chunk.size.max", "1MB", "fits into a message");
    // If a follower dies while the leader sends it more chunks than this, the leader's appender
    // hangs forever.
    set(
        "raft.grpc.server.install_snapshot.request.element-limit",
        64,
        "64 MB, far above any state");
  }

  private void configureQueueLimits() {
    set("raft.server.write.byte-limit", "4MB", "every queue is bounded");
    set("raft.server.write.element-limit", PENDING_LIMIT, "as above");
    set("raft.server.threadpool.proxy.size", 4, "threads are bounded");
    set("raft.server.threadpool.server.size", 4, "as above");
    set("raft.server.threadpool.client.size", 2, "as above");
    set("raft.grpc.message.size.max", "4MB", "memory; a chunk or an append fits");
    set("raft.grpc.flow.control.window", "128KB", "memory");
    set("raft.grpc.server.worker-group.size", 2, "threads and their buffers");
    set("raft.grpc.server.boss-group.size", 1, "as above");
    set("raft.grpc.client.worker-group.size", 1, "as above");
  }

  private void set(String key, Object value, String reason) {
    settings.add(new Setting(key, value.toString(), reason));
  }

  /** Checks the sizes that Ratis needs to start, to give a message that names the wrong setting. */
  private void requireSizesFit() {
    long append = getBytes("raft.server.log.appender.buffer.byte-limit");
    requireAtLeast("raft.server.log.write.buffer.size", append + 8);
    requireAtLeast("raft.grpc.message.size.max", append + SizeInBytes.ONE_MB.getSize());
    requireAtLeast("raft.server.log.segment.size.max", append + 8);
  }

  private void requireAtLeast(String key, long bytes) {
    if (getBytes(key) < bytes) {
      throw new IllegalStateException(
          "%s is %d bytes and must be at least %d for the longest entry"
              .formatted(key, getBytes(key), bytes));
    }
  }

  private long getBytes(String key) {
    return settings.stream()
        .filter(setting -> setting.key().equals(key))
        .map(setting -> SizeInBytes.valueOf(setting.value()).getSize())
        .findFirst()
        .orElseThrow();
  }

  List<Setting> all() {
    return List.copyOf(settings);
  }

  public RaftProperties toProperties() {
    RaftProperties properties = new RaftProperties();
    settings.forEach(setting -> properties.set(setting.key(), setting.value()));
    return properties;
  }
}
