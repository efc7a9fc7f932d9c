package dev.primacy.consensus;

import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The status of the replicated log, as this manager sees it. It is for display, not for decisions.
 *
 * @param committed highest log index that this manager knows to be committed
 * @param applied highest log index that is applied to this manager's state
 * @param members the group's newest members, which may not be committed yet
 * @param membersIndex log index of the entry that set {@code members}; -1 for the first members
 * @param alive false if the log has failed and the process is about to end
 */
public record LogStatus(
    Role role,
    long term,
    Optional<ManagerId> leader,
    long committed,
    long applied,
    List<Member> members,
    long membersIndex,
    boolean alive) {

  public LogStatus {
    members = List.copyOf(members);
  }

  /**
   * Whether this incarnation of the manager is a member of the group, as far as this manager knows.
   */
  public boolean isMember(ManagerId id, long incarnation) {
    return members.stream().anyMatch(m -> m.id().equals(id) && m.incarnation() == incarnation);
  }

  /** Whether the group can no longer go back to other members than {@link #members}. */
  public boolean hasCommittedMembers() {
    return alive && !members.isEmpty() && membersIndex <= committed;
  }

  /**
   * Whether this follower knows that the leader has committed entries which it lacks. Heartbeats
   * may still arrive while entries do not, for example if large packets get lost.
   */
  public boolean lacksCommittedEntries() {
    return members.stream()
        .anyMatch(m -> leader.equals(Optional.of(m.id())) && m.committed().orElse(0) > committed);
  }

  /** A manager's role in the Raft group. */
  public enum Role {
    LEADER,
    FOLLOWER,
    /** Seeks votes, or was elected but has not yet applied all entries from before its term. */
    CANDIDATE,
    /** Takes no part: it is starting, catching up, or has failed. */
    NONE
  }

  /**
   * One member of the group.
   *
   * @param address {@code host:port} of its Raft port
   * @param api {@code host:port} of its gRPC port
   * @param committed highest log index that the member is known to have committed; empty before its
   *     first report
   * @param matched highest log index up to which its log equals the leader's; only a leader knows
   *     it
   * @param silentMillis time since its last answer, in milliseconds, without what a longer election
   *     timeout adds between two heartbeats; only a leader knows it
   */
  public record Member(
      ManagerId id,
      long incarnation,
      String address,
      String api,
      OptionalLong committed,
      OptionalLong matched,
      OptionalLong silentMillis) {}
}
