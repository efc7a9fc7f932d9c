package dev.primacy.consensus.leadership;

import java.util.Collection;
import java.util.Comparator;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Decides which surviving member stands for election first after the leader's process has ended.
 *
 * <p>No member stands unless a majority of the group, including itself, finds the leader gone. Such
 * an election skips the pre-vote, which otherwise stops a member with a broken network from
 * deposing a leader that all others still hear.
 *
 * <p>The member with the longest log stands first, because the others would refuse their votes to a
 * shorter one. Among equals, the first by name stands. The rest wait, because two members that
 * stand at once split the votes and lose a whole timeout.
 */
sealed interface LeaderSuccession {

  /** Too few members find the leader gone. */
  record NotAgreed() implements LeaderSuccession {}

  /**
   * A majority finds the leader gone.
   *
   * @param rank number of members that stand for election before this one; with 0, it stands at
   *     once
   */
  record Agreed(int rank) implements LeaderSuccession {}

  /** A surviving member that finds the leader gone, with the last entry of its log. */
  record Survivor(String peerId, TermIndex last) {

    private static final Comparator<Survivor> ORDER =
        Comparator.comparing(Survivor::last).reversed().thenComparing(Survivor::peerId);

    private boolean isBefore(Survivor other) {
      return ORDER.compare(this, other) < 0;
    }
  }

  /**
   * @param others the other survivors that find the leader gone
   * @param members number of voting members, including the leader
   */
  static LeaderSuccession of(Survivor self, Collection<Survivor> others, int members) {
    if (1 + others.size() <= members / 2) {
      return new NotAgreed();
    }
    return new Agreed((int) others.stream().filter(other -> other.isBefore(self)).count());
  }
}
