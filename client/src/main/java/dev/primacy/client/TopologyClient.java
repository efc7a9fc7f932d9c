package dev.primacy.client;

import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Follows the topology of one cluster, or of all clusters, through any of several managers.
 *
 * <p>Managers push each change as soon as they know of it. If a manager fails, the client switches
 * to another one by itself. It never goes back to an older epoch or revision. While no manager
 * answers, it keeps returning the last known topology, with its age, and logs a warning after 30 s.
 *
 * <pre>{@code
 * try (TopologyClient client = TopologyClient.at("m1:7400", "m2:7400").cluster("orders").connect()) {
 *   client.listen(topology -> route(topology.primary()));
 *   Topology steady = client.await("orders", t -> t.primary().isPresent(), ofSeconds(10));
 * }
 * }</pre>
 */
public final class TopologyClient implements AutoCloseable {

  private static final System.Logger LOGGER = System.getLogger(TopologyClient.class.getName());
  // Idle threads must end, or they pin the class loader of an undeployed application.
  private static final Duration THREAD_IDLE_TIMEOUT = Duration.ofSeconds(1);
  private static final int CHECKS_PER_SILENCE_TIMEOUT = 4;
  // 30 s by default, so that an election or a restart of the managers is not logged.
  private static final int CHECKS_BEFORE_WARNING = 10 * CHECKS_PER_SILENCE_TIMEOUT;

  private final TopologyCache cache;
  private final List<TopologyFollower> followers = new ArrayList<>();
  private final ScheduledThreadPoolExecutor thread;
  private final ExecutorService listening;
  private final String subject;
  private final long checkNanos;
  private long checksWithoutManager;
  private @Nullable Future<?> checks;

  private TopologyClient(Builder settings) {
    subject = "the topology" + settings.cluster.map(name -> " of cluster " + name).orElse("");
    checkNanos = Math.max(1, settings.silence.toNanos() / CHECKS_PER_SILENCE_TIMEOUT);
    cache = new TopologyCache(System::nanoTime);
    listening = createThreadPool("primacy-listener");
    thread =
        new ScheduledThreadPoolExecutor(
            1,
            createDaemonThreadFactory("primacy-topology"),
            new ThreadPoolExecutor.DiscardPolicy());
    thread.setKeepAliveTime(THREAD_IDLE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    thread.allowCoreThreadTimeOut(true);
    thread.setRemoveOnCancelPolicy(true);
    List<String> inUse = new ArrayList<>();
    for (int i = 0; i < settings.subscriptions; i++) {
      followers.add(
          new TopologyFollower(
              settings.cluster,
              settings.silence,
              settings.tls,
              cache,
              new ManagerRotation(settings.managers, settings.longestBackoff, new Random()),
              thread,
              inUse));
    }
  }

  /**
   * Begins to configure a client.
   *
   * @param managers {@code host:port} of the managers' gRPC service
   */
  public static Builder at(String... managers) {
    return new Builder(List.of(managers));
  }

  void start() {
    thread.execute(() -> {
      followers.forEach(TopologyFollower::start);
      checks =
          thread.scheduleWithFixedDelay(this::check, checkNanos, checkNanos, TimeUnit.NANOSECONDS);
    });
  }

  /**
   * Ends all subscriptions and threads until the next {@link #start}, but keeps what is known. Only
   * a task of {@link #schedule} may call this.
   */
  void suspend() {
    followers.forEach(TopologyFollower::stop);
    Objects.requireNonNull(checks).cancel(false);
  }

  /** Runs a task on the client's thread, unless the client is closed before. */
  void schedule(Runnable task, Duration delay) {
    var unused = thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void check() {
    try {
      followers.forEach(TopologyFollower::check);
      // The followers reconnect one at a time. So a renewed certificate that the managers refuse
      // ends only one subscription.
      for (TopologyFollower next : followers) {
        if (followers.stream().allMatch(each -> each == next || each.manager().isPresent())) {
          next.presentRenewedCertificate();
        }
      }
      logLossOfManagers();
    } catch (RuntimeException | Error e) {
      // An uncaught exception would silently end all further checks.
      LOGGER.log(Level.ERROR, "the client could not check its managers", e);
    }
  }

  private void logLossOfManagers() {
    Optional<String> current = manager();
    if (current.isPresent()) {
      if (checksWithoutManager >= CHECKS_BEFORE_WARNING) {
        LOGGER.log(Level.INFO, "manager " + current.get() + " reports " + subject + " again");
      }
      checksWithoutManager = 0;
    } else if (++checksWithoutManager == CHECKS_BEFORE_WARNING) {
      LOGGER.log(
          Level.WARNING,
          "no manager reports %s, so this application would miss a change of primary (%s)"
              .formatted(subject, lastProblem().orElse("no answer yet")),
          findLastFailure().orElse(null));
    }
  }

  /** The newest known topology of a cluster; empty until a manager has sent one. */
  public Optional<KnownTopology> known(String cluster) {
    return cache.find(cluster);
  }

  /** The newest known topology of every cluster, ordered by name. */
  public List<Topology> all() {
    return cache.all();
  }

  /** The manager that currently confirms what the client knows; empty while none does. */
  public Optional<String> manager() {
    return followers.stream().flatMap(follower -> follower.manager().stream()).findFirst();
  }

  /** Why the client left the last manager, for people. */
  public Optional<String> lastProblem() {
    return findLastFailure().map(IOException::getMessage);
  }

  Optional<IOException> findLastFailure() {
    return followers.stream().flatMap(follower -> follower.lastFailure().stream()).findFirst();
  }

  /**
   * Passes the current topologies and then each change to the listener. The calls run on a thread
   * of the client, one at a time. A slow listener gets only the newest state of each cluster, not
   * every state in between.
   */
  public Listening listen(Consumer<Topology> listener) {
    ListenerQueue added = new ListenerQueue(listener, listening);
    cache.add(added);
    return () -> {
      cache.remove(added);
      added.close();
    };
  }

  /**
   * Waits until the newest topology of a cluster meets the condition.
   *
   * @throws TimeoutException with the last known topology and the last problem
   */
  public Topology await(String cluster, Predicate<Topology> wanted, Duration timeout)
      throws InterruptedException, TimeoutException {
    try {
      return cache.await(cluster, wanted, timeout);
    } catch (TimeoutException e) {
      TimeoutException more =
          new TimeoutException(e.getMessage() + lastProblem().map(t -> "; " + t).orElse(""));
      findLastFailure().ifPresent(more::initCause);
      throw more;
    }
  }

  /** Closes the connection, and ends all waiting calls. */
  @Override
  public void close() {
    cache.close("the client is closed");
    thread.execute(() -> {
      followers.forEach(TopologyFollower::stop);
      thread.shutdownNow();
    });
    listening.shutdown();
  }

  static ExecutorService createThreadPool(String name) {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        THREAD_IDLE_TIMEOUT.toNanos(),
        TimeUnit.NANOSECONDS,
        new SynchronousQueue<>(),
        createDaemonThreadFactory(name));
  }

  private static ThreadFactory createDaemonThreadFactory(String name) {
    AtomicInteger count = new AtomicInteger();
    return task -> {
      Thread thread = new Thread(task, name + "-" + count.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }

  /** The registration of a listener. */
  @FunctionalInterface
  public interface Listening extends AutoCloseable {
    @Override
    void close();
  }

  /** Configures a client: which clusters it follows, and through which managers. */
  public static final class Builder {

    private static final Pattern ADDRESS =
        Pattern.compile("(\\[[0-9a-fA-F:.%a-z]+]|[a-zA-Z0-9][a-zA-Z0-9._-]*):[0-9]{1,5}");

    private final List<String> managers;
    private Optional<String> cluster = Optional.empty();
    private Optional<TlsFiles> tls = Optional.empty();
    private Duration silence = Duration.ofSeconds(3);
    private Duration longestBackoff = Duration.ofSeconds(5);
    private int subscriptions = 1;

    private Builder(List<String> managers) {
      if (managers.isEmpty()) {
        throw new IllegalArgumentException("no managers given");
      }
      for (String manager : managers) {
        if (!ADDRESS.matcher(manager).matches()) {
          throw new IllegalArgumentException("'" + manager + "' is not of the form host:port");
        }
      }
      this.managers = managers;
    }

    /**
     * Follows only this cluster. Without this, the client follows all clusters, including those
     * created later.
     */
    public Builder cluster(String name) {
      cluster = Optional.of(name);
      return this;
    }

    /** Secures the connections with this certificate. Managers on other hosts demand one. */
    public Builder tls(TlsFiles own) {
      tls = Optional.of(own);
      return this;
    }

    /**
     * Sets after how long without a message the client leaves a manager. Managers send something
     * every second.
     */
    public Builder silenceTimeout(Duration limit) {
      silence = limit;
      return this;
    }

    /**
     * Listens to two managers at a time. If one of them falls silent together with the primary, the
     * client still learns of the new primary at once.
     */
    public Builder twoManagers() {
      subscriptions = 2;
      return this;
    }

    /** Sets the longest backoff between attempts while no manager answers. */
    public Builder maxBackoff(Duration limit) {
      longestBackoff = limit;
      return this;
    }

    /** Starts the client, and returns at once. */
    public TopologyClient connect() {
      TopologyClient client = build();
      client.start();
      return client;
    }

    TopologyClient build() {
      return new TopologyClient(this);
    }
  }
}
