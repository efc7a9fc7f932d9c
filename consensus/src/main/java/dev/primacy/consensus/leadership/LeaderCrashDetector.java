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

  /**
   * The delay between the elections of two survivors that stand one after the other. It is longer
   * than an election takes.
   */
  static final long STAGGER_MILLIS = 300;

  private final KnownLeader knownLeader;
  private final Function<Member, PortProbeResult> portProbe;
  private final MemberCheckClient checkClient;
  private final BackgroundTask scheduler;
  private final AtomicBoolean checkRequested = new AtomicBoolean();

  // Only the clock's thread uses these fields.
  private int checksLeft;
  private long claimedTerm = -1;

  public LeaderCrashDetector(
      String name,
      KnownLeader knownLeader,
      Function<Member, PortProbeResult> portProbe,
      MemberCheckClient checkClient) {
    this.checkClient = checkClient;
    this.knownLeader = knownLeader;
    this.portProbe = portProbe;
    scheduler = BackgroundTask.createCritical(name + "-log-leader");
  }

  @Override
  public void transportTerminated(@Nullable Attributes transport) {
    // gRPC passes null if the handshake never ended. Outsiders must not make this member probe the
    // leader.
    if (transport != null && checkRequested.compareAndSet(false, true)) {
      schedule(this::startChecks, 0);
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
    runLoggingFailure(() -> {
      Optional<LeaderTerm> leaderTerm = knownLeader.current();
      if (leaderTerm.isPresent() && leaderTerm.get().term() > claimedTerm) {
        checkLeader(leaderTerm.get());
      }
    });
    if (checksLeft > 0) {
      schedule(this::check, MILLIS_BETWEEN_CHECKS);
    }
  }

  private void checkLeader(LeaderTerm leaderTerm) throws IOException {
    LeaderSuccession succession = determineSuccession(leaderTerm);
    LOGGER.debug(
        "a connection broke; {} in term {}: {}",
        leaderTerm.leader(),
        leaderTerm.term(),
        succession);
    if (succession instanceof Agreed(int rank)) {
      claimedTerm = leaderTerm.term();
      schedule(
          () -> runLoggingFailure(() -> startElection(leaderTerm, rank)), rank * STAGGER_MILLIS);
    }
  }

  /**
   * Stands for election, unless the leader has changed. If it has not, all survivors that were to
   * stand earlier have failed.
   */
  private void startElection(LeaderTerm leaderTerm, int rank) throws IOException {
    boolean agreed = rank == 0 || determineSuccession(leaderTerm) instanceof Agreed;
    if (agreed
        && knownLeader.current().filter(leaderTerm::equals).isPresent()
        && knownLeader.startElection(leaderTerm)) {
      LOGGER.info(
          "the leader {} has exited, so this manager starts an election", leaderTerm.leader().id());
    }
  }

  private LeaderSuccession determineSuccession(LeaderTerm leaderTerm) throws IOException {
    if (portProbe.apply(leaderTerm.leader()) != PortProbeResult.CLOSED) {
      return new NotAgreed();
    }
    Survivor self = knownLeader.readOwnLogPosition();
    List<Member> others = listOtherMembers(m -> !m.equals(leaderTerm.leader()));
    return LeaderSuccession.of(
        self,
        checkClient.findMembersConfirmingCrash(self.peerId(), leaderTerm, others),
        knownLeader.members().size());
  }

  /** Answers another member's question whether the leader is gone. */
  public LeaderCheckResponse answerCheck(LeaderCheckRequest question) {
    LeaderCheckResponse.Builder response = LeaderCheckResponse.newBuilder();
    runLoggingFailure(() -> {
      Optional<LeaderTerm> leaderTerm = knownLeader.current().filter(h -> isAbout(question, h));
      if (leaderTerm.isPresent()
          && portProbe.apply(leaderTerm.get().leader()) == PortProbeResult.CLOSED) {
        Survivor self = knownLeader.readOwnLogPosition();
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
  public void keepConnectionsOpen() {
    runLoggingFailure(() ->
        checkClient.keepConnectionsOpen(
            knownLeader.readOwnLogPosition().peerId(), listOtherMembers(_ -> true)));
  }

  private List<Member> listOtherMembers(Predicate<Member> wanted) throws IOException {
    return knownLeader.members().stream()
        .filter(m -> !knownLeader.isSelf(m))
        .filter(wanted)
        .toList();
  }

  private interface Attempt {
    void run() throws IOException;
  }

  private static void runLoggingFailure(Attempt attempt) {
    try {
      attempt.run();
    } catch (IOException | RuntimeException e) {
      // A closing division throws exceptions. The election timeout still detects a lost leader.
      LOGGER.warn("cannot check whether the leader has crashed: {}", FailureText.describe(e));
    }
  }

  private void schedule(BackgroundTask.Work work, long millis) {
    scheduler.schedule(Duration.ofMillis(millis), work);
  }

  @Override
  public void close() {
    scheduler.cancel();
    checkClient.close();
  }
}
