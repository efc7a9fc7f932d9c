package dev.primacy.manager.group;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.AddManagerRequest;
import dev.primacy.api.v1.AddManagerResponse;
import dev.primacy.api.v1.JoinRequest;
import dev.primacy.api.v1.JoinResponse;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.RemoveManagerRequest;
import dev.primacy.api.v1.RemoveManagerResponse;
import dev.primacy.api.v1.ReplaceManagerRequest;
import dev.primacy.api.v1.ReplaceManagerResponse;
import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.os.FailureText;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds, replaces and removes managers of the Raft group, on request. Only the leader does this.
 *
 * <p>A manager always enters the group as a new member with a new incarnation number, and with an
 * empty log. The votes and acknowledgements of an earlier incarnation do not count for it.
 */
public record GroupChanges(ManagerSettings settings, JoinedGroup membership, PeerManagers peers) {

  private static final long PROOF_SECONDS = 5;
  private static final long REMOVAL_SECONDS = 12;

  private static final Logger LOGGER = LoggerFactory.getLogger(GroupChanges.class);

  /** Starts to add a new manager, and returns at once, because copying the log may take a while. */
  public AddManagerResponse add(AddManagerRequest request) {
    Address address = parseAddress(request.getAddress());
    PingResponse newcomer = ping(address, "the new manager");
    ManagerId manager = nameOf(newcomer);
    boolean takesPart = isAlreadyMember(manager, newcomer);
    Optional<LogStatus.Member> known = findMember(manager);
    if (!takesPart && known.isPresent() && !known.get().api().equals(address.toString())) {
      throw buildRefusal(
          Reason.NAME_TAKEN,
          ("the group has a manager %1$s at %2$s. If it moves to %3$s: primacy managers replace"
                  + " %1$s --at %3$s. Otherwise, give the new one another name (manager.id)")
              .formatted(manager, known.get().api(), address));
    }
    AddManagerResponse.Builder response =
        AddManagerResponse.newBuilder().setManager(manager.name()).setTakesPart(takesPart);
    return takesPart
        ? response.build()
        : response.setAddress(beginAdding(manager, address)).build();
  }

  /**
   * Starts to replace a member that has lost its directory or has moved, and returns at once. The
   * old member leaves in the same step in which the new one enters.
   */
  public ReplaceManagerResponse replace(ReplaceManagerRequest request) {
    LogStatus.Member member = requireMember(request.getManager());
    ManagerId manager = member.id();
    Address present =
        manager.equals(settings.id())
            ? settings.self().api()
            : peers.others().findAddress(manager).orElseGet(() -> parseAddress(member.api()));
    Address address = request.getAddress().isEmpty() ? present : parseAddress(request.getAddress());
    PingResponse answer = ping(address, manager.name());
    if (!answer.getManager().equals(manager.name())) {
      throw buildRefusal(
          Reason.BAD_NAME,
          "the manager at %s is %s, not %s".formatted(address, answer.getManager(), manager));
    }
    boolean takesPart = isAlreadyMember(manager, answer);
    ReplaceManagerResponse.Builder response =
        ReplaceManagerResponse.newBuilder().setManager(manager.name()).setTakesPart(takesPart);
    if (takesPart) {
      return response.build();
    }
    transferLeadershipIfLeaving(manager);
    return response.setAddress(beginAdding(manager, address)).build();
  }

  /** Removes a manager, and returns when that is committed. */
  public RemoveManagerResponse remove(RemoveManagerRequest request) {
    LogStatus status = membership.log().status();
    Optional<LogStatus.Member> member =
        Names.isName(request.getManager())
            ? findMember(new ManagerId(request.getManager()))
            : Optional.empty();
    if (member.isPresent()) {
      ManagerId manager = member.get().id();
      RemovalCheck.findObstacle(status, settings.id(), manager)
          .ifPresent(why -> {
            throw buildRefusal(Reason.NOT_READY, why);
          });
      transferLeadershipIfLeaving(manager);
      GroupChangeResult result =
          await(
              membership.log().removeMember(manager),
              REMOVAL_SECONDS,
              why -> new GroupChangeResult.Failed(why));
      if (result instanceof GroupChangeResult.Failed(String reason)) {
        throw buildRefusal(
            Reason.OUTCOME_UNKNOWN,
            "the removal of %s is not confirmed yet: %s; repeat the command"
                .formatted(manager, reason));
      }
      LOGGER.info("{} was removed from the group", manager);
    } else if (!status.hasCommittedMembers()) {
      // An earlier request may have begun this removal, and the group can still take it back.
      throw buildRefusal(
          Reason.OUTCOME_UNKNOWN, "a change of the group is not confirmed yet; repeat the command");
    }
    return RemoveManagerResponse.newBuilder()
        .setRemoved(member.isPresent())
        .addAllManagers(listMemberNames(membership.log().status()))
        .build();
  }

  private static Address parseAddress(String address) {
    return Address.parse(address)
        .orElseThrow(() ->
            buildRefusal(
                Reason.BAD_MESSAGE, "'%s' is not of the form HOST:PORT".formatted(address)));
  }

  private PingResponse ping(Address address, String description) {
    if (address.equals(settings.self().api())) {
      return PingResponse.newBuilder()
          .setManager(settings.id().name())
          .setGroup(membership.group().toString())
          .build();
    }
    return peers
        .awaitPing(address)
        .orElseThrow(() ->
            buildRefusal(
                Reason.NOT_READY,
                ("%s does not answer at %s: start it first, with an empty directory"
                        + " (manager.data_dir) if its data directory is lost")
                    .formatted(description, address)));
  }

  private static ManagerId nameOf(PingResponse answer) {
    if (!Names.isName(answer.getManager())) {
      throw buildRefusal(Reason.BAD_NAME, "the new manager has no valid name (manager.id)");
    }
    return new ManagerId(answer.getManager());
  }

  private Optional<LogStatus.Member> findMember(ManagerId manager) {
    return membership.log().status().members().stream()
        .filter(m -> m.id().equals(manager))
        .findFirst();
  }

  private LogStatus.Member requireMember(String name) {
    return (Names.isName(name)
            ? findMember(new ManagerId(name))
            : Optional.<LogStatus.Member>empty())
        .orElseThrow(() ->
            buildRefusal(
                Reason.BAD_NAME,
                ("the group has no manager '%s'; its managers are %s. To add a new one: primacy"
                        + " managers add HOST:PORT")
                    .formatted(name, listMemberNames(membership.log().status()))));
  }

  private static List<String> listMemberNames(LogStatus status) {
    return status.members().stream().map(m -> m.id().name()).sorted().toList();
  }

  /**
   * Whether the manager already takes part in this group.
   *
   * @throws StatusRuntimeException if it takes part in another one, or could not read the log
   */
  private boolean isAlreadyMember(ManagerId manager, PingResponse answer) {
    if (answer.getWaits().isEmpty() && !answer.getGroup().equals(membership.group().toString())) {
      throw buildRefusal(
          Reason.NOT_READY,
          ("%s takes part in another group. To bring it into this one, stop it, empty its"
                  + " manager.data_dir, list a manager of this group in its manager.peers, and start"
                  + " it")
              .formatted(manager));
    }
    if (!answer.getWaits().isEmpty()
        && answer.getFeatureLevel() < membership.log().state().levelInUse()) {
      throw buildRefusal(
          Reason.NOT_READY,
          manager
              + " is too old to read the Raft log, so nothing was changed; install the version of Primacy that the other managers run");
    }
    return answer.getWaits().isEmpty();
  }

  /** Returns the address under which the group will know the manager. */
  private String beginAdding(ManagerId manager, Address address) {
    JoinResponse joined =
        peers.requestJoin(
            address,
            JoinRequest.newBuilder()
                .setGroup(membership.group().toString())
                .setIncarnation(generateIncarnation())
                .build());
    Member newcomer =
        new Member(manager, joined.getIncarnation(), joined.getAddress(), joined.getApi());
    LOGGER.info("manager {} is being added to the group", newcomer.id());
    var _ = membership.log().addMember(newcomer).thenAccept(change -> logResult(newcomer, change));
    return newcomer.api();
  }

  /**
   * Transfers the leadership if this manager itself has to leave the group.
   *
   * @throws StatusRuntimeException after that, so that the request is sent to the new leader
   */
  private void transferLeadershipIfLeaving(ManagerId leaving) {
    if (!leaving.equals(settings.id())) {
      return;
    }
    ManagerId next =
        RemovalCheck.chooseSuccessor(membership.log().status(), leaving)
            .orElseThrow(() ->
                buildRefusal(
                    Reason.NOT_READY,
                    ("%s is the leader, and no other manager can take over. Start another one, or"
                            + " add one first: primacy managers add HOST:PORT")
                        .formatted(leaving)));
    GroupChangeResult result =
        await(
            membership.log().transferLeadership(next),
            PROOF_SECONDS,
            why -> new GroupChangeResult.Failed(why));
    LOGGER.info(
        "{} is to leave the group, so {} has to lead{}",
        leaving,
        next,
        result instanceof GroupChangeResult.Failed(String why) ? ", which has failed: " + why : "");
    throw ReplicatedClusters.buildNotLeaderRefusal(Optional.of(next));
  }

  /**
   * Returns a new incarnation number. It comes from the index of a new log entry, so no two
   * incarnations share a number.
   */
  private long generateIncarnation() {
    SubmissionResult<SubmissionResult.Proof> proof =
        await(
            membership.log().confirmLeadership(),
            PROOF_SECONDS,
            why -> new SubmissionResult.Unknown<>(why));
    if (proof instanceof SubmissionResult.Applied<SubmissionResult.Proof> applied) {
      return applied.index() + 1; // + 1, because number 1 belongs to the first members
    }
    throw buildRefusal(
        Reason.NO_LEADER,
        "this manager could not confirm that it leads, and changed nothing; repeat the command");
  }

  private static <T> T await(CompletionStage<T> stage, long seconds, Function<String, T> unknown) {
    try {
      return stage.toCompletableFuture().get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return unknown.apply(FailureText.describe(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return unknown.apply("interrupted");
    }
  }

  private static StatusRuntimeException buildRefusal(Reason reason, String message) {
    return Refusal.of(reason, message).toException();
  }

  private static void logResult(Member newcomer, GroupChangeResult change) {
    switch (change) {
      case GroupChangeResult.Done _ ->
          LOGGER.info("manager {} is a member of the group now", newcomer.id());
      case GroupChangeResult.Failed(String reason) ->
          LOGGER.warn(
              "{} was not added to the group yet: {}; repeat the command", newcomer.id(), reason);
    }
  }
}
