package dev.primacy.agent.clients.virtualip;

import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.report.AgentReport;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the agent which virtual IP addresses its host holds, so that {@code status} shows them.
 * {@link VirtualIp} runs in another process, and leaves an empty file with the name of its address.
 */
public record VirtualIpStateFiles(Path stateDir) implements AgentFeature {

  private static final Logger LOGGER = LoggerFactory.getLogger(VirtualIpStateFiles.class);

  /** A failure does not keep the address from following the primary. */
  public void add(String address) {
    try {
      Files.createDirectories(directory());
      DurableFiles.writeWithoutSync(directory().resolve(address), "");
    } catch (IOException e) {
      LOGGER.warn(
          "primacy status will not show {}, because {} cannot be written", address, directory());
    }
  }

  @Override
  public void addDetails(AgentReport report, ServerDetails.Builder details) {
    details.addAllVirtualIps(listHeldAddresses());
  }

  /** Asks the kernel, because an address expires after its process has ended. */
  public List<String> listHeldAddresses() {
    try {
      return Files.isDirectory(directory())
          ? DurableFiles.listNames(directory()).stream()
              .filter(VirtualIpStateFiles::isHeld)
              .toList()
          : List.of();
    } catch (IOException e) {
      return List.of();
    }
  }

  private static boolean isHeld(String name) {
    try {
      return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(name)) != null;
    } catch (IOException | IllegalArgumentException e) {
      return false;
    }
  }

  private Path directory() {
    return AgentFile.VIRTUAL_IP.pathIn(stateDir);
  }
}
