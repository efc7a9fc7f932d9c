package dev.primacy.localcluster;

import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** The processes of a local cluster: managers, agents, and the servers that the agents start. */
public final class LocalClusterProcesses {

  /** The name of the file in its directory to which a process appends its output. */
  static final String LOG_FILE = "log";

  // The process opens its log itself, as its own user. If root opened the log, root would follow a
  // link that the user has put there.
  private static final String APPEND_OUTPUT = "exec \"$@\" >>\"$0\" 2>&1";

  private static final Duration FIRST_RUN_TIMEOUT = Duration.ofMinutes(1);

  private final LocalClusterLayout plan;
  private final Path launcher;
  private final BiFunction<String, Path, String> jvmOptions;
  private final SortedMap<ManagerId, RestartableProcess> managers = new TreeMap<>();
  private final SortedMap<NodeId, RestartableProcess> agents = new TreeMap<>();
  private final SortedMap<NodeId, NodePostgres> servers = new TreeMap<>();

  /** Describes the processes without starting them. */
  LocalClusterProcesses(
      LocalClusterLayout plan, Path launcher, BiFunction<String, Path, String> jvmOptions) {
    this.plan = plan;
    this.launcher = launcher;
    this.jvmOptions = jvmOptions;
    for (PlannedManager manager : plan.managers()) {
      managers.put(
          manager.id(),
          createProcess("manager", manager.id().name(), manager.directory(), manager.prefix()));
    }
    for (PlannedNode node : plan.nodes()) {
      agents.put(
          node.id(), createProcess("agent", node.id().name(), node.directory(), node.prefix()));
      servers.put(node.id(), new NodePostgres(plan, node));
    }
  }

  private RestartableProcess createProcess(
      String role, String name, Path directory, List<String> prefix) {
    String config = directory.resolve("primacy.yaml").toString();
    List<String> command = new ArrayList<>(prefix);
    Path log = directory.resolve(LOG_FILE);
    command.addAll(
        plan.user()
            .wrapCommand(
                List.of(
                    "sh",
                    "-c",
                    APPEND_OUTPUT,
                    log.toString(),
                    launcher.toString(),
                    role,
                    "--config",
                    config)));
    Map<String, String> environment = new HashMap<>(buildEnvironment());
    environment.merge("PRIMACY_JAVA_OPTS", " " + jvmOptions.apply(role, directory), String::concat);
    return new RestartableProcess(
        role + " " + name, command, environment, () -> plan.user().readLastLines(log));
  }

  private Map<String, String> buildEnvironment() {
    return Map.of(
        "PATH",
        OsUser.PATH,
        "HOME",
        plan.directory().toString(),
        "LANG",
        "C.UTF-8",
        "PRIMACY_JAVA_HOME",
        javaHome(),
        "PRIMACY_JAVA_OPTS",
        System.getenv().getOrDefault("PRIMACY_JAVA_OPTS", ""),
        "PRIMACY_CACHE",
        "off");
  }

  private static String javaHome() {
    return System.getProperty("java.home", "");
  }

  /** If the caller is root, checks that the unprivileged user can run Java from the directory. */
  void requireUsable() {
    if (plan.user().isCaller()) {
      return;
    }
    List<String> command = new ArrayList<>(List.of("env"));
    buildEnvironment().forEach((name, value) -> command.add(name + "=" + value));
    command.addAll(List.of(launcher.toString(), "version"));
    ProgramRunner.Ended tried =
        ProgramRunner.run(plan.user().isolateCommand(command), "", FIRST_RUN_TIMEOUT);
    if (!tried.succeeded()) {
      throw new CommandFailure(
          Exit.CONFIGURATION,
          "user %s cannot run Java %s from %s: %s; install the JDK where all users may read it,"
                  .formatted(plan.user().name(), javaHome(), plan.directory(), tried.lastLine())
              + " and choose a --dir that this user may read");
    }
  }

  void startManagers() {
    managers.values().forEach(RestartableProcess::start);
  }

  void startAgents() {
    agents.values().forEach(RestartableProcess::start);
  }

  public RestartableProcess manager(ManagerId id) {
    return getOrThrow(managers, id);
  }

  public RestartableProcess agent(NodeId node) {
    return getOrThrow(agents, node);
  }

  NodePostgres server(NodeId node) {
    return getOrThrow(servers, node);
  }

  private static <K extends Comparable<K>, V> V getOrThrow(SortedMap<K, V> all, K key) {
    return Optional.ofNullable(all.get(key))
        .orElseThrow(() -> new IllegalArgumentException("no " + key + " among " + all.keySet()));
  }

  public List<RestartableProcess> managers() {
    return List.copyOf(managers.values());
  }

  public List<RestartableProcess> agents() {
    return List.copyOf(agents.values());
  }

  List<RestartableProcess> all() {
    List<RestartableProcess> all = new ArrayList<>(managers.values());
    all.addAll(agents.values());
    return List.copyOf(all);
  }

  /** Restarts processes that have ended, as systemd would do, and returns their names. */
  List<String> restartEnded() {
    List<RestartableProcess> ended = all().stream().filter(RestartableProcess::hasEnded).toList();
    ended.forEach(RestartableProcess::start);
    return ended.stream().map(RestartableProcess::name).toList();
  }

  void requireNoneEnded() {
    for (RestartableProcess child : all()) {
      if (child.hasEnded()) {
        throw new CommandFailure(
            Exit.FAILED, "%s exited: %s".formatted(child.name(), child.readLastLogLine()));
      }
    }
  }

  /** Stops all processes, including PostgreSQL, which by design continues without its agent. */
  void stop() {
    all().forEach(RestartableProcess::terminate);
    // The agents end first, because they would restart a stopped server.
    agents().forEach(RestartableProcess::awaitEnd);
    List<Thread> stopping =
        servers.values().stream().map(server -> Thread.ofVirtual().start(server::stop)).toList();
    managers().forEach(RestartableProcess::awaitEnd);
    for (Thread thread : stopping) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
