package dev.primacy.cli.daemon;

import dev.primacy.agent.clients.virtualip.VirtualIp;
import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.logging.ProcessLog;
import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.linux.Sysctl;
import java.io.IOException;
import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code virtual-ip} command. */
@Command(
    name = "virtual-ip",
    mixinStandardHelpOptions = true,
    description = {
      "Keeps an IP address on this host while its node is the primary. It runs in the foreground.",
      "Run it beside each agent, as the same user, with CAP_NET_ADMIN and CAP_NET_RAW.",
      "The unit primacy-virtual-ip@ADDRESS does that."
    })
public final class VirtualIpCommand implements Runnable {
  @Parameters(
      index = "0..1",
      arity = "1..2",
      paramLabel = "[CLUSTER] ADDRESS",
      hideParamSyntax = true,
      description =
          "An unused IPv4 address in the subnet of the nodes. The cluster is needed only if this host has nodes of several.")
  private List<String> words = new ArrayList<>();

  @Mixin private final ConfigOption config = new ConfigOption();

  private final CommandContext context;

  VirtualIpCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    DaemonCommand.startLog(config.file(), context);
    Inet4Address wanted = parseAddress();
    AgentSettings node = findAgentSettings();

    ProcessLog.setThreadContext(node.cluster().name(), node.node().name());
    try {
      new VirtualIp(node, wanted).run();
    } catch (IOException e) {
      throw DaemonCommand.buildExitFailure(Exit.FAILED, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean allowsNonlocalBind() {
    try {
      return Sysctl.HOST.allowsNonlocalBind();
    } catch (IOException e) {
      return true; // an unknown setting is no reason to refuse
    }
  }

  private Inet4Address parseAddress() {
    String address = words.getLast();
    try {
      return Inet4Address.ofLiteral(address);
    } catch (IllegalArgumentException e) {
      throw new CommandFailure(
          Exit.USAGE, "'%s' is no IPv4 address; write it like 10.0.0.100".formatted(address));
    }
  }

  private AgentSettings findAgentSettings() {
    String address = words.getLast();
    String cluster = words.size() == 1 ? "" : words.getFirst();
    AgentSettings node = config.readNode(cluster, "before the address", context);
    Address listen = node.postgres().listen();
    List<String> hosts = node.postgres().listenHosts();
    if (hosts.contains(address) && !allowsNonlocalBind()) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          ("PostgreSQL cannot bind to %s while another host holds it; set"
                  + " net.ipv4.ip_nonlocal_bind = 1 with sysctl, and restart PostgreSQL")
              .formatted(address));
    }
    if (!hosts.contains(address) && !hosts.contains("0.0.0.0")) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          ("PostgreSQL would not answer at %s; in %s, set agent.postgres.listen to 0.0.0.0:%d"
                  + " and agent.postgres.address to the own address of this host")
              .formatted(address, config.file(), listen.port()));
    }
    return node;
  }
}
