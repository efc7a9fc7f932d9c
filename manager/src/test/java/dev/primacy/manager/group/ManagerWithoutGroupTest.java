package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.consensus.Member;
import dev.primacy.consensus.ratis.RatisLog;
import dev.primacy.consensus.storage.RaftDirectory;
import dev.primacy.core.TestPorts;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManagerWithoutGroupTest {
  private static final ManagerId SELF = new ManagerId("m1");

  @Test
  void waitsForTheNextAttemptIfRaftShutsItDownWhileItIsAdded(@TempDir Path directory)
      throws IOException {
    Address api = new Address("127.0.0.1", TestPorts.reserve());
    Address raft = new Address("127.0.0.1", TestPorts.reserve());
    var settings =
        new ManagerSettings(
            SELF,
            directory,
            List.of(new ManagerSettings.Peer(SELF, api, raft, api)),
            Optional.empty());
    Member self = new Member(SELF, 7, raft.toString(), api.toString());
    JoinedGroup attempt =
        GroupJoiner.open(
            settings,
            GroupJoiner.requireOpened(RaftDirectory.join(directory, self, UUID.randomUUID())),
            List.of());
    ((RatisLog<?, ?, ?>) attempt.log()).server().close();

    try (PeerManagers peers = new PeerManagers(settings)) {
      Runnable endTheWait =
          () -> {
            throw new CancellationException();
          };
      var waiting = new ManagerWithoutGroup(settings, peers, Optional.empty(), endTheWait);
      assertThatThrownBy(() -> waiting.awaitJoinCompleted(attempt))
          .isInstanceOf(CancellationException.class);
    }
    assertThat(RaftDirectory.setAside(directory))
        .as("the directory is free for the next attempt")
        .isTrue();
  }
}
