package dev.primacy.manager.group;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.AddManagerRequest;
import dev.primacy.api.v1.AddManagerResponse;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.JoinRequest;
import dev.primacy.api.v1.JoinResponse;
import dev.primacy.api.v1.LeaveGroupRequest;
import dev.primacy.api.v1.LeaveGroupResponse;
import dev.primacy.api.v1.LeaveRequest;
import dev.primacy.api.v1.LeaveResponse;
import dev.primacy.api.v1.ManagerAddress;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.PingRequest;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.RecoveryServiceGrpc;
import dev.primacy.api.v1.RemoveManagerRequest;
import dev.primacy.api.v1.RemoveManagerResponse;
import dev.primacy.api.v1.ReplaceManagerRequest;
import dev.primacy.api.v1.ReplaceManagerResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.BuildVersion;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.rpc.ApiServer;
import dev.primacy.manager.rpc.RequestRouter;
import dev.primacy.os.WallClock;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A manager that waits until it can form or join a Raft group. Meanwhile, it tells other managers,
 * agents and operators why it waits.
 *
 * <p>If its directory is empty, it forms a new group as soon as all managers wait like this. If a
 * group exists, this manager has lost its directory. It must not vote under its old identity,
 * because it has lost its votes. When an operator asks, the leader adds it to the group as a new
 * member.
 */
final class ManagerWithoutGroup extends ManagerServiceGrpc.ManagerServiceImplBase {

  private static final long INTERVAL_NANOS = 100_000_000;

  private static final Logger LOGGER = LoggerFactory.getLogger(ManagerWithoutGroup.class);

  private final ManagerSettings settings;
  private final PeerManagers peers;
  private final ApiServer api;
  private final Runnable onIteration;
  private final long instance = new SecureRandom().nextLong();
  private final GroupFormation founding;

  // Guarded by this.
  private Optional<String> unusable;
  private @Nullable JoinedGroup joining;
  private long askedAt; // the log index of the latest request to join
  private String lastLogged = "";

  /**
   * @param unusable why the data in this manager's directory cannot be used; empty if there are
   *     none
   * @param onIteration called several times a second while it waits
   */
  ManagerWithoutGroup(
      ManagerSettings settings,
      PeerManagers peers,
      ApiServer api,
      Optional<String> unusable,
      Runnable onIteration) {
    this.settings = settings;
    this.peers = peers;
    this.api = api;
    this.unusable = unusable;
    this.onIteration = onIteration;
    founding =
        new GroupFormation(
            settings.id(),
            settings.peers().stream().map(ManagerSettings.Peer::id).toList(),
            instance);
  }

  /** Waits until the group that has begun to add this manager has finished. */
  JoinedGroup awaitJoinCompleted(JoinedGroup begun) throws IOException {
    synchronized (this) {
      joining = begun;
      askedAt = begun.self().incarnation();
    }
    return awaitMembership();
  }

  /** Waits without a time limit until this manager belongs to a group, and logs the reason. */
  JoinedGroup awaitMembership() throws IOException {
    api.serve(List.of(this, new Operators(), new Agents(), new Recoveries()));
    Optional<List<Long>> together = awaitGroup();
    api.refuseCalls();
    if (together.isPresent()) {
      return GroupJoiner.bootstrapGroup(settings, together.get());
    }
    Optional<JoinedGroup> joined = joinedGroup();
    return joined.isPresent()
        ? joined.get()
        : GroupJoiner.awaitMembership(settings, peers, api, onIteration);
  }

  /**
   * Waits until this manager can form or join a group. Returns the process instances that form a
   * new group together. Returns empty if an existing group has added this manager, or if this
   * manager's directory is no longer empty.
   */
  private Optional<List<Long>> awaitGroup() throws IOException {
    while (true) {
      Optional<JoinedGroup> joined = joinedGroup();
      if (joined.filter(JoinedGroup::isComplete).isPresent()) {
        return Optional.empty();
      }
      leaveIfShutDown();
      boolean mayFound = mayBootstrapGroup();
      if (mayFound && !RaftDirectory.isUnused(settings.dataDir())) {
        LOGGER.info("{} has files now: its volume was mounted late", settings.dataDir());
        return Optional.empty();
      }
      SortedMap<ManagerId, Optional<PingResponse>> answers = peers.ping(mayFound ? instance : 0);
      Optional<List<Long>> together = mayFound ? founding.findFounders(answers) : Optional.empty();
      if (together.isPresent()) {
        return together;
      }
      leaveIfLeftOut(answers);
      logState(answers);
      onIteration.run();
      LockSupport.parkNanos(INTERVAL_NANOS);
    }
  }

  private synchronized boolean mayBootstrapGroup() {
    return unusable.isEmpty() && joining == null;
  }

  private synchronized Optional<JoinedGroup> joinedGroup() {
    return Optional.ofNullable(joining);
  }

  /**
   * Ends the attempt to join if this manager's Raft server has shut down. That happens when this
   * manager requests a vote from a leader that has aborted the attempt. The next attempt gets a new
   * incarnation.
   */
  private synchronized void leaveIfShutDown() {
    if (joining != null && !joining.log().status().alive()) {
      joining.log().close();
      joining = null;
      unusable = Optional.of("the last attempt to add it has failed");
    }
  }

  /** Ends the attempt to join if the group has gone on without this manager. */
  synchronized void leaveIfLeftOut(SortedMap<ManagerId, Optional<PingResponse>> answers) {
    JoinedGroup attempt = joining;
    if (attempt != null && attempt.isLeftOut(askedAt)) {
      unusable = StaleMembership.findReason(attempt.self(), attempt.group(), answers);
      if (unusable.isPresent()) {
        attempt.log().close();
        joining = null;
      }
    }
  }

  private static boolean isMember(PingResponse peer) {
    return !peer.getGroup().isEmpty();
  }

  private static boolean hasLeader(SortedMap<ManagerId, Optional<PingResponse>> answers) {
    return answers.values().stream().anyMatch(a -> a.filter(PingResponse::hasLeader).isPresent());
  }

  // Logs only when the message changes.
  private synchronized void logState(SortedMap<ManagerId, Optional<PingResponse>> answers) {
    List<String> members =
        answers.entrySet().stream()
            .filter(e -> e.getValue().filter(ManagerWithoutGroup::isMember).isPresent())
            .map(e -> e.getKey().name())
            .toList();
    String now =
        joining != null
            ? "this manager is being added to the group"
            : members.isEmpty() && unusable.isEmpty()
                ? "no failover until all %d managers run and form a new group; running: %s"
                    .formatted(
                        settings.peers().size(),
                        LogLine.joinWithAnd(founding.listWaitingManagers()))
                : "this manager takes no part in the group of %s: %s. %s"
                    .formatted(
                        members.isEmpty() ? "the other managers" : String.join(" and ", members),
                        explainMissingGroup(),
                        hasLeader(answers)
                            ? "The others continue. To add this manager: "
                                + formatAddCommand(answers)
                            : "No manager leads, so there is no failover; the databases"
                                + " continue. To see why: primacy managers");
    if (!lastLogged.equals(now)) {
      lastLogged = now;
      LOGGER.warn("{}", now);
    }
  }

  /** Returns the command that adds this manager to the group. */
  private String formatAddCommand(SortedMap<ManagerId, Optional<PingResponse>> answers) {
    String self = settings.id().name();
    String address = settings.self().api().toString();
    List<ManagerAddress> members =
        answers.values().stream()
            .flatMap(Optional::stream)
            .flatMap(answer -> answer.getAddressesList().stream())
            .filter(member -> member.getManager().equals(self))
            .toList();
    if (members.isEmpty()) {
      return "primacy managers add " + address;
    }
    return members.stream().anyMatch(member -> member.getAddress().equals(address))
        ? "primacy managers replace " + self
        : "primacy managers replace %s --at %s".formatted(self, address);
  }

  private synchronized String explainMissingGroup() {
    return joining != null
        ? "it is being added to its group"
        : unusable.orElse(settings.dataDir() + " is empty");
  }

  /** Refuses a call with {@code NO_LEADER}, so that the caller tries another manager. */
  private void refuse(StreamObserver<?> answer) {
    answer.onError(
        Refusal.of(
                Refusal.Reason.NO_LEADER,
                settings.id() + " takes no part in a group: " + explainMissingGroup())
            .toException());
  }

  @Override
  public void ping(PingRequest request, StreamObserver<PingResponse> answer) {
    founding.recordWaitingManager(request.getFrom(), request.getInstance());
    PingResponse.Builder response =
        PingResponse.newBuilder()
            .setManager(settings.id().name())
            .setVersion(BuildVersion.TEXT)
            .setFeatureLevel(AllClusters.NEWEST_LEVEL)
            .setZone(settings.zone())
            .setWaits(explainMissingGroup())
            .addAllFounding(founding.configured());
    peers.disks().find(settings.id()).ifPresent(response::setDisk);
    answer.onNext(response.build());
    answer.onCompleted();
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinResponse> answer) {
    try {
      Member self = join(request).self();
      answer.onNext(
          JoinResponse.newBuilder()
              .setIncarnation(self.incarnation())
              .setAddress(self.address())
              .setApi(self.api())
              .build());
      answer.onCompleted();
    } catch (IOException | IllegalArgumentException e) {
      answer.onError(
          Refusal.of(Refusal.Reason.NOT_READY, String.valueOf(e.getMessage())).toException());
    }
  }

  /**
   * Joins a group, and refuses any other one afterwards. Another group would not know this
   * directory.
   */
  private synchronized JoinedGroup join(JoinRequest request) throws IOException {
    UUID group = UUID.fromString(request.getGroup());
    if (joining == null) {
      askedAt = request.getIncarnation();
      Member self =
          new Member(
              settings.id(),
              request.getIncarnation(),
              settings.self().raft().toString(),
              settings.self().api().toString());
      joining =
          GroupJoiner.open(
              settings,
              GroupJoiner.requireOpened(RaftDirectory.join(settings.dataDir(), self, group)),
              List.of());
    }
    if (!joining.group().equals(group)) {
      throw new IOException(
          "%s is already being added to another group; empty %s and start it again"
              .formatted(settings.id(), settings.dataDir()));
    }
    askedAt = Math.max(askedAt, request.getIncarnation());
    return joining;
  }

  @Override
  public void leave(LeaveRequest request, StreamObserver<LeaveResponse> answer) {
    RequestRouter.answer(
        answer,
        () -> {
          setOldGroupAside();
          return LeaveResponse.getDefaultInstance();
        });
  }

  /** Sets the files of a former group aside, because they would prevent a new group. */
  private synchronized void setOldGroupAside() {
    try {
      if (joining != null) {
        joining.log().close();
        joining = null;
      }
      if (!RaftDirectory.setAside(settings.dataDir())) {
        throw new IOException(
            "another process uses the directory; terminate that process and repeat the command");
      }
      unusable = Optional.empty();
    } catch (IOException e) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%s cannot set the old files in %s aside: %s"
                  .formatted(settings.id(), settings.dataDir(), e.getMessage()))
          .toException();
    }
  }

  /**
   * Ends a lost group when an operator asks. Any manager can take that request, even one without a
   * group.
   */
  private final class Recoveries extends RecoveryServiceGrpc.RecoveryServiceImplBase {
    @Override
    public void leaveGroup(LeaveGroupRequest request, StreamObserver<LeaveGroupResponse> answer) {
      RequestRouter.answer(
          answer,
          () -> {
            GroupDissolution end =
                new GroupDissolution(settings, peers, request.getLostManagersList());
            LeaveGroupResponse members = end.listRemainingMembers(false);
            if (!request.getDryRun()) {
              end.askOthersToLeave();
              setOldGroupAside();
            }
            return members;
          });
    }

    @Override
    public void addManager(AddManagerRequest request, StreamObserver<AddManagerResponse> answer) {
      refuse(answer);
    }

    @Override
    public void replaceManager(
        ReplaceManagerRequest request, StreamObserver<ReplaceManagerResponse> answer) {
      refuse(answer);
    }

    @Override
    public void removeManager(
        RemoveManagerRequest request, StreamObserver<RemoveManagerResponse> answer) {
      refuse(answer);
    }
  }

  /** Shows operators which managers wait, even if no other manager answers. */
  private final class Operators extends OperatorServiceGrpc.OperatorServiceImplBase {
    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
      answer.onNext(
          Diagnostics.addTo(
              StatusResponse.newBuilder()
                  .setAnsweredBy(settings.id().name())
                  .setInsecureNetwork(settings.isExposed())
                  .addAllManagers(
                      ManagerStatusMapper.buildStatusWithoutGroup(
                          settings, explainMissingGroup(), peers))
                  .build(),
              WallClock.millis()));
      answer.onCompleted();
    }
  }

  /** Rejects agents with the reason. They try again. */
  private final class Agents extends AgentServiceGrpc.AgentServiceImplBase {
    @Override
    public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> answers) {
      refuse(answers);
      return new Ignored<>();
    }
  }

  private static final class Ignored<T> implements StreamObserver<T> {
    @Override
    public void onNext(T message) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}
