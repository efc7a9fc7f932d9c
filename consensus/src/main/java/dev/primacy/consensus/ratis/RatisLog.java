package dev.primacy.consensus.ratis;

import dev.primacy.api.TcpLimits;
import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.LogListener;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.ReplicatedStateMachine;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.SubmissionResult.Proof;
import dev.primacy.consensus.leadership.KnownLeader;
import dev.primacy.consensus.leadership.LeaderCrashDetector;
import dev.primacy.consensus.leadership.MemberCheckClient;
import dev.primacy.consensus.leadership.StateComparison;
import dev.primacy.consensus.leadership.StateVerdict;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.consensus.storage.RatisFileSync;
import dev.primacy.consensus.transport.MemberCheckService;
import dev.primacy.consensus.transport.RaftAppendLock;
import dev.primacy.consensus.transport.RaftMembershipGuard;
import dev.primacy.consensus.transport.RaftPortLimiter;
import dev.primacy.consensus.transport.RaftPortSecurity;
import dev.primacy.consensus.transport.RaftRecipientCheck;
import dev.primacy.consensus.transport.RaftRevocationCheck;
import dev.primacy.core.id.ManagerId;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.FailureText;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.Thread.UncaughtExceptionHandler;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.util.ExitUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replicated log, implemented with Apache Ratis: one server and one group in one directory. */
public final class RatisLog<E, S, R> implements ReplicatedLog<E, S, R> {

  private static final Logger LOGGER = LoggerFactory.getLogger(RatisLog.class);

  private static final long EVERY_MILLIS = 1_000;
  private static final int HANDSHAKE_SECONDS = 5;
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(20);

  private final RaftDirectory directory;
  private final ReplicatedStateMachine<E, S, R> machine;
  private final StateMachineCodec<E, S, R> entries;
  private final RaftEvents<S> events;
  private final RatisFileSync files;
  private final RatisStateMachine<E, S, R> replicated;
  private final StateComparison<S> comparison;
  private final KnownLeader knownLeader;
  private final LeaderCrashDetector crashDetector;
  private final RaftServer server;
  private final EntrySubmitter submissions;
  private final LeadershipConfirmer confirmations;
  private final RaftGroupAdmin admin;
  private final RaftAppendLock appendLock = new RaftAppendLock(this::isBeingWritten);

  // A Ratis server that fails by itself reports nothing, so it is checked regularly.
  private final BackgroundTask serverCheck = BackgroundTask.create("raft-server-check");
  private final BackgroundTask diskCheck = BackgroundTask.create("raft-disk-check");
  private final BackgroundTask reconnection = BackgroundTask.create("raft-connection-check");

  // This task closes the server only once. A second call to Ratis' close() would return while the
  // first call still hangs.
  private final FutureTask<RaftServer> closing = new FutureTask<>(this::closeServerAndDirectory);

  private RatisLog(
      RaftDirectory directory,
      ReplicatedStateMachine<E, S, R> machine,
      Optional<TlsFiles> tls,
      ElectionTimeout timeout,
      MemberTestHooks hooks)
      throws IOException {
    this.directory = directory;
    this.machine = machine;
    entries = new StateMachineCodec<>(machine);
    events = new RaftEvents<>(directory.self().id().name());
    MemberCheckClient others = new MemberCheckClient(tls);
    comparison =
        new StateComparison<>(
            directory.self(), others, timeout, machine::writeState, this::onVerdict);
    files = new RatisFileSync(directory, events::reportFailure);
    replicated = new RatisStateMachine<>(machine, files, events, comparison, this::compareStates);
    knownLeader = new KnownLeader(this::server, directory.group().getGroupId(), appendLock);
    crashDetector =
        new LeaderCrashDetector(
            directory.self().id().name(), knownLeader, hooks::probePort, others);
    server = buildServer(tls, timeout, hooks);
    submissions = new EntrySubmitter(server, directory.group().getGroupId(), events, timeout);
    confirmations = new LeadershipConfirmer(() -> submitEntry(entries.encodeConfirmation()));
    admin = new RaftGroupAdmin(server, directory.group().getGroupId(), timeout);
  }

  /**
   * Joins the group of {@code directory}. Closing the log also closes the directory.
   *
   * @param tls this manager's certificate; other members then need one as well
   * @throws IOException if the address cannot be bound or the data on disk cannot be used
   */
  public static <E, S, R> RatisLog<E, S, R> open(
      RaftDirectory directory,
      ReplicatedStateMachine<E, S, R> machine,
      Optional<TlsFiles> tls,
      ElectionTimeout timeout)
      throws IOException {
    return open(directory, machine, tls, timeout, new MemberTestHooks() {});
  }

  public static <E, S, R> RatisLog<E, S, R> open(
      RaftDirectory directory,
      ReplicatedStateMachine<E, S, R> machine,
      Optional<TlsFiles> tls,
      ElectionTimeout timeout,
      MemberTestHooks hooks)
      throws IOException {
    keepRatisFromExiting();
    RatisLog<E, S, R> log = create(directory, machine, tls, timeout, hooks);
    try {
      log.server.start();
      directory.markFormed();
      scheduleRepeatedly(log.serverCheck, EVERY_MILLIS, log::checkServer);
      StalledLeader stalls = new StalledLeader(log.server, directory.group(), log.admin);
      scheduleRepeatedly(log.diskCheck, StalledDisk.EVERY_MILLIS, stalls::check);
      RaftLog raftLog = log.server.getDivision(directory.group().getGroupId()).getRaftLog();
      RaftReconnector reconnector = new RaftReconnector(log.server, raftLog, log::status, timeout);
      scheduleRepeatedly(log.reconnection, RaftReconnector.INTERVAL.toMillis(), reconnector::check);
      return log;
    } catch (IOException | RuntimeException e) {
      log.close();
      throw new IOException(
          "%s cannot take part in the group: %s"
              .formatted(directory.self(), FailureText.findRootCause(e)),
          e);
    }
  }

  private static <E, S, R> RatisLog<E, S, R> create(
      RaftDirectory directory,
      ReplicatedStateMachine<E, S, R> machine,
      Optional<TlsFiles> tls,
      ElectionTimeout timeout,
      MemberTestHooks hooks)
      throws IOException {
    try {
      return new RatisLog<>(directory, machine, tls, timeout, hooks);
    } catch (IOException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  /**
   * Stops Ratis from ending the process, for example when its port is taken. The caller could not
   * report the reason then.
   */
  private static void keepRatisFromExiting() {
    UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    // The call above also installs a handler that ends the process at any thread's uncaught
    // exception.
    Thread.setDefaultUncaughtExceptionHandler(before);
  }

  private RaftServer buildServer(
      Optional<TlsFiles> tls, ElectionTimeout timeout, MemberTestHooks hooks) throws IOException {
    Parameters parameters = new Parameters();
    tls.ifPresent(
        own -> GrpcConfigKeys.TLS.setConf(parameters, RaftPortSecurity.createTlsConfig(own)));
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (services, types) -> {
          services
              .channelFactory(RaftPortLimiter::createServerChannel)
              .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
              // Ratis' clients send no pings, so a firewall would forget their idle connections.
              .keepAliveTime(TcpLimits.LISTENER_PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
              .keepAliveTimeout(TcpLimits.LISTENER_PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
              .addTransportFilter(crashDetector)
              .addService(
                  MemberCheckService.createService(crashDetector::answerCheck, comparison::answer));
          services.intercept(new RaftReplySync(files));
          services.intercept(
              new RaftMembershipGuard(() -> server().getDivision(directory.group().getGroupId())));
          services.intercept(appendLock);
          hooks.interceptors().forEach(services::intercept);
          services.intercept(new RaftRecipientCheck(directory.self()));
          tls.ifPresent(own -> services.intercept(new RaftRevocationCheck(own.revoked())));
          // gRPC calls the last interceptor first.
          return services.intercept(new RaftPortSecurity.CallFilter());
        });
    return RaftServer.newBuilder()
        .setServerId(RaftPeerId.valueOf(directory.self().peerId()))
        .setGroup(directory.group())
        .setOption(StartupOption.RECOVER)
        .setProperties(hooks.buildProperties(directory.buildSettings(timeout)))
        .setParameters(parameters)
        .setStateMachine(replicated)
        .build();
  }

  @Override
  public CompletionStage<SubmissionResult<R>> submit(E command, long term) {
    if (!machine.isEnabled(state(), command)) {
      return CompletableFuture.completedStage(
          new SubmissionResult.Refused<>("an older manager would stop at this entry"));
    }
    return submitEntry(entries.encodeCommand(command, term));
  }

  @Override
  public CompletionStage<SubmissionResult<Proof>> confirmLeadership() {
    return confirmations.confirm();
  }

  @Override
  public CompletionStage<GroupChangeResult> transferLeadership(ManagerId to) {
    return admin.transferLeadership(to);
  }

  @Override
  public CompletionStage<GroupChangeResult> addMember(Member newcomer) {
    return admin.addMember(newcomer);
  }

  @Override
  public CompletionStage<GroupChangeResult> removeMember(ManagerId manager) {
    return admin.removeMember(manager);
  }

  private <T> CompletionStage<SubmissionResult<T>> submitEntry(byte[] entry) {
    // If this member is not the leader, Ratis refuses the entry and names the leader.
    return comparison.mayLead() || readLeaderTerm().isEmpty()
        ? submissions.submit(entry)
        : CompletableFuture.completedStage(new SubmissionResult.NotLeading<>(Optional.empty()));
  }

  private OptionalLong readLeaderTerm() {
    try {
      return RatisStatusReader.readLeaderTerm(
          server.getDivision(directory.group().getGroupId()).getInfo());
    } catch (IOException | RuntimeException e) {
      return OptionalLong.empty(); // checkServer reports the failure
    }
  }

  private void correctLeadership() {
    events.correctLeadership(
        () -> readLeaderTerm().stream().filter(_ -> comparison.mayLead()).findAny());
  }

  private void compareStates() {
    try {
      comparison.compareWith(knownLeader.members());
    } catch (IOException e) {
      LOGGER.debug("the log is closing", e);
    }
  }

  private void onVerdict(StateVerdict verdict) {
    correctLeadership();
    if (verdict == StateVerdict.DIVERGED) {
      events.run(() -> events.reportFailure(directory.markDiverged()));
    } else if (verdict == StateVerdict.DISPUTED) {
      LOGGER.error(
          "the managers' states differ, and no majority shows which is right; PostgreSQL runs on,"
              + " but there may be no failover: start the managers that `primacy managers` shows as missing");
    }
  }

  @Override
  public Published<S> published() {
    return replicated.published();
  }

  @Override
  public void addListener(LogListener<S> listener) {
    events.addListener(listener);
  }

  @Override
  public LogStatus status() {
    return RatisStatusReader.read(server, directory.group(), comparison::mayLead);
  }

  private static void scheduleRepeatedly(
      BackgroundTask task, long everyMillis, BackgroundTask.Work check) {
    task.repeat(Duration.ofMillis(everyMillis), Duration.ofMillis(everyMillis), check);
  }

  private void checkServer() {
    try {
      RaftServer.Division division = server.getDivision(directory.group().getGroupId());
      DivisionInfo info = division.getInfo();
      if (!RatisStatusReader.isAlive(server, info)) {
        events.reportFailure(
            "its Raft server has shut down, as it does after a stall of a minute or a failed disk");
        return;
      }
      correctLeadership();
      compareStates();
      events.postLeaderChanged(Optional.ofNullable(info.getLeaderId()).map(Member::parseManagerId));
      directory.raiseHighWaterMark(
          Math.min(
              division.getRaftLog().getLastCommittedIndex(),
              division.getRaftLog().getFlushIndex()));
      crashDetector.keepConnectionsOpen();
    } catch (IOException | RuntimeException e) {
      // A closed division throws exceptions. A division that cannot be checked is not trusted
      // either.
      events.reportFailure("cannot read the state of its Raft server: " + FailureText.describe(e));
    }
  }

  private boolean isBeingWritten(TermIndex entry) {
    try {
      RaftLog log = server.getDivision(directory.group().getGroupId()).getRaftLog();
      return entry.getIndex() > log.getFlushIndex() && log.contains(entry);
    } catch (IOException | RuntimeException e) {
      return false; // the log is not open, so Ratis refuses the entry
    }
  }

  public RaftServer server() {
    return server;
  }

  private RaftServer closeServerAndDirectory() throws IOException {
    try (directory) {
      server.close();
      return server;
    }
  }

  @Override
  public void close() {
    closeWithin(CLOSE_TIMEOUT);
  }

  /**
   * Ratis waits for its threads without a limit. While they may write, the directory stays locked.
   */
  void closeWithin(Duration limit) {
    events.close();
    serverCheck.cancel();
    diskCheck.cancel();
    reconnection.cancel();
    crashDetector.close();
    submissions.close();
    Thread.ofPlatform().name("raft-close").daemon().start(closing);
    try {
      closing.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new UncheckedIOException(
          new IOException(
              "the Raft log did not close within %d s; nothing is lost, but this manager must restart"
                  .formatted(limit.toSeconds()),
              e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
