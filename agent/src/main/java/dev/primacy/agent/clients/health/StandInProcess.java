package dev.primacy.agent.clients.health;

import dev.primacy.agent.adoption.othertools.ForeignFiles;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.ports.HttpListener.Binding;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.RunningProcesses;
import dev.primacy.wire.ReportMapper;
import java.io.BufferedReader;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts this agent's {@link StandIn} and keeps it informed, and terminates that of the previous
 * agent. A node that no load balancer checks gets none, which saves its memory.
 */
public final class StandInProcess {

  private static final Logger LOGGER = LoggerFactory.getLogger(StandInProcess.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration BETWEEN_CHECKS = Duration.ofMinutes(1);
  private static final Duration BETWEEN_STARTS = Duration.ofSeconds(30);
  private static final Duration FOR_START = Duration.ofSeconds(20);
  private static final Duration FOR_HANDOVER = Duration.ofSeconds(15);
  private static final String JVM_OPTIONS =
      "-Xms8m -Xmn2m -Xmx32m -Xss512k -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData"
          + " -XX:+ExitOnOutOfMemoryError --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"
          + " -Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider -Dslf4j.internal.verbosity=ERROR";

  private final ClusterId cluster;
  private final LocalServerSettings server;
  private final List<ProcessHandle> previous;
  private final BackgroundTask task = BackgroundTask.create("stand-in");
  private volatile Supplier<List<StandInState.Port>> ports = List::of;
  private volatile Optional<AgentReport> report = Optional.empty();
  private volatile ReportsReceived confirmation = ReportsReceived.getDefaultInstance();
  private volatile Optional<Process> process = Optional.empty();
  private volatile Deadline nextCheck = Deadline.after(Duration.ZERO);
  private volatile boolean isNeeded;
  private volatile boolean isHandingOver;
  private volatile boolean isListening;
  private Deadline nextStart = Deadline.after(Duration.ZERO);

  /** The caller must have locked the state directory, so that no other agent uses it. */
  public StandInProcess(ClusterId cluster, LocalServerSettings server) {
    this.cluster = cluster;
    this.server = server;
    previous = ProcessHandle.allProcesses().filter(this::isStandIn).toList();
    isNeeded = !previous.isEmpty();
  }

  /** A zombie has no command line. */
  private boolean isStandIn(ProcessHandle other) {
    return RunningProcesses.readTitle((int) other.pid())
        .strip()
        .endsWith(StandIn.class.getName() + " " + server.stateDir());
  }

  boolean isPreviousRunning() {
    return previous.stream().anyMatch(this::isStandIn);
  }

  boolean isPreviousListening(Address address) {
    return previous.stream()
        .anyMatch(one -> ForeignFiles.isListening(Path.of("/proc/" + one.pid()), address.port()));
  }

  /** Lets the previous stand-in answer the callers that it has, and end. */
  void terminatePrevious() {
    previous.forEach(ProcessHandle::destroy);
    task.schedule(FOR_HANDOVER, this::killPrevious);
  }

  private void killPrevious() {
    previous.forEach(ProcessHandle::destroyForcibly);
  }

  /** Takes each report of the agent. A busy server that misses one of its checks keeps its role. */
  public void onReport(AgentReport next) {
    boolean wasFenced = report.filter(PatroniChecks::isFenced).isPresent();
    report =
        report
            .filter(last ->
                next.server() instanceof ObservedServer.Unresponsive
                    && last.facts().incarnation() == next.facts().incarnation())
            .map(last -> next.with(last.facts()))
            .or(() -> Optional.of(next));
    if (!wasFenced && report.filter(PatroniChecks::isFenced).isPresent()) {
      // A stand-in that listens gets no more reports, so it would go on passing the primary.
      killPrevious();
      if (isHandingOver) {
        process.ifPresent(Process::destroyForcibly);
      } else {
        task.request(this::update);
      }
    }
  }

  /** Takes each confirmation of a manager. */
  public void onConfirmation(ReportsReceived next) {
    confirmation = next;
  }

  /** A load balancer asks again soon, unlike a nightly job. */
  void onRoleCheck() {
    if (!nextCheck.hasPassed()) {
      isNeeded = true;
    }
    nextCheck = Deadline.after(BETWEEN_CHECKS);
  }

  void start(Supplier<List<StandInState.Port>> openPorts) {
    ports = openPorts;
    task.repeat(Duration.ZERO, INTERVAL, this::update);
  }

  private void update() throws IOException {
    if (process.filter(Process::isAlive).isPresent()) {
      sendState(process.get());
    } else if (isNeeded
        && nextStart.hasPassed()
        && !ports.get().isEmpty()
        && report
            .filter(last -> last.memory().managesServer() && last.facts().incarnation() != 0)
            .isPresent()) {
      nextStart = Deadline.after(BETWEEN_STARTS);
      startProcess();
    }
  }

  private void startProcess() throws IOException {
    List<String> command = new ArrayList<>(List.of(JVM_OPTIONS.split(" ", -1)));
    command.addFirst(System.getProperty("java.home") + "/bin/java");
    command.addAll(List.of(StandIn.class.getName(), server.stateDir().toString()));
    Process started =
        new ProgramRunner(command)
            .withEnvironment(Map.of("CLASSPATH", System.getProperty("java.class.path", "")))
            .start();
    process = Optional.of(started);
    sendState(started);
    if (awaitLine(started, StandIn.READY)) {
      LOGGER.info(
          "a stand-in (process {}) will answer the health checks while this agent restarts",
          started.pid());
    }
  }

  /** Returns false if the stand-in ends first. It does so silently if PostgreSQL has ended. */
  private static boolean awaitLine(Process from, String wanted) throws IOException {
    BufferedReader output = from.inputReader();
    List<String> said = new ArrayList<>();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.equals(wanted)) {
        return true;
      }
      said.add(line);
    }
    if (wanted.equals(StandIn.READY) || !said.isEmpty()) {
      LOGGER.warn(
          "the stand-in has not started, so a load balancer may cut its clients if this agent restarts: {}",
          said);
    }
    return false;
  }

  private void sendState(Process to) throws IOException {
    new StandInState(
            StandInState.Host.of(cluster, ports.get(), server),
            ReportMapper.write(report.orElseThrow(), ServerDetails.getDefaultInstance()),
            confirmation,
            isHandingOver ? Binding.JOIN : Binding.ALONE)
        .writeTo(new DataOutputStream(to.getOutputStream()));
  }

  /** Waits for a stand-in that is still starting. Call it before a planned end of the agent. */
  public void awaitReady() {
    task.enqueue(this::update);
    boolean _ = task.awaitIdle(FOR_START);
  }

  /** Lets the stand-in join the shared ports. Returns whether it listens on them. */
  boolean handOver() {
    isHandingOver = true;
    task.enqueue(() -> {
      update();
      if (process.isPresent()) {
        killPrevious(); // a port has at most two listeners
        process.get().getOutputStream().close();
        isListening = awaitLine(process.get(), StandIn.LISTENING);
      }
    });
    task.shutDown();
    return task.awaitIdle(FOR_HANDOVER) && isListening;
  }

  /** Leaves no stand-in behind, because the managers have refused this agent. */
  public void dismiss() {
    task.cancel();
    boolean _ = task.awaitIdle(INTERVAL);
    process.ifPresent(Process::destroyForcibly);
    killPrevious();
  }
}
