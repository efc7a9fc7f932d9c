package dev.primacy.monitor;

import dev.primacy.core.id.Address;
import dev.primacy.os.TaskSupervisor;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Looks up host names within a time limit, and remembers the last answer. A name may vanish
 * together with its host, and so may the name server.
 */
public final class HostNames {
  private static final Pattern IP_ADDRESS = Pattern.compile("[0-9.]+|.*:.*");
  private static final Duration TIMEOUT = Duration.ofMillis(800);

  private final Function<String, Optional<String>> resolver;
  private final Map<String, String> known = new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<Optional<String>>> lookups =
      new ConcurrentHashMap<>();
  private final Executor threads = TaskSupervisor.current().executor();

  public HostNames() {
    this(HostNames::resolve);
  }

  /** Uses another resolver, which may block. */
  public HostNames(Function<String, Optional<String>> resolver) {
    this.resolver = resolver;
  }

  /** Begins a lookup for later use, and returns at once. */
  void prefetch(Address address) {
    var _ = lookUp(address.host());
  }

  /** Begins a lookup if the name has had no address yet, and returns at once. */
  public void prefetchIfUnknown(Address address) {
    if (!known.containsKey(address.host())) {
      var _ = getCachedAndRefresh(address);
    }
  }

  /** Returns the IP address that the name has now; empty if there is none in time. */
  public Optional<Address> resolveNow(Address address) {
    if (IP_ADDRESS.matcher(address.host()).matches()) {
      return Optional.of(address);
    }
    return lookUp(address.host())
        .copy()
        .completeOnTimeout(Optional.empty(), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join()
        .map(ip -> new Address(ip, address.port()));
  }

  /** Returns the IP address that the name had last. Waits only if it has had none yet. */
  Optional<Address> getLastResolved(Address address) {
    return getCachedAndRefresh(address).or(() -> resolveNow(address));
  }

  /** Returns at once the IP address that the name had last, and renews it for the next call. */
  public Optional<Address> getCachedAndRefresh(Address address) {
    if (IP_ADDRESS.matcher(address.host()).matches()) {
      return Optional.of(address);
    }
    prefetch(address);
    return Optional.ofNullable(known.get(address.host()))
        .map(ip -> new Address(ip, address.port()));
  }

  private synchronized CompletableFuture<Optional<String>> lookUp(String host) {
    CompletableFuture<Optional<String>> lookup = lookups.get(host);
    if (lookup == null || lookup.isDone()) {
      lookup =
          CompletableFuture.supplyAsync(
              () -> {
                Optional<String> found = resolver.apply(host);
                found.ifPresent(ip -> known.put(host, ip));
                return found;
              },
              threads);
      lookups.put(host, lookup);
    }
    return lookup;
  }

  private static Optional<String> resolve(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host)).findFirst().map(InetAddress::getHostAddress);
    } catch (UnknownHostException e) {
      return Optional.empty();
    }
  }
}
