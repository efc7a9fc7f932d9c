package dev.primacy.manager.group;

import dev.primacy.consensus.ElectionTimeout;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.codec.ClusterStateMachine;
import dev.primacy.consensus.ratis.RatisLog;
import dev.primacy.consensus.storage.NewerLogCheck;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.rpc.ApiServer;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Brings this manager into its Raft group: as the member that it was, as a founder of a new group,
 * or as the replacement of a member that has lost its directory.
 */
public final class GroupJoiner {

  private static final Duration REPLAY_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final ManagerSettings settings;
  private final PeerManagers peers;
  private final ApiServer api;
  private final Runnable onIteration;

  private GroupJoiner(
      ManagerSettings settings, PeerManagers peers, ApiServer api, Runnable onIteration) {
    this.settings = settings;
    this.peers = peers;
    this.api = api;
    this.onIteration = onIteration;
  }

  /**
   * Returns once this manager takes part in a group, which may need an operator.
   *
   * @param onIteration called several times a second while it waits, but only while {@code api}
   *     answers
   * @throws IOException if a port or the directory cannot be used, with the reason and the fix
   */
  public static JoinedGroup awaitMembership(
      ManagerSettings settings, PeerManagers peers, ApiServer api, Runnable onIteration)
      throws IOException {
    return new GroupJoiner(settings, peers, api, onIteration).awaitMembership();
  }

  private JoinedGroup awaitMembership() throws IOException {
    Files.createDirectories(settings.dataDir());
    NewerLogCheck.requireReadable(settings.dataDir(), new ClusterStateMachine());
    if (RaftDirectory.isMarkedToLeave(settings.dataDir())) {
      var _ = RaftDirectory.setAside(settings.dataDir());
    }
    if (RaftDirectory.isUnused(settings.dataDir())) {
      return createManagerWithoutGroup(Optional.empty()).awaitMembership();
    }
    String address = settings.self().raft().toString();
    return switch (RaftDirectory.recover(settings.dataDir(), settings.id(), address)) {
      case OpenResult.Ready(RaftDirectory directory) -> resume(directory);
      case OpenResult.Lost(String reason) ->
          createManagerWithoutGroup(Optional.of(reason)).awaitMembership();
      case OpenResult.Refused(String reason, String fix) ->
          throw new IOException(reason + "; " + fix);
    };
  }

  private ManagerWithoutGroup createManagerWithoutGroup(Optional<String> unusable) {
    return new ManagerWithoutGroup(settings, peers, api, unusable, onIteration);
  }

  private JoinedGroup resume(RaftDirectory directory) throws IOException {
    Optional<String> outdated = describeAddressChange(directory.self());
    if (outdated.isPresent()) {
      directory.close();
      return createManagerWithoutGroup(outdated).awaitMembership();
    }
    JoinedGroup member = open(settings, directory, List.of());
    // The log may know members that the configuration does not list.
    peers.useGroupMembers(member);
    outdated = StaleMembership.findReason(member.self(), member.group(), peers.ping());
    if (outdated.isPresent()) {
      member.log().close();
      return createManagerWithoutGroup(outdated).awaitMembership();
    }
    awaitReplay(member);
    // A manager that was stopped while it was being added may not be a member yet.
    return member.log().status().isMember(member.self().id(), member.self().incarnation())
        ? member
        : createManagerWithoutGroup(Optional.empty()).awaitJoinCompleted(member);
  }

  /**
   * Waits until the entries that are known to be committed are applied again. Otherwise agents,
   * subscribers and the log would be told each past state of a cluster as the present one.
   */
  private void awaitReplay(JoinedGroup member) {
    LogStatus status = member.log().status();
    long committed = status.committed();
    Deadline deadline = Deadline.after(REPLAY_TIMEOUT);
    while (status.alive() && status.applied() < committed && !deadline.hasPassed()) {

      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      status = member.log().status();
    }
  }

  /**
   * Describes the mismatch if this manager's configured address is not the one that the group
   * knows. Members and agents would look for this manager at its old address.
   */
  private Optional<String> describeAddressChange(Member self) {
    String address = settings.self().api().toString();
    return self.api().equals(address)
        ? Optional.empty()
        : Optional.of(
            "the group expects %s at %s, not at %s (you can also restore the old address)"
                .formatted(self.id(), self.api(), address));
  }

  static JoinedGroup bootstrapGroup(ManagerSettings settings, List<Long> founders)
      throws IOException {
    List<Member> members =
        settings.peers().stream()
            .map(p -> Member.forBootstrap(p.id(), p.raft().toString(), p.api().toString()))
            .toList();
    // The first founder's process instance identifies this bootstrap: all founders know it, and no
    // other group was formed with it.
    long founding = founders.getFirst();
    return open(
        settings,
        requireOpened(
            RaftDirectory.bootstrap(settings.dataDir(), settings.id(), members, founding)),
        founders);
  }

  static JoinedGroup open(ManagerSettings settings, RaftDirectory directory, List<Long> founders)
      throws IOException {
    return new JoinedGroup(
        RatisLog.open(
            directory,
            new ClusterStateMachine(),
            settings.tls(),
            new ElectionTimeout(settings.electionTimeout())),
        directory.self(),
        directory.groupId(),
        founders);
  }

  static RaftDirectory requireOpened(OpenResult opening) throws IOException {
    return switch (opening) {
      case OpenResult.Ready(RaftDirectory directory) -> directory;
      case OpenResult.Lost(String reason) -> throw new IOException(reason);
      case OpenResult.Refused(String reason, String fix) ->
          throw new IOException(reason + "; " + fix);
    };
  }
}
