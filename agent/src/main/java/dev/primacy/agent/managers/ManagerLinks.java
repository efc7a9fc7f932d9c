package dev.primacy.agent.managers;

import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's connections to all managers: to those in the configuration file, and to those that
 * the managers name. So managers can be added and moved without a change of this host's files.
 */
public final class ManagerLinks implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(ManagerLinks.class);

  private final List<Address> configured;
  private final KnownManagersFile file;
  // A hung disk must not block the thread of the network.
  private final BackgroundTask saves = BackgroundTask.create("managers-file");
  private final Function<Address, ManagerLink> opener;

  // Guarded by this.
  private final Map<Address, ManagerLink> links = new LinkedHashMap<>();
  private KnownManagers known;
  private boolean closed;
  private volatile List<ManagerLink> all = List.of();

  /**
   * @param opener creates the connection to an address, without dialling
   */
  public ManagerLinks(
      List<Address> configured, KnownManagersFile file, Function<Address, ManagerLink> opener) {
    this.configured = List.copyOf(configured);
    this.file = file;
    this.opener = opener;
    this.known = file.load();
  }

  /** Opens the first connections. */
  public synchronized void open() {
    connect();
  }

  /** Returns the present connections. */
  public List<ManagerLink> all() {
    return all;
  }

  /**
   * Takes the list of all managers from one of them.
   *
   * @param obeyed the generation whose orders the agent obeys
   */
  public synchronized void updateManagers(KnownManagers received, RecoveryGeneration obeyed) {
    if (known.isReplacedBy(received, obeyed)) {
      if (!known.addresses().equals(received.addresses())) {
        LOGGER.info(
            "the managers are {}",
            LogLine.joinWithAnd(
                received.addresses().entrySet().stream()
                    .map(m -> m.getKey() + " at " + m.getValue())
                    .toList()));
        saves.enqueue(() -> file.save(received));
      }
      known = received;
    }
    connect();
  }

  private void connect() {
    if (closed) {
      return;
    }
    Set<Address> wanted = listWantedAddresses();
    if (wanted.equals(links.keySet())) {
      return;
    }
    links
        .entrySet()
        .removeIf(link -> {
          boolean left = !wanted.contains(link.getKey());
          if (left) {
            link.getValue().close();
          }
          return left;
        });
    for (Address address : wanted) {
      if (!links.containsKey(address)) {
        ManagerLink link = opener.apply(address);
        links.put(address, link);
        link.connect();
      }
    }
    all = List.copyOf(links.values());
  }

  /**
   * A manager that already answers at a configured address gets no second connection. The agent may
   * reach it only there, if its own address is on another network.
   */
  private Set<Address> listWantedAddresses() {
    Set<Address> wanted = new LinkedHashSet<>(configured);
    known
        .addresses()
        .forEach((name, address) -> {
          if (configured.stream().noneMatch(c -> isAnsweredBy(c, name))) {
            wanted.add(address);
          }
        });
    return wanted;
  }

  private boolean isAnsweredBy(Address address, String manager) {
    ManagerLink link = links.get(address);
    return link != null && link.name().filter(manager::equals).isPresent();
  }

  @Override
  public synchronized void close() {
    closed = true;
    links.values().forEach(ManagerLink::close);
    var _ = saves.awaitIdle(Duration.ofSeconds(1));
  }
}
