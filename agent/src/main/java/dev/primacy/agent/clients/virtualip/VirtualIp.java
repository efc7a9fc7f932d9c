package dev.primacy.agent.clients.virtualip;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.managers.KnownManagersFile;
import dev.primacy.client.KnownTopology;
import dev.primacy.client.Topology;
import dev.primacy.client.TopologyClient;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.fencing.AgentStateFile;
import dev.primacy.monitor.AcknowledgedCommitProbe;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a virtual IP address on this host while its node is the primary (decision 0025).
 *
 * <p>It runs in a process of its own. PostgreSQL would inherit the agent's right to change the
 * network, and the address must stay while the agent restarts.
 */
public final class VirtualIp {
  private static final Logger LOGGER = LoggerFactory.getLogger(VirtualIp.class);
  private static final Duration INTERVAL = Duration.ofMillis(250);
  // Managers confirm the topology every second.
  private static final Duration MANAGER_SILENCE_THRESHOLD = Duration.ofMillis(1500);
  private static final Duration MAX_EVIDENCE_AGE = Duration.ofSeconds(4);
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(2);

  private final AgentSettings settings;
  private final VirtualIpAddress address;
  private final BackgroundTask testCommits = BackgroundTask.create("test-commit");
  private final Semaphore changes = new Semaphore(0);
  private long ruledOutAt = System.nanoTime();
  private volatile long committedAt = ruledOutAt;
  private Deadline nextCommit = Deadline.after(MANAGER_SILENCE_THRESHOLD);
  private Deadline renewal = Deadline.after(Duration.ZERO);
  private State state = State.UNKNOWN;
  // The state file is read once for each epoch as primary, because its disk may hang later.
  private long ownEpoch;

  private enum State {
    /** The process before this one may have left the address here. */
    UNKNOWN,
    HELD,
    RELEASED
  }

  /**
   * @throws IOException if this host cannot hold the address; the message says how to fix it
   */
  public VirtualIp(AgentSettings settings, Inet4Address address) throws IOException {
    this.settings = settings;
    this.address = VirtualIpAddress.of(address);
    VirtualIpAddress.requirePrerequisites();
  }

  /**
   * Runs until the process ends.
   *
   * @throws IOException if the address cannot be added or removed
   */
  public void run() throws IOException, InterruptedException {
    LOGGER.info(
        "{} holds {} on {} whenever it is the primary",
        settings.node(),
        address.address(),
        address.device());
    try (TopologyClient managers = subscribe();
        TopologyClient.Listening _ = managers.listen(_ -> changes.release());
        AcknowledgedCommitProbe commits =
            new AcknowledgedCommitProbe(settings.postgres(), begun -> committedAt = begun)) {
      while (true) {
        holdOrRelease(managers.known(settings.cluster().name()), commits);
        boolean _ = changes.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
    }
  }

  private TopologyClient subscribe() {
    Stream<Address> learnt =
        new KnownManagersFile(settings.postgres().stateDir()).load().addresses().values().stream();
    String[] all =
        Stream.concat(settings.managers().stream(), learnt)
            .map(Address::toString)
            .distinct()
            .toArray(String[]::new);
    TopologyClient.Builder client =
        TopologyClient.at(all)
            .cluster(settings.cluster().name())
            .twoManagers()
            .maxBackoff(Duration.ofSeconds(1));
    settings.tls().ifPresent(client::tls);
    return client.connect();
  }

  private void holdOrRelease(Optional<KnownTopology> known, AcknowledgedCommitProbe commits)
      throws IOException {
    if (known.filter(this::rulesOutThisNode).isPresent()) {
      ruledOutAt = System.nanoTime();
      release("it is not the primary");
      return;
    }
    // The loss of all managers must not take the address away. A fenced primary cannot commit.
    if (known.filter(k -> k.isYoungerThan(MANAGER_SILENCE_THRESHOLD)).isEmpty()
        && nextCommit.hasPassed()) {
      // In the background, because a hung disk must not delay the release of the address.
      testCommits.start(Duration.ZERO, () -> commitIfManaged(commits));
      nextCommit = Deadline.after(Duration.ofSeconds(1));
    }
    boolean byCommit =
        committedAt - ruledOutAt > 0
            && System.nanoTime() - committedAt < MAX_EVIDENCE_AGE.toNanos();
    if (byCommit
        || known
            .filter(k -> isPrimary(k.topology()) && k.isYoungerThan(MAX_EVIDENCE_AGE))
            .isPresent()) {
      holdAddress();
    } else if (state == State.HELD) {
      release("neither managers nor standbys confirm that it is still the primary");
    }
  }

  private void commitIfManaged(AcknowledgedCommitProbe commits) {
    try {
      if (!readMemory().managesServer()) {
        return;
      }
    } catch (IOException e) {
      LOGGER.debug("a newer agent may have written the state file; the address must stay", e);
    }
    commits.requestCommit();
  }

  /** If the managers vanish in the middle of a failover, this node may have been promoted since. */
  private boolean rulesOutThisNode(KnownTopology known) {
    boolean isSettled =
        known.age().isPresent()
            && (known.topology().phase() == Topology.Phase.STEADY
                || known.topology().phase() == Topology.Phase.FOLLOWING);
    return !isPrimary(known.topology())
        && (isSettled || known.isYoungerThan(MANAGER_SILENCE_THRESHOLD));
  }

  /** A primary that stops for a switchover still needs the address, to end its connections. */
  private boolean isPrimary(Topology topology) {
    return topology.begunEpoch() == topology.epoch()
        && topology.primary().filter(p -> p.node().equals(settings.node().name())).isPresent()
        && isThisHost(topology.epoch());
  }

  /**
   * Whether the primary of this epoch is this host, and not a host that has replaced it. Both have
   * the same node name, and may even have the same address.
   */
  private boolean isThisHost(long epoch) {
    try {
      if (epoch != ownEpoch && readMemory().hasMissed(new Epoch(epoch))) {
        return false;
      }
    } catch (IOException e) {
      LOGGER.debug("without the state file, the node's name decides", e);
    }
    ownEpoch = epoch;
    return true;
  }

  private AgentMemory readMemory() throws IOException {
    return AgentStateFile.peek(settings.postgres().stateDir(), settings.cluster(), settings.node());
  }

  private void holdAddress() throws IOException {
    boolean isNew = state != State.HELD;
    if (isNew || renewal.hasPassed()) {
      address.addOrRenew();
      renewal = Deadline.after(RENEWAL_INTERVAL);
      // The address is announced at every renewal, because another holder that is cut off may have
      // answered a neighbour's ARP request meanwhile.
      TaskSupervisor.spawn("virtual-ip", this::announce);
    }
    if (isNew) {
      // On another thread, because a hung disk must not delay the renewal.
      TaskSupervisor.spawn(
          "virtual-ip",
          () -> new VirtualIpStateFiles(settings.postgres().stateDir()).add(address.address()));
      LOGGER.info("{} has taken {}", settings.node(), address.address());
    }
    state = State.HELD;
  }

  private void announce() {
    try {
      address.announce();
    } catch (IOException e) {
      LOGGER.warn(
          "other hosts may need a minute to reach the virtual IP {}, because its ARP announcement failed: {}",
          address.address(),
          e.getMessage());
    }
  }

  private void release(String why) throws IOException {
    if (state != State.RELEASED) {
      address.release();
      LOGGER.info("{} does not hold {}, because {}", settings.node(), address.address(), why);
    }
    state = State.RELEASED;
  }
}
