package dev.primacy.agent;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentAction;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.order.NodeToAsk;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other nodes by SQL whether they still follow this primary (decision record 0044). Rounds
 * may overlap, so that one lost packet does not use up the lease.
 */
final class FollowerCheck {
  private static final Logger LOGGER = LoggerFactory.getLogger(FollowerCheck.class);

  private final Supplier<LocalServerSettings> settings;
  private final Consumer<AgentEvent> confirmed;
  private final Map<NodeId, String> logged = new ConcurrentHashMap<>();

  FollowerCheck(Supplier<LocalServerSettings> settings, Consumer<AgentEvent> confirmed) {
    this.settings = settings;
    this.confirmed = confirmed;
  }

  /** Begins one round, and returns at once. */
  void startRound(AgentAction.AskNodes round) {
    List<CompletableFuture<Boolean>> answers =
        round.nodes().stream()
            .map(node -> TaskSupervisor.supplyAsync("follower-check", () -> isFollowing(node)))
            .toList();
    TaskSupervisor.spawn(
        "follower-check",
        () -> {
          if (answers.stream().allMatch(CompletableFuture::join)) {
            confirmed.accept(new AgentEvent.AllNodesFollow(round.asked()));
          }
        });
  }

  private boolean isFollowing(NodeToAsk node) {
    Optional<String> doubt = findDoubt(node);
    if (doubt.isEmpty()) {
      logged.remove(node.node());
    } else if (!doubt.get().equals(logged.put(node.node(), doubt.get()))) {
      LOGGER.info(
          "only the managers can renew the lease, because {} does not confirm that it follows this primary: {}",
          node.node(),
          doubt.get());
    }
    return doubt.isEmpty();
  }

  private Optional<String> findDoubt(NodeToAsk node) {
    Optional<Address> address = Address.parse(node.address());
    if (node.grant().isEmpty() || address.isEmpty()) {
      return Optional.of("it is no standby yet");
    }
    try {
      return new CopySource(settings.get(), address.get())
              .readUpstream()
              .filter(upstream -> node.followsAs(upstream.applicationName()))
              .isPresent()
          ? Optional.empty()
          : Optional.of("it is detached, or has another primary");
    } catch (SQLException | IOException e) {
      return Optional.of(FailureText.describe(e));
    }
  }
}
