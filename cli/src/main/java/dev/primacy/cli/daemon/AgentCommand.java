package dev.primacy.cli.daemon;

import dev.primacy.agent.Agent;
import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Signals;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code agent} command: runs the agents of this host until SIGTERM. */
@Command(
    name = "agent",
    mixinStandardHelpOptions = true,
    description = {
      "Runs the agents of this host in the foreground. They log to standard error.",
      "SIGTERM stops the agents; PostgreSQL continues to run. But if systemd shuts the host down,",
      "another node becomes primary first, and PostgreSQL stops.",
      "SIGHUP makes them read the file again, and apply changed parameters and pg_hba.conf rules."
    })
public final class AgentCommand implements Runnable {

  private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(3);

  @Mixin private final ConfigOption config = new ConfigOption();

  private final CommandContext context;

  AgentCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    DaemonCommand.startLog(config.file(), context);
    List<AgentSettings> all =
        DaemonCommand.requireValidSettings(
            HostConfiguration.readAgentSettings(config.file(), context.environment()), context);

    DaemonCommand.run(() -> run(all));
  }

  private String run(List<AgentSettings> all) throws IOException {
    for (AgentSettings settings : all) {
      Agent.requireKnownState(settings);
      var untested = Agent.findUntestedVersion(settings);
      if (untested.isPresent()) {
        throw DaemonCommand.buildExitFailure(
            Exit.CONFIGURATION, "nothing was started or stopped: " + untested.get().describe());
      }
    }
    List<RunningAgent> agents = new CopyOnWriteArrayList<>();
    HostFileReloader<List<AgentSettings>> reloader =
        new HostFileReloader<>(
            all,
            () -> HostConfiguration.readAgentSettings(config.file(), context.environment()),
            changed -> {
              DaemonCommand.startLog(config.file(), context);
              agents.forEach(agent -> agent.reconfigure(changed));
            },
            problem -> agents.forEach(agent -> agent.refuseConfiguration(problem)));
    BackgroundTask.create("host-file")
        .repeat(RECHECK_INTERVAL, RECHECK_INTERVAL, reloader::recheck);
    SystemdNotifier systemd = SystemdNotifier.ofProcess(all.size());
    for (AgentSettings settings : all) {
      RunningAgent agent =
          RunningAgent.start(
              settings, systemd.createLoopHeartbeat(agents.size()), reloader::reload);
      agents.add(agent);
      DaemonCommand.closeOnSignal(agent::stop);
    }
    if (agents.size() == 1) {
      agents.getFirst().serveHealthOnLoopback();
    }
    Libc.stopIgnoring(Libc.SIGHUP);
    var _ = Signals.handle("HUP", reloader::reload);
    // If one agent ends, the process ends, so that its service manager restarts all of them.
    return "the agent exited: "
        + CompletableFuture.anyOf(
                agents.stream().map(RunningAgent::ended).toArray(CompletableFuture[]::new))
            .join();
  }
}
