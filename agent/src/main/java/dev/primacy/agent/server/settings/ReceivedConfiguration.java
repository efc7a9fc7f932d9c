package dev.primacy.agent.server.settings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_REFUSED;

import dev.primacy.api.v1.KeptConfiguration;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.OrderMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cluster's configuration that came with the newest order, also on disk. Its part for
 * PostgreSQL is used only after this host's PostgreSQL has accepted it; until then the last usable
 * one stays. Checks and saves run in the background, so that they delay no failover.
 */
public final class ReceivedConfiguration implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(ReceivedConfiguration.class);
  private static final ClusterConfiguration UNKNOWN =
      new ClusterConfiguration(
          0, ClusterConfiguration.DEFAULT.policy(), PostgresConfiguration.NONE);
  // Versions cannot be compared: they begin again in a new cluster of the same name, and recovered
  // managers may have lost the last ones.
  private static final Comparator<OrderStamp> AGE =
      Comparator.comparing(OrderStamp::generation).thenComparingLong(OrderStamp::index);
  // A configuration that could not be used is checked again at this interval, because an operator
  // may install what was missing.
  private static final int RETRY_SECONDS = 20;

  private final LocalInstance instance;
  private final Path file;
  private final BackgroundTask worker = BackgroundTask.create("configuration");
  private final ReentrantLock checking = new ReentrantLock();

  // Guarded by this.
  private OrderStamp stamp = OrderStamp.NONE;
  private ClusterConfiguration newest;
  private ClusterConfiguration usable;
  private Optional<String> problem = Optional.empty();
  private boolean unsaved;

  public ReceivedConfiguration(LocalInstance instance) {
    this.instance = instance;
    this.file = AgentFile.CLUSTER_CONFIGURATION.pathIn(instance.config());
    this.newest = instance.config().cluster();
    this.usable = newest;
  }

  /** Reads what the agent's last process has saved. Call it before the first observation. */
  public synchronized void load(AgentMemory memory) {
    newest = UNKNOWN;
    usable = UNKNOWN;
    stamp = memory.accepted();
    try {
      // Without a state file, the agent may now belong to another cluster.
      if (memory.enrolled() && Files.exists(file)) {
        KeptConfiguration kept = KeptConfiguration.parseFrom(Files.readAllBytes(file));
        newest = ConfigurationMapper.read(kept.getNewest());
        usable = ConfigurationMapper.read(kept.getUsable());
        stamp = Collections.max(List.of(stamp, OrderMapper.read(kept.getStamp())), AGE);
      }
    } catch (IOException | RuntimeException e) {
      LOGGER.warn(
          "{} is damaged; PostgreSQL keeps its settings until a manager sends them again", file);
    }
    publish();
    worker.repeat(Duration.ZERO, Duration.ofSeconds(RETRY_SECONDS), this::update);
  }

  /** Adds the configuration that the agent uses to a host's settings, for another process. */
  public static LocalServerSettings addSaved(LocalServerSettings host) throws IOException {
    byte[] saved = Files.readAllBytes(AgentFile.CLUSTER_CONFIGURATION.pathIn(host));
    return host.withClusterConfiguration(
        ConfigurationMapper.read(KeptConfiguration.parseFrom(saved).getUsable()));
  }

  /** Takes the configuration of an order, unless a newer order has come. It never blocks. */
  public synchronized void offer(OrderStamp from, Optional<ClusterConfiguration> offered) {
    if (AGE.compare(from, stamp) < 0 || worker.isShutDown()) {
      return;
    }
    stamp = from;
    if (offered.isPresent() && !offered.get().equals(newest)) {
      newest = offered.get();
      problem = Optional.empty();
      unsaved = true;
      if (newest.postgres().equals(usable.postgres())) {
        usable = newest;
      }
      publish();
      worker.request(this::update);
    }
  }

  /**
   * Checks the newest configuration if it is not in use yet, and saves it. This may take seconds.
   */
  public void update() {
    checking.lock();
    try {
      findUncheckedConfiguration()
          .ifPresent(
              next -> onCheckResult(next, new ConfigurationCheck(instance).findProblems(next)));
      save();
      publish(); // only now, so that a restarted agent does not go back
    } finally {
      checking.unlock();
    }
  }

  private synchronized Optional<ClusterConfiguration> findUncheckedConfiguration() {
    return newest.equals(usable) ? Optional.empty() : Optional.of(newest);
  }

  private synchronized void onCheckResult(ClusterConfiguration next, List<String> problems) {
    Optional<String> found = problems.stream().reduce((some, more) -> some + "; " + more);
    if (!next.equals(newest)) {
      return;
    }
    if (found.isEmpty()) {
      usable = next;
      unsaved = true;
      LOGGER.info(
          "this node has received and checked version {} of the cluster's configuration",
          next.version());
    } else if (!found.equals(problem)) {
      LOGGER.warn(
          "this node cannot use version {} of the cluster's configuration, and keeps its settings: {}",
          next.version(),
          found.get());
    }
    problem = found;
  }

  private void save() {
    KeptConfiguration kept;
    synchronized (this) {
      if (!unsaved || worker.isShutDown()) {
        return;
      }
      unsaved = false;
      kept =
          KeptConfiguration.newBuilder()
              .setStamp(OrderMapper.write(stamp))
              .setNewest(ConfigurationMapper.write(newest))
              .setUsable(ConfigurationMapper.write(usable))
              .build();
    }
    try {
      DurableFiles.write(file, kept.toByteArray());
    } catch (IOException e) {
      LOGGER.warn(
          "cannot save the cluster's configuration, and will try again: {}",
          FailureText.describe(e));
      synchronized (this) {
        unsaved = true;
      }
    }
  }

  /**
   * The policy needs no check, so the newest one counts at once. So do the other site's hosts: a
   * failover waits until an agent has asked them.
   */
  private synchronized void publish() {
    SourceSettings source =
        usable.postgres().source().withHosts(newest.postgres().source().hosts());
    instance.reconfigure(
        new ClusterConfiguration(
            usable.version(), newest.policy(), usable.postgres().withSource(source)));
  }

  /** Waits until the newest configuration is checked, and returns why it cannot be used. */
  public Optional<String> awaitCheck() {
    while (isUnchecked()) {
      update();
    }
    publish();
    return describeRefusal()
        .map(f -> "the cluster's configuration cannot be used here: " + f.getCause());
  }

  private synchronized boolean isUnchecked() {
    return findUncheckedConfiguration().isPresent() && problem.isEmpty();
  }

  public synchronized Optional<ServerFinding> describeRefusal() {
    return problem.map(cause ->
        ServerFinding.newBuilder()
            .setKind(SERVER_FINDING_KIND_CONFIGURATION_REFUSED)
            .setValue(Long.toString(usable.version()))
            .setOther(Long.toString(newest.version()))
            .setCause(cause)
            .build());
  }

  @Override
  public synchronized void close() {
    worker.shutDown();
  }
}
