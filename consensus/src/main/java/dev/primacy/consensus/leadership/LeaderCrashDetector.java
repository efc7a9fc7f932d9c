package dev.primacy.consensus.leadership;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.leadership.KnownLeader.LeaderTerm;
import dev.primacy.consensus.leadership.LeaderSuccession.Agreed;
import dev.primacy.consensus.leadership.LeaderSuccession.NotAgreed;
import dev.primacy.consensus.leadership.LeaderSuccession.Survivor;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.FailureText;
import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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

  private static final Logger LOGGER = LoggerFactory.getLogger(LeaderCrashDetector.class);

  /** Check several times: a dying process may lose its connections before its listening socket. */
  private static final int CHECKS = 8;

  private static final long MILLIS_BETWEEN_CHECKS = 25;

  /** Longer than the election of the previous survivor in the order takes. */
  static final long STAGGER_MILLIS = 300;

  private final KnownLeader knownLeader;
  private final Function<Member, PortProbeResult> portProbe;
  private final LeaderCrashCheckClient checkClient;
  private final BackgroundTask scheduler;
  private final AtomicBoolean checkRequested = new AtomicBoolean();

  // Only the clock's thread uses these fields.
  private int checksLeft;
  private long claimedTerm = -1;

  public LeaderCrashDetector(
      String name,
      KnownLeader knownLeader,
      Function<Member, PortProbeResult> portProbe,
      LeaderCrashCheckClient checkClient) {
    this.checkClient = checkClient;
    this.knownLeader = knownLeader;
    this.portProbe = portProbe;
    scheduler = BackgroundTask.critical(name + "-log-leader");
  }

  @Override
  public void transportTerminated(@Nullable Attributes transport) {
    // gRPC passes null if the handshake never ended. Outsiders must not make this member probe the
    // leader.
    if (transport != null && checkRequested.compareAndSet(false, true)) {
      later(this::startChecks, 0);
    }
  }

  private void startChecks() {
    checkRequested.set(false);
    boolean checking = checksLeft > 0;
    checksLeft = CHECKS;
    if (!checking) {
      check();
    }
  }

  private void check() {
    checksLeft--;
    attempt(() -> {
      Optional<LeaderTerm> leaderTerm = knownLeader.current();
      if (leaderTerm.isPresent() && leaderTerm.get().term() > claimedTerm) {
        checkLeader(leaderTerm.get());
      }
    });
    if (checksLeft > 0) {
      later(this::check, MILLIS_BETWEEN_CHECKS);
    }
  }

  private void checkLeader(LeaderTerm leaderTerm) throws IOException {
    LeaderSuccession succession = succession(leaderTerm);
    LOGGER.debug(
        "a connection broke; {} in term {}: {}",
        leaderTerm.leader(),
        leaderTerm.term(),
        succession);
    if (succession instanceof Agreed(int rank)) {
      claimedTerm = leaderTerm.term();
      later(() -> attempt(() -> claim(leaderTerm, rank)), rank * STAGGER_MILLIS);
    }
  }

  /**
   * Stands for election, unless the leader has changed. If it has not, all survivors that were to
   * stand earlier have failed.
   */
  private void claim(LeaderTerm leaderTerm, int rank) throws IOException {
    boolean agreed = rank == 0 || succession(leaderTerm) instanceof Agreed;
    if (agreed
        && knownLeader.current().filter(leaderTerm::equals).isPresent()
        && knownLeader.claim(leaderTerm)) {
      LOGGER.info(
          "the leader {} has exited, so this manager starts an election", leaderTerm.leader().id());
    }
  }

  private LeaderSuccession succession(LeaderTerm leaderTerm) throws IOException {
    if (portProbe.apply(leaderTerm.leader()) != PortProbeResult.CLOSED) {
      return new NotAgreed();
    }
    Survivor self = knownLeader.self();
    List<Member> others = others(m -> !m.equals(leaderTerm.leader()));
    return LeaderSuccession.of(
        self,
        checkClient.membersConfirmingCrash(self.peerId(), leaderTerm, others),
        knownLeader.members().size());
  }

  /** Answers another member's question whether the leader is gone. */
  public LeaderCheckResponse answerCheck(LeaderCheckRequest question) {
    LeaderCheckResponse.Builder response = LeaderCheckResponse.newBuilder();
    attempt(() -> {
      Optional<LeaderTerm> leaderTerm = knownLeader.current().filter(h -> isAbout(question, h));
      if (leaderTerm.isPresent()
          && portProbe.apply(leaderTerm.get().leader()) == PortProbeResult.CLOSED) {
        Survivor self = knownLeader.self();
        response
            .setGone(true)
            .setLastTerm(self.last().getTerm())
            .setLastIndex(self.last().getIndex());
      }
    });
    return response.build();
  }

  private static boolean isAbout(LeaderCheckRequest question, LeaderTerm leaderTerm) {
    return leaderTerm.leader().peerId().equals(question.getLeader())
        && leaderTerm.term() == question.getTerm();
  }

  /** Keeps the connections to the other members open. Called every second. */
  public void keepReady() {
    attempt(() -> checkClient.keepReady(knownLeader.self().peerId(), others(_ -> true)));
  }

  private List<Member> others(Predicate<Member> wanted) throws IOException {
    return knownLeader.members().stream()
        .filter(m -> !knownLeader.isSelf(m))
        .filter(wanted)
        .toList();
  }

  private interface Attempt {
    void make() throws IOException;
  }

  private static void attempt(Attempt attempt) {
    try {
      attempt.make();
    } catch (IOException | RuntimeException e) {
      // A closing division throws exceptions. The election timeout still detects a lost leader.
      LOGGER.warn("cannot check whether the leader has crashed: {}", FailureText.of(e));
    }
  }

  private void later(BackgroundTask.Work work, long millis) {
    scheduler.schedule(Duration.ofMillis(millis), work);
  }

  @Override
  public void close() {
    scheduler.cancel();
    checkClient.close();
  }
}
