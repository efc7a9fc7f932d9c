package dev.primacy.agent.replication.source;

import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks each host of the other site about once a second, in a task of its own. It only reads, so it
 * works in every mode of the agent.
 */
public final class SourceWatch implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration REFUSAL_BACKOFF = Duration.ofSeconds(3);
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);
  // The first answer may take longer, because a new agent is slow. A source that counts as silent
  // would let a promotion pass.
  private static final Duration FIRST_ANSWER_TIMEOUT = Duration.ofSeconds(10);

  // After a longer stall of this host, the other site may have been promoted.
  static final Duration MAX_STALL = Duration.ofSeconds(5);
  private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(4);

  private final LocalInstance instance;
  private final Map<String, Poller> pollers = new TreeMap<>();
  private SourceLagMeter meter;
  private volatile SourceComparison comparison;
  private Deadline answersExpire = Deadline.after(MAX_STALL);
  private boolean follows;
  private volatile boolean leads;
  private volatile OptionalLong systemId = OptionalLong.empty();
  private volatile Optional<Standby> follower = Optional.empty();
  private volatile Optional<SourceLag> lag = Optional.empty();

  public SourceWatch(LocalInstance instance) {
    this.instance = instance;
    this.meter = new SourceLagMeter(instance);
    this.comparison = new SourceComparison(instance);
  }

  /** Begins the questions that are due, and adds the last answers to the facts. It never waits. */
  public synchronized LocalFacts addTo(LocalFacts facts, Goal goal) {
    recordRole(facts, goal);
    SourceSettings settings = instance.config().source();
    retainPollers(answersExpire.hasPassed() ? List.of() : settings.hosts());
    answersExpire = Deadline.after(MAX_STALL);
    List<SourceHost.Found> found = new ArrayList<>();
    List<ObservedSource.Refusal> refusals = new ArrayList<>();
    List<String> starting = new ArrayList<>();
    boolean isComplete = !settings.hosts().isEmpty();
    for (String host : settings.hosts()) {
      switch (pollers.computeIfAbsent(host, Poller::new).poll()) {
        case SourceHost.Found one -> found.add(one);
        case SourceHost.Refused one -> refusals.add(new ObservedSource.Refusal(host, one.reason()));
        case SourceHost.Starting _ -> starting.add(host);
        case SourceHost.Silent _ -> {}
        case null -> isComplete = false;
      }
    }
    List<SourceHost.Found> followed =
        found.stream()
            .filter(one -> follows && systemId.equals(OptionalLong.of(one.server().systemId())))
            .toList();
    meter.record(followed);
    if (leads && follower.isPresent() && isComplete) {
      comparison.startIfDue(
          followed.stream()
              .map(SourceHost.Found::server)
              .filter(ObservedSource.Server::primary)
              .map(ObservedSource.Server::address)
              .findFirst());
    }
    lag = follower.map(meter::measure);
    return isComplete
        ? facts.withSource(
            Optional.of(
                new ObservedSource(
                    found.stream().map(SourceHost.Found::server).toList(), refusals, starting)))
        : facts;
  }

  /** Most goals, such as a pause or a rebuild, do not tell the role of the site. */
  private void recordRole(LocalFacts facts, Goal goal) {
    Optional<Standby> standby =
        facts.server() instanceof Standby running ? Optional.of(running) : Optional.empty();
    if (goal.followsOtherSite()
        || standby
            .flatMap(Standby::upstream)
            .filter(upstream -> upstream.isSource() || upstream.isStandbyLeader())
            .isPresent()) {
      follows = true;
    } else if (follows && goal.showsPrimaryInThisSite()) {
      follows = false;
      meter = new SourceLagMeter(instance);
    }
    if (leads && !(goal instanceof Goal.FollowSource)) {
      comparison = new SourceComparison(instance);
    }
    leads = goal instanceof Goal.FollowSource;
    systemId = facts.systemId();
    follower = follows ? standby : Optional.empty();
  }

  /** Returns what this node lacked at the last observation; empty outside a standby cluster. */
  public Optional<SourceLag> lag() {
    return lag;
  }

  /** Returns the source's settings that this node lacks; none unless it is the standby leader. */
  public Map<String, String> missingSettings() {
    return comparison.missing();
  }

  /**
   * Asks the hosts that a configuration adds. It is a problem if this node could never follow one.
   */
  public ConfigurationChecked check(ClusterConfiguration proposed) {
    LocalServerSettings wanted = instance.hostSettings().withClusterConfiguration(proposed);
    Map<String, CompletableFuture<SourceHost.Answer>> answers = new TreeMap<>();
    wanted.source().hosts().stream()
        .filter(host -> !instance.config().source().hosts().contains(host))
        .forEach(host ->
            answers.put(
                host,
                TaskSupervisor.supplyAsync("source-check", () -> askOnce(host, wanted))
                    .completeOnTimeout(
                        new SourceHost.Silent(), CHECK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)));
    var checked = ConfigurationChecked.newBuilder();
    answers.forEach((host, answer) -> {
      Optional<String> problem = findProblem(answer.join());
      if (problem.isPresent() && checked.getProblemsCount() == 0) {
        checked.addProblems(
            "source.hosts: %s cannot be the source, because %s".formatted(host, problem.get()));
      }
      switch (answer.join()) {
        case SourceHost.Refused refused ->
            checked.addUnreachedSources(
                "%s cannot be followed now, because %s".formatted(host, refused.reason()));
        case SourceHost.Silent _ -> checked.addUnreachedSources(host + " does not answer");
        case SourceHost.Starting _ ->
            checked.addUnreachedSources(host + " is starting or stopping");
        case SourceHost.Found _ -> {}
      }
    });
    return checked.build();
  }

  private static SourceHost.Answer askOnce(String address, LocalServerSettings config) {
    try (SourceHost host = new SourceHost(address)) {
      return host.ask(config);
    }
  }

  private Optional<String> findProblem(SourceHost.Answer answer) {
    return switch (answer) {
      case SourceHost.Refused refused when refused.hasOtherVersion() ->
          Optional.of(refused.reason());
      case SourceHost.Found found -> compareWith(found.server());
      default -> Optional.empty();
    };
  }

  private Optional<String> compareWith(ObservedSource.Server server) {
    long own = systemId.orElse(server.systemId());
    if (own != server.systemId()) {
      return Optional.of(
          "it has another database (system identifier %s, not %s); correct the host, or create a new standby cluster for it"
              .formatted(Long.toUnsignedString(server.systemId()), Long.toUnsignedString(own)));
    }
    if (!server.primary()) {
      return Optional.empty();
    }
    return follower
        .flatMap(server::findFork)
        .map(
            "its history lacks this site's WAL after %s; correct the host, or see docs/reference/standby-cluster.md to discard that WAL"
                ::formatted);
  }

  private void retainPollers(List<String> hosts) {
    pollers.forEach((host, poller) -> {
      if (!hosts.contains(host)) {
        poller.close();
      }
    });
    pollers.keySet().retainAll(hosts);
  }

  @Override
  public synchronized void close() {
    retainPollers(List.of());
  }

  /** The questions to one host. */
  private final class Poller {
    private final SourceHost host;
    private final BackgroundTask task = BackgroundTask.create("source-watch");
    private volatile SourceHost.@Nullable Answer answer;
    private volatile Optional<Deadline> pending = Optional.empty();

    Poller(String address) {
      host = new SourceHost(address);
    }

    /** Returns null until the first question has ended. */
    SourceHost.@Nullable Answer poll() {
      task.start(answer instanceof SourceHost.Refused ? REFUSAL_BACKOFF : INTERVAL, this::ask);
      return pending.filter(Deadline::hasPassed).isPresent() ? new SourceHost.Silent() : answer;
    }

    private void ask() {
      pending = Optional.of(Deadline.after(answer == null ? FIRST_ANSWER_TIMEOUT : ANSWER_TIMEOUT));
      answer = host.ask(instance.config());
      pending = Optional.empty();
      // A primary needs its max_wal_senders for the standbys that its commits wait for.
      if (!(answer instanceof SourceHost.Found found) || (found.server().primary() && !leads)) {
        host.close();
      }
    }

    void close() {
      task.enqueue(host::close);
      task.shutDown();
    }
  }
}
