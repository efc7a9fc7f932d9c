package dev.primacy.manager.group;

import dev.primacy.consensus.LogStatus;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Follows the members of the Raft group, stays connected to them, and detects that this manager is
 * no longer one of them. The other managers may have been down when it started. So it asks them
 * again every second while it knows no leader.
 */
public final class MembershipWatch implements AutoCloseable {

  private static final long EVERY_SECONDS = 1;
  private static final Logger LOGGER = LoggerFactory.getLogger(MembershipWatch.class);

  private final JoinedGroup membership;
  private final PeerManagers peers;
  private final GroupEvents events =
      new GroupEvents(
          line -> LOGGER.atLevel(line.isWarning() ? Level.WARN : Level.INFO).log(line.text()));
  private final Consumer<String> outdated;
  private final BackgroundTask task = BackgroundTask.create("membership");

  /**
   * @param outdated receives the reason when this manager is no longer a member
   */
  public MembershipWatch(JoinedGroup membership, PeerManagers peers, Consumer<String> outdated) {
    this.membership = membership;
    this.peers = peers;
    this.outdated = outdated;
  }

  public void start() {
    task.repeat(Duration.ofSeconds(EVERY_SECONDS), Duration.ofSeconds(EVERY_SECONDS), this::check);
  }

  private void check() {
    peers.useGroupMembers(membership);
    peers.keepConnected();
    LogStatus status = membership.log().status();
    events.logChanges(status, peers.readConnectionStates());
    if (status.leader().isEmpty()) {
      detectStaleMembership().ifPresent(outdated);
    }
  }

  /** Returns why this manager is no longer a member, as most other managers say. */
  public Optional<String> detectStaleMembership() {
    return StaleMembership.findReason(membership.self(), membership.group(), peers.ping());
  }

  @Override
  public void close() {
    task.cancel();
  }
}
