package dev.primacy.agent.clients.virtualip;

import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A virtual IP address, and the network interface of this host that can hold it. */
record VirtualIpAddress(String address, String device) {
  /** The kernel removes the address unless it is renewed within this time. A restart takes less. */
  static final Duration ADDRESS_TTL = Duration.ofSeconds(30);

  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(5);

  /** Finds the interface in whose subnet the address lies. */
  static VirtualIpAddress of(Inet4Address wanted) throws IOException {
    String text = wanted.getHostAddress();
    Optional<String> found = Optional.empty();
    for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
      for (InterfaceAddress own : device.getInterfaceAddresses()) {
        int prefix = own.getNetworkPrefixLength();
        if (own.getAddress() instanceof Inet4Address ip && prefix < Integer.SIZE) {
          if (ip.equals(wanted)) {
            throw new IOException(text + " is a fixed address of this host; choose an unused one");
          }
          if (Integer.numberOfLeadingZeros(toInt(ip) ^ toInt(wanted)) >= prefix) {
            found = Optional.of(device.getName());
          }
        }
      }
    }
    return new VirtualIpAddress(
        text,
        found.orElseThrow(() ->
            new IOException(
                text + " lies in no subnet of this host; to see them: ip -brief address")));
  }

  private static int toInt(Inet4Address ip) {
    return ByteBuffer.wrap(ip.getAddress()).getInt();
  }

  /** Adds the address, or renews it. With /32, no connection to another host starts from it. */
  void addOrRenew() throws IOException {
    String seconds = Long.toString(ADDRESS_TTL.toSeconds());
    run(
        "ip",
        "address",
        "replace",
        address + "/32",
        "dev",
        device,
        "valid_lft",
        seconds,
        "preferred_lft",
        seconds);
  }

  /** Tells the neighbours by gratuitous ARP that the address is here. */
  void announce() throws IOException {
    run("arping", "-U", "-c", "1", "-I", device, address);
  }

  /** Removes the address if it is here. */
  void release() throws IOException {
    if (NetworkInterface.getByInetAddress(InetAddress.ofLiteral(address)) != null) {
      run("ip", "address", "delete", address + "/32", "dev", device);
    }
  }

  /** Fails now if this host could not take the address later. */
  static void requirePrerequisites() throws IOException {
    try {
      run("ip", "-V");
      run("arping", "-V");
    } catch (IOException e) {
      throw new IOException(
          "ip or arping is missing: apt-get install iproute2 iputils-arping, or dnf install iproute iputils",
          e);
    }
  }

  private static void run(String... command) throws IOException {
    Optional<String> failure = ProgramRunner.run(List.of(command), "", COMMAND_TIMEOUT).failure();
    if (failure.isPresent()) {
      throw new IOException(failure.get());
    }
  }
}
