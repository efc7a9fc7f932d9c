package dev.primacy.agent.adoption.othertools;

import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the other failover tools that run for one data directory, or would after a boot. Two tools
 * would promote different standbys. It only reads files.
 */
public final class OtherFailoverTools {

  /**
   * One process or unit of another tool.
   *
   * @param name the tool or the unit
   */
  public record Found(String name, String problem, String remedy) {}

  private final Path dataDir;
  private final Path root;

  public OtherFailoverTools(Path dataDir) {
    this(dataDir, Path.of("/"));
  }

  /**
   * @param root where the files of systemd and Pacemaker are looked for
   */
  OtherFailoverTools(Path dataDir, Path root) {
    this.dataDir = dataDir;
    this.root = root;
  }

  public List<Found> find() {
    Map<String, Found> found = new LinkedHashMap<>();
    for (int process : listProcessesExceptBackends()) {
      findToolInProcess(process).ifPresent(one -> found.putIfAbsent(one.name(), one));
    }
    for (Path unit : listEnabledUnits()) {
      String name = unit.getFileName().toString();
      identifyUnit(Invocation.ofUnit(unit))
          .ifPresent(tool ->
              found.put(
                  name,
                  new Found(
                      name,
                      "the unit %s would start %s for this data directory at the next boot"
                          .formatted(name, tool.title),
                      "systemctl disable " + name)));
    }
    return List.copyOf(found.values());
  }

  /** Says what the operator must check, because the agent cannot. */
  public Optional<String> describeManualCheck() {
    return readPacemakerResources().isEmpty()
            && listProcesses().stream()
                .map(Invocation::ofProcess)
                .anyMatch(OtherFailoverTools::isPacemaker)
        ? Optional.of(
            "Pacemaker runs on this host, and the agent may not read its resources; make sure that none is for this server: crm_resource --list")
        : Optional.empty();
  }

  private Optional<Found> findToolInProcess(int process) {
    Invocation started = Invocation.ofProcess(process);
    if (isPacemaker(started) && isResourceOfPacemaker()) {
      return Optional.of(
          new Found(
              "Pacemaker",
              "Pacemaker runs, and this server is one of its resources",
              "set its property maintenance-mode=true, and then stop and disable Pacemaker on all hosts"));
    }
    return identifyProcess(process, started)
        .map(tool ->
            new Found(
                tool.title,
                tool.title
                    + (tool.findDataDirectory(started).isPresent()
                        ? " runs for this data directory"
                        : " runs as process %s, and the agent cannot read from that tool's configuration whether the tool manages another data directory"
                            .formatted(process)),
                tool.remedy));
  }

  /** The server may have thousands of children, and none of them is a tool. */
  private List<Integer> listProcessesExceptBackends() {
    Set<String> backends =
        Postmaster.parse(
                dataDir, ForeignFiles.readText(dataDir.resolve("postmaster.pid")).lines().toList())
            .filter(Postmaster::isAlive)
            .flatMap(server -> RunningProcesses.readChildrenFile(server.pid()))
            .stream()
            .flatMap(pids -> Stream.of(pids.split(" ")))
            .collect(Collectors.toSet());
    return listProcesses().stream()
        .filter(process -> !backends.contains(process.toString()))
        .toList();
  }

  static List<Integer> listProcesses() {
    try {
      return RunningProcesses.listPids();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Returns the links of all enabled services. */
  List<Path> listEnabledUnits() {
    return ForeignFiles.list(root.resolve("etc/systemd/system"), ".*\\.(wants|requires)").stream()
        .flatMap(target -> ForeignFiles.list(target, "\\p{Graph}+\\.service").stream())
        .toList();
  }

  Optional<FailoverTool> identifyProcess(int process, Invocation started) {
    return FailoverTool.of(started)
        .filter(tool ->
            managesThisDataDirectory(tool, started)
                .orElseGet(
                    () -> hasTrace(tool) && RunningProcesses.runsAsOwnerOf(process, dataDir)));
  }

  /** Debian enables {@code patroni.service} on every host, also without the file that it needs. */
  Optional<FailoverTool> identifyUnit(Invocation unit) {
    return FailoverTool.of(unit)
        .filter(tool ->
            managesThisDataDirectory(tool, unit)
                .orElseGet(() ->
                    tool == FailoverTool.PATRONI
                        && hasTrace(tool)
                        && PatroniSettings.findConfigFile(unit)
                            .filter(Files::notExists)
                            .isEmpty()));
  }

  private Optional<Boolean> managesThisDataDirectory(FailoverTool tool, Invocation started) {
    return tool.findDataDirectory(started)
        .map(theirs ->
            ForeignFiles.isSame(theirs, dataDir)
                || (Files.notExists(dataDir)
                    && theirs.equals(started.resolvePath(dataDir.toString()))));
  }

  boolean hasTrace(FailoverTool tool) {
    return Files.exists(dataDir.resolve(tool.trace));
  }

  private static boolean isPacemaker(Invocation started) {
    return List.of("pacemakerd", "pacemaker-remoted").contains(started.programName());
  }

  private String readPacemakerResources() {
    return ForeignFiles.readText(root.resolve("var/lib/pacemaker/cib/cib.xml"));
  }

  /** The resources are usually closed to the agent. But a postmaster shows who has started it. */
  private boolean isResourceOfPacemaker() {
    return Pattern.compile(
                "name=\"(?:pgdata|datadir)\" value=\"" + Pattern.quote(dataDir.toString()) + "/?\"")
            .matcher(readPacemakerResources())
            .find()
        || ForeignFiles.findLastMatch(
                "^(\\d{1,9})", ForeignFiles.readText(dataDir.resolve("postmaster.pid")))
            .map(Integer::valueOf)
            .filter(postmaster ->
                Invocation.ofProcess(postmaster)
                        .findEnvironmentVariable("OCF_RESOURCE_INSTANCE")
                        .isPresent()
                    || RunningProcesses.readControlGroups(postmaster).contains("/pacemaker"))
            .isPresent();
  }
}
