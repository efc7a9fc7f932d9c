package dev.primacy.consensus.leadership;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.leadership.KnownLeader.Held;
import dev.primacy.consensus.leadership.LeaderSuccession.Agreed;
import dev.primacy.consensus.leadership.LeaderSuccession.NotAgreed;
import dev.primacy.consensus.leadership.LeaderSuccession.Survivor;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the leader's process has ended, and lets a surviving member stand for election at
 * once instead of after a timeout.
 *
 * <p>A broken connection only triggers the check. The leader counts as gone if its port refuses
 * connections and a majority of the group finds it gone. All other cases, above all silence, are
 * left to the election timeout. A flapping connection changes nothing. See {@link
 * LeaderSuccession}.
 */
public final class LeaderCrashDetector extends ServerTransportFilter implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderCrashDetector.class);

  /** Check several times: a dying process may lose its connections before its listening socket. */
  private static final int LOOKS = 8;

  private static final long MILLIS_BETWEEN_LOOKS = 25;

  /** Longer than the election of the previous survivor in the order takes. */
  static final long STAGGER_MILLIS = 300;

  private final KnownLeader seat;
  private final Function<Member, PortProbeResult> doors;
  private final LeaderCrashCheckClient witnesses;
  private final ScheduledExecutorService clock;
  private final AtomicBoolean told = new AtomicBoolean();

  // Only the clock's thread uses these fields.
  private int looksLeft;
  private long claimedTerm = -1;

  public LeaderCrashDetector(
      String name,
      KnownLeader seat,
      Function<Member, PortProbeResult> doors,
      LeaderCrashCheckClient witnesses) {
    this.witnesses = witnesses;
    this.seat = seat;
    this.doors = doors;
    clock =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name(name + "-log-leader").daemon().factory());
  }

  @Override
  public void transportTerminated(@Nullable Attributes transport) {
    // gRPC passes null if the handshake never ended. Outsiders must not make this member probe the
    // leader.
    if (transport != null && told.compareAndSet(false, true)) {
      later(this::startLooking, 0);
    }
  }

  private void startLooking() {
    told.set(false);
    boolean looking = looksLeft > 0;
    looksLeft = LOOKS;
    if (!looking) {
      look();
    }
  }

  private void look() {
    looksLeft--;
    attempt(() -> {
      Optional<Held> held = seat.held();
      if (held.isPresent() && held.get().term() > claimedTerm) {
        lookAfter(held.get());
      }
    });
    if (looksLeft > 0) {
      later(this::look, MILLIS_BETWEEN_LOOKS);
    }
  }

  private void lookAfter(Held held) throws IOException {
    LeaderSuccession succession = succession(held);
    LOG.debug("a connection broke; {} in term {}: {}", held.leader(), held.term(), succession);
    if (succession instanceof Agreed(int rank)) {
      claimedTerm = held.term();
      later(() -> attempt(() -> claim(held, rank)), rank * STAGGER_MILLIS);
    }
  }

  /**
   * Stands for election, unless the leader has changed. If it has not, all survivors that were to
   * stand earlier have failed.
   */
  private void claim(Held held, int rank) throws IOException {
    boolean agreed = rank == 0 || succession(held) instanceof Agreed;
    if (agreed && seat.held().filter(held::equals).isPresent() && seat.claim(held)) {
      LOG.info(
          "the leader {} has ended, so this manager starts an election; its rank is {}",
          held.leader(),
          rank);
    }
  }

  private LeaderSuccession succession(Held held) throws IOException {
    if (doors.apply(held.leader()) != PortProbeResult.SHUT) {
      return new NotAgreed();
    }
    Survivor self = seat.self();
    List<Member> others = others(m -> !m.equals(held.leader()));
    return LeaderSuccession.of(
        self, witnesses.whoFindGone(self.peerId(), held, others), seat.members().size());
  }

  /** Answers another member's question whether the leader is gone. */
  public LeaderCheckResponse testify(LeaderCheckRequest question) {
    LeaderCheckResponse.Builder testimony = LeaderCheckResponse.newBuilder();
    attempt(() -> {
      Optional<Held> held = seat.held().filter(h -> isAbout(question, h));
      if (held.isPresent() && doors.apply(held.get().leader()) == PortProbeResult.SHUT) {
        Survivor self = seat.self();
        testimony
            .setGone(true)
            .setLastTerm(self.last().getTerm())
            .setLastIndex(self.last().getIndex());
      }
    });
    return testimony.build();
  }

  private static boolean isAbout(LeaderCheckRequest question, Held held) {
    return held.leader().peerId().equals(question.getLeader()) && held.term() == question.getTerm();
  }

  /** Keeps the connections to the other members open. Called every second. */
  public void keepReady() {
    attempt(() -> witnesses.keepReady(seat.self().peerId(), others(_ -> true)));
  }

  private List<Member> others(Predicate<Member> wanted) throws IOException {
    return seat.members().stream().filter(m -> !seat.isSelf(m)).filter(wanted).toList();
  }

  private interface Attempt {
    void make() throws IOException;
  }

  private static void attempt(Attempt attempt) {
    try {
      attempt.make();
    } catch (IOException | RuntimeException e) {
      // A closing division throws exceptions. The election timeout still detects a lost leader.
      LOG.warn("cannot check whether the leader has crashed: {}", e.toString());
    }
  }

  private void later(Runnable task, long millis) {
    try {
      var _ = clock.schedule(task, millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("closed", e);
    }
  }

  @Override
  public void close() {
    clock.shutdownNow();
    witnesses.close();
  }
}
