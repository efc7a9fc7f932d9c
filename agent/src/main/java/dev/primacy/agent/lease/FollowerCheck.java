package dev.primacy.agent.lease;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentAction;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other nodes by SQL whether they still follow this primary (decision record 0044). If a
 * server does not confirm that, its agent can. Rounds may overlap, so that one lost packet does not
 * use up the lease.
 */
public final class FollowerCheck {
  private static final Logger LOGGER = LoggerFactory.getLogger(FollowerCheck.class);
  private static final Duration AGENT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration INTERVAL = Duration.ofMillis(200);

  private final Supplier<LocalServerSettings> settings;
  private final Consumer<AgentEvent> confirmed;
  private final Map<NodeId, String> logged = new ConcurrentHashMap<>();

  public FollowerCheck(Supplier<LocalServerSettings> settings, Consumer<AgentEvent> confirmed) {
    this.settings = settings;
    this.confirmed = confirmed;
  }

  /** Begins one round, and returns at once. */
  public void startRound(AgentAction.AskNodes round) {
    AtomicInteger missing = new AtomicInteger(round.required());
    if (round.required() == 0) {
      confirmed.accept(round.confirmation());
    }
    for (LeasePeer node : round.nodes()) {
      TaskSupervisor.spawn(
          "follower-check",
          () -> {
            if (isFollowing(node, round) && missing.decrementAndGet() == 0) {
              confirmed.accept(round.confirmation());
            }
          });
    }
  }

  private boolean isFollowing(LeasePeer node, AgentAction.AskNodes round) {
    CompletableFuture<Optional<String>> ofServer =
        TaskSupervisor.supplyAsync("follower-check", () -> findDoubt(node));
    // A server that hangs must not use up the time in which its agent could answer.
    Optional<String> earlyDoubt =
        ofServer.copy().completeOnTimeout(Optional.of("it is slow"), 1, TimeUnit.SECONDS).join();
    Optional<String> doubt =
        earlyDoubt.isEmpty() || isConfirmedByAgent(node, round)
            ? Optional.empty()
            : ofServer.join();
    if (doubt.isEmpty()) {
      logged.remove(node.node());
    } else if (!doubt.get().equals(logged.put(node.node(), doubt.get()))) {
      LOGGER.info(
          "no manager answers, and neither the agent nor the server of {} confirms this primary: {}",
          node.node(),
          doubt.get());
    }
    return doubt.isEmpty();
  }

  private boolean isConfirmedByAgent(LeasePeer node, AgentAction.AskNodes round) {
    Optional<Address> own = Address.parse(round.primary());
    if (own.isEmpty()) {
      return false;
    }
    try (Connection session = new CopySource(settings.get(), own.get()).connect()) {
      PromiseExchange exchange = new PromiseExchange(session);
      exchange.ask(round.asked());
      return Deadline.after(AGENT_TIMEOUT)
          .await(
              INTERVAL,
              () -> exchange.isConfirmed(node.toExpectedPromise(round.accepted()), round.asked()));
    } catch (SQLException | IOException e) {
      LOGGER.debug("cannot ask the agent of {}", node.node(), e);
      return false;
    }
  }

  private Optional<String> findDoubt(LeasePeer node) {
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
          : Optional.of("it is disconnected from this primary, or has another primary");
    } catch (SQLException | IOException e) {
      return Optional.of(FailureText.describe(e));
    }
  }
}
